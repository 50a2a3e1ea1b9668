// readCached(descriptor, into: Uint8Array, position): fills the array from the page cache, and returns whether that had all of it.
// It never waits for the disk, so it may run on the event loop. That costs a fraction of the way through the thread pool.
#include "addon.h"

#include <sys/uio.h>

#ifdef RWF_NOWAIT

#include <cstdint>

namespace {

napi_value ReadCached(napi_env env, napi_callback_info info) {
  size_t count = 3;
  napi_value arguments[3];
  int descriptor = -1;
  int64_t position = -1;
  napi_typedarray_type type;
  iovec into = {};
  napi_get_cb_info(env, info, &count, arguments, nullptr, nullptr);
  if (napi_get_value_int32(env, arguments[0], &descriptor) != napi_ok ||
      napi_get_typedarray_info(env, arguments[1], &type, &into.iov_len, &into.iov_base, nullptr, nullptr) != napi_ok ||
      type != napi_uint8_array || napi_get_value_int64(env, arguments[2], &position) != napi_ok || position < 0) {
    napi_throw_type_error(env, nullptr, "readCached(descriptor, into: Uint8Array, position)");
    return nullptr;
  }
  // After an error, the caller reads in the usual way, which reports it.
  const ssize_t read = preadv2(descriptor, &into, 1, position, RWF_NOWAIT);
  napi_value result = nullptr;
  napi_get_boolean(env, read >= 0 && static_cast<size_t>(read) == into.iov_len, &result);
  return result;
}

}  // namespace

void AddReadCached(napi_env env, napi_value exports) { AddFunction(env, exports, "readCached", ReadCached); }

#else

void AddReadCached(napi_env, napi_value) {}

#endif
