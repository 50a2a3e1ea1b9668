// The parts of the addon. TypeScript code stands in for any part that is missing: src/actors/base/stores/native-functions.ts.
// All files are compiled as one, so a name in an unnamed namespace must be unique among them.
#pragma once

#include <node_api.h>

void AddFunction(napi_env env, napi_value exports, const char* name, napi_callback call);

void AddBlockBytes(napi_env env, napi_value exports);
void AddClock(napi_env env, napi_value exports);
void AddCrc32c(napi_env env, napi_value exports);
void AddAccept(napi_env env, napi_value exports);
void AddReadCached(napi_env env, napi_value exports);
void AddReduce(napi_env env, napi_value exports);
void AddTrimMemory(napi_env env, napi_value exports);
void AddSockets(napi_env env, napi_value exports);
void AddUnpack(napi_env env, napi_value exports);
void AddWriteDurably(napi_env env, napi_value exports);
