// isClockSynchronized(): whether NTP or PTP keeps the kernel's clock right; undefined if the process may not ask.
// kernelClock(): the fields of adjtimex(2) and its result as `state`; likewise undefined.
#include "addon.h"

#ifdef __linux__

#include <sys/timex.h>

#include <utility>

namespace {

// The kernel's bound of the error grows until a time service sets it again, and stops here.
constexpr long kUnknownErrorMicroseconds = 16000000;

napi_value IsClockSynchronized(napi_env env, napi_callback_info) {
  timex clock = {};  // Without modes, the call changes nothing.
  const int state = adjtimex(&clock);
  napi_value result = nullptr;
  // chrony without `rtcsync` leaves the state at TIME_ERROR, but sets the bound.
  if (state >= 0) napi_get_boolean(env, state != TIME_ERROR || clock.maxerror < kUnknownErrorMicroseconds, &result);
  return result;
}

napi_value ReadFields(napi_env env, napi_callback_info) {
  timex clock = {};
  const int state = adjtimex(&clock);
  napi_value result = nullptr;
  if (state < 0 || napi_create_object(env, &result) != napi_ok) return nullptr;
  const std::pair<const char*, double> fields[] = {
      {"state", state}, {"offset", clock.offset}, {"freq", clock.freq}, {"maxerror", clock.maxerror},
      {"esterror", clock.esterror}, {"status", clock.status}, {"constant", clock.constant}, {"tick", clock.tick},
      {"ppsfreq", clock.ppsfreq}, {"jitter", clock.jitter}, {"shift", clock.shift}, {"stabil", clock.stabil},
      {"jitcnt", clock.jitcnt}, {"calcnt", clock.calcnt}, {"errcnt", clock.errcnt}, {"stbcnt", clock.stbcnt},
      {"tai", clock.tai},
  };
  for (const auto& [name, number] : fields) {
    napi_value value = nullptr;
    if (napi_create_double(env, number, &value) == napi_ok) napi_set_named_property(env, result, name, value);
  }
  return result;
}

}  // namespace

void AddClock(napi_env env, napi_value exports) {
  AddFunction(env, exports, "isClockSynchronized", IsClockSynchronized);
  AddFunction(env, exports, "kernelClock", ReadFields);
}

#else

void AddClock(napi_env, napi_value) {}

#endif
