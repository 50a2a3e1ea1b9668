// trimMemory(): gives the free pages of malloc back to the system. By itself, glibc does so only at the end of its heap.
#include "addon.h"

// Defines __GLIBC__.
#include <cstdlib>

#ifdef __GLIBC__

#include <malloc.h>

namespace {

napi_value TrimMemory(napi_env, napi_callback_info) {
  malloc_trim(0);
  return nullptr;
}

}  // namespace

void AddTrimMemory(napi_env env, napi_value exports) { AddFunction(env, exports, "trimMemory", TrimMemory); }

#else

void AddTrimMemory(napi_env, napi_value) {}

#endif
