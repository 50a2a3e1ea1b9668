// reduce(numbers: Float64Array, slabs: Float64Array[], headers, hosts, schemas, columns, groupOfSeries: Int32Array): Reduced
//
// `numbers` contains the other fields of the job (src/core/data/compute/job.ts), in the order of `ReadJob`.
#include <cstring>
#include <type_traits>

#include "addon.h"
#include "reduce.h"

namespace {

using vedette::Bucket;

constexpr size_t kNumbers = 18;
constexpr size_t kArguments = 7;

template <class Number>
bool ReadArray(napi_env env, napi_value value, napi_typedarray_type wanted, std::span<const Number>* into) {
  napi_typedarray_type type;
  size_t length = 0;
  void* data = nullptr;
  bool is_typed_array = false;
  if (napi_is_typedarray(env, value, &is_typed_array) != napi_ok || !is_typed_array) return false;
  if (napi_get_typedarray_info(env, value, &type, &length, &data, nullptr, nullptr) != napi_ok) return false;
  *into = {static_cast<const Number*>(data), length};
  return type == wanted;
}

bool ReadIntegers(napi_env env, napi_value value, std::span<const int32_t>* into) {
  return ReadArray(env, value, napi_int32_array, into);
}

bool ReadSlabs(napi_env env, napi_value list, std::vector<vedette::Slab>* slabs) {
  uint32_t count = 0;
  if (napi_get_array_length(env, list, &count) != napi_ok) return false;
  for (uint32_t at = 0; at < count; at++) {
    napi_value slab;
    std::span<const double> numbers;
    if (napi_get_element(env, list, at, &slab) != napi_ok) return false;
    if (!ReadArray(env, slab, napi_float64_array, &numbers)) return false;
    slabs->push_back({numbers.data(), numbers.size()});
  }
  return true;
}

/** Truncates to an int32. Returns 0 if the number is negative, too large or NaN. */
int32_t Whole(double number) { return number >= 0 && number <= INT32_MAX ? static_cast<int32_t>(number) : 0; }

bool ReadJob(napi_env env, const napi_value* arguments, vedette::Job* job) {
  std::span<const double> numbers;
  if (!ReadArray(env, arguments[0], napi_float64_array, &numbers) || numbers.size() != kNumbers) return false;
  if (Whole(numbers[0]) >= vedette::kKinds) return false;
  job->kind = static_cast<vedette::Kind>(Whole(numbers[0]));
  job->quantile = numbers[1];
  job->start = numbers[2];
  job->end = numbers[3];
  job->step = numbers[4];
  job->steps = Whole(numbers[5]);
  job->host_groups = Whole(numbers[6]);
  job->series_groups = Whole(numbers[7]);
  job->top = Whole(numbers[8]);
  job->lowest = numbers[9] != 0;
  job->rest = numbers[10] != 0;
  job->holds_firsts = numbers[11] != 0;
  job->summary_key = Whole(numbers[12]);
  job->windows = {numbers[13], numbers[14], numbers[15], numbers[16] != 0, static_cast<size_t>(Whole(numbers[17]))};
  return ReadSlabs(env, arguments[1], &job->slabs) && ReadIntegers(env, arguments[2], &job->headers) &&
         ReadIntegers(env, arguments[3], &job->hosts) && ReadIntegers(env, arguments[4], &job->schemas) &&
         ReadIntegers(env, arguments[5], &job->columns) && ReadIntegers(env, arguments[6], &job->group_of_series);
}

/** Sets a property to a typed array of `length` elements, which `fill` writes. */
template <class Number, class Fill>
void Give(napi_env env, napi_value object, const char* name, napi_typedarray_type type, size_t length, Fill fill) {
  void* data = nullptr;
  napi_value buffer, array;
  // A call that fails leaves an exception pending.
  if (napi_create_arraybuffer(env, length * sizeof(Number), &data, &buffer) != napi_ok) return;
  if (length > 0) fill(static_cast<Number*>(data));
  if (napi_create_typedarray(env, type, length, buffer, 0, &array) != napi_ok) return;
  napi_set_named_property(env, object, name, array);
}

/** @param items consist of such numbers. */
template <class Number, class Item>
void GiveAll(napi_env env, napi_value object, const char* name, const std::vector<Item>& items) {
  const size_t bytes = items.size() * sizeof(Item);
  Give<Number>(env, object, name, std::is_same_v<Number, double> ? napi_float64_array : napi_int32_array, bytes / sizeof(Number),
               [&](Number* into) { std::memcpy(into, items.data(), bytes); });
}

void GiveCount(napi_env env, napi_value object, const char* name, int32_t number) {
  napi_value count;
  napi_create_int32(env, number, &count);
  napi_set_named_property(env, object, name, count);
}

napi_value ToObject(napi_env env, const vedette::Reduced& reduced) {
  napi_value object;
  napi_create_object(env, &object);
  GiveAll<int32_t>(env, object, "groups", reduced.groups);
  GiveAll<double>(env, object, "cells", reduced.cells);
  GiveAll<int32_t>(env, object, "sizes", reduced.sizes);
  GiveAll<double>(env, object, "runs", reduced.runs);
  GiveAll<int32_t>(env, object, "series", reduced.series);
  GiveAll<double>(env, object, "numbers", reduced.numbers);
  const std::vector<Bucket>& buckets = reduced.buckets;
  Give<int32_t>(env, object, "buckets", napi_int32_array, buckets.size(), [&](int32_t* into) {
    for (const Bucket& bucket : buckets) *into++ = bucket.number;
  });
  Give<double>(env, object, "counts", napi_float64_array, buckets.size(), [&](double* into) {
    for (const Bucket& bucket : buckets) *into++ = bucket.count;
  });
  GiveCount(env, object, "groupsWithValue", reduced.groups_with_value);
  GiveCount(env, object, "hostsDone", reduced.hosts_done);
  return object;
}

napi_value CallReduce(napi_env env, napi_callback_info info) {
  size_t count = kArguments;
  napi_value arguments[kArguments];
  napi_get_cb_info(env, info, &count, arguments, nullptr, nullptr);
  vedette::Job job;
  if (count != kArguments || !ReadJob(env, arguments, &job)) {
    napi_throw_type_error(env, nullptr, "reduce(numbers, slabs, headers, hosts, schemas, columns, groupOfSeries)");
    return nullptr;
  }
  vedette::Reduced reduced;
  if (const char* wrong = vedette::Reduce(job, &reduced)) {
    napi_throw_range_error(env, nullptr, wrong);
    return nullptr;
  }
  return ToObject(env, reduced);
}

}  // namespace

void AddReduce(napi_env env, napi_value exports) { AddFunction(env, exports, "reduce", CallReduce); }
