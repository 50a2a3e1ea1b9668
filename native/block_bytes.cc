// blockBytes(path: Uint8Array, done?): the size of the blocks that statfs counts (f_frsize), or 0 after an error. Node.js 20 does not tell it.
// With `done`, the call runs in the thread pool, and `done` gets the result.
#include "addon.h"

#ifdef __linux__

#include <sys/vfs.h>

#include <string>

namespace {

struct Request {
  std::string path;
  double bytes = 0;
  napi_ref done = nullptr;
  napi_async_work work = nullptr;
};

double BlockBytes(const std::string& path) {
  struct statfs stats;
  return statfs(path.c_str(), &stats) == 0 ? static_cast<double>(stats.f_frsize) : 0;
}

void ExecuteRequest(napi_env, void* data) {
  auto* request = static_cast<Request*>(data);
  request->bytes = BlockBytes(request->path);
}

void CompleteRequest(napi_env env, napi_status, void* data) {
  auto* request = static_cast<Request*>(data);
  napi_value done = nullptr, receiver = nullptr, bytes = nullptr;
  napi_get_reference_value(env, request->done, &done);
  napi_get_undefined(env, &receiver);
  napi_create_double(env, request->bytes, &bytes);
  napi_delete_reference(env, request->done);
  napi_delete_async_work(env, request->work);
  delete request;
  napi_call_function(env, receiver, done, 1, &bytes, nullptr);
}

napi_value CallBlockBytes(napi_env env, napi_callback_info info) {
  size_t count = 2;
  napi_value arguments[2];
  napi_typedarray_type type;
  napi_valuetype second;
  size_t length = 0;
  void* characters = nullptr;
  napi_get_cb_info(env, info, &count, arguments, nullptr, nullptr);
  if (napi_get_typedarray_info(env, arguments[0], &type, &length, &characters, nullptr, nullptr) != napi_ok ||
      type != napi_uint8_array || napi_typeof(env, arguments[1], &second) != napi_ok ||
      (second != napi_undefined && second != napi_function)) {
    napi_throw_type_error(env, nullptr, "blockBytes(path: Uint8Array, done?)");
    return nullptr;
  }
  const std::string path = length == 0 ? std::string() : std::string(static_cast<const char*>(characters), length);
  napi_value result = nullptr;
  if (second == napi_undefined) {
    napi_create_double(env, BlockBytes(path), &result);
    return result;
  }
  auto* request = new Request{path};
  napi_value name = nullptr;
  napi_create_string_utf8(env, "blockBytes", NAPI_AUTO_LENGTH, &name);
  napi_create_reference(env, arguments[1], 1, &request->done);
  napi_create_async_work(env, nullptr, name, ExecuteRequest, CompleteRequest, request, &request->work);
  napi_queue_async_work(env, request->work);
  return result;
}

}  // namespace

void AddBlockBytes(napi_env env, napi_value exports) { AddFunction(env, exports, "blockBytes", CallBlockBytes); }

#else

void AddBlockBytes(napi_env, napi_value) {}

#endif
