// accept(descriptor): takes the next connection of a listening socket that does not block. Returns its descriptor, or -1 if there is none.
#include "addon.h"

#ifdef __linux__

#include <sys/socket.h>

namespace {

napi_value Accept(napi_env env, napi_callback_info info) {
  size_t count = 1;
  napi_value argument;
  int32_t listener = -1;
  if (napi_get_cb_info(env, info, &count, &argument, nullptr, nullptr) == napi_ok) {
    napi_get_value_int32(env, argument, &listener);
  }
  napi_value result = nullptr;
  napi_create_int32(env, accept4(listener, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC), &result);
  return result;
}

}  // namespace

void AddAccept(napi_env env, napi_value exports) { AddFunction(env, exports, "accept", Accept); }

#else

void AddAccept(napi_env, napi_value) {}

#endif
