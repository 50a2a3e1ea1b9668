// isClockSynchronized(): whether NTP or PTP keeps the kernel's clock right; undefined if the process may not ask.
#include "addon.h"

#ifdef __linux__

#include <sys/timex.h>

namespace {

// The kernel's bound of the error grows until a time service sets it again, and stops here.
constexpr long kUnknownErrorMicroseconds = 16000000;

napi_value Call(napi_env env, napi_callback_info) {
  timex clock = {};  // Without modes, the call changes nothing.
  const int state = adjtimex(&clock);
  napi_value result = nullptr;
  // chrony without `rtcsync` leaves the state at TIME_ERROR, but sets the bound.
  if (state >= 0) napi_get_boolean(env, state != TIME_ERROR || clock.maxerror < kUnknownErrorMicroseconds, &result);
  return result;
}

}  // namespace

void AddClock(napi_env env, napi_value exports) { AddFunction(env, exports, "isClockSynchronized", Call); }

#else

void AddClock(napi_env, napi_value) {}

#endif
