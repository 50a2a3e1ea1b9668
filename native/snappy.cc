// Expands and writes the tags of Snappy's block format. src/core/data/protocols/snappy.ts describes the format, and must expand with the same results.
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <vector>

#include "addon.h"

namespace {

enum Problem : uint32_t { kNone = 0, kEndsEarly = 1, kLongLiteral = 2, kWrongCopy = 3 };

// Copying a fixed size is faster than copying an exact one. Later tags overwrite the surplus.
constexpr size_t kStep = 16;

Problem Expand(const uint8_t* tags, size_t tags_length, uint8_t* output, size_t length) {
  size_t at = 0, end = 0;
  while (at < tags_length) {
    const unsigned tag = tags[at++];
    const unsigned kind = tag & 3, high = tag >> 2;
    const size_t extra_bytes = kind == 0 ? (high < 60 ? 0 : high - 59) : 1u << (kind - 1);
    if (extra_bytes > tags_length - at) return kEndsEarly;
    uint64_t extra = 0;
    for (size_t byte = 0; byte < extra_bytes; byte++) extra |= uint64_t{tags[at++]} << (8 * byte);
    const size_t room = length - end;
    if (kind == 0) {
      const uint64_t size = 1 + (high < 60 ? high : extra);
      if (size > tags_length - at || size > room) return kLongLiteral;
      if (size <= kStep && kStep <= tags_length - at && kStep <= room) std::memmove(output + end, tags + at, kStep);
      else std::memmove(output + end, tags + at, size);
      at += size;
      end += size;
      continue;
    }
    const size_t size = kind == 1 ? 4 + (high & 7) : 1 + high;
    const uint64_t offset = kind == 1 ? (tag >> 5) * 256 + extra : extra;
    if (offset == 0 || offset > end || size > room) return kWrongCopy;
    uint8_t* const to = output + end;
    const uint8_t* const from = to - offset;
    if (offset >= kStep && size + kStep <= room) {
      for (size_t byte = 0; byte < size; byte += kStep) std::memcpy(to + byte, from + byte, kStep);
    } else {
      for (size_t byte = 0; byte < size; byte++) to[byte] = from[byte];
    }
    end += size;
  }
  return end == length ? kNone : kEndsEarly;
}

void AddLiteral(std::vector<uint8_t>& out, const uint8_t* bytes, size_t size) {
  if (size == 0) return;
  const size_t stored = size - 1;
  const size_t extra = stored < 60 ? 0 : stored < (1 << 8) ? 1 : stored < (1 << 16) ? 2 : stored < (1 << 24) ? 3 : 4;
  out.push_back(static_cast<uint8_t>((extra == 0 ? stored : 59 + extra) << 2));
  for (size_t byte = 0; byte < extra; byte++) out.push_back(static_cast<uint8_t>(stored >> (8 * byte)));
  out.insert(out.end(), bytes, bytes + size);
}

// A size is at most 64, and an offset at most 65,535.
void AddCopy(std::vector<uint8_t>& out, size_t offset, size_t size) {
  const bool is_short = size < 12 && offset < 2048;
  out.push_back(static_cast<uint8_t>(is_short ? 1 | (size - 4) << 2 | (offset >> 8) << 5 : 2 | (size - 1) << 2));
  out.push_back(static_cast<uint8_t>(offset));
  if (!is_short) out.push_back(static_cast<uint8_t>(offset >> 8));
}

// A table has the last place of each hash of four bytes. If the bytes there are the same, they are copied from there.
std::vector<uint8_t> Compress(const uint8_t* bytes, size_t length) {
  constexpr int kHashBits = 13;
  std::vector<uint8_t> out;
  size_t rest = length;
  for (; rest >= 0x80; rest >>= 7) out.push_back(static_cast<uint8_t>(rest | 0x80));
  out.push_back(static_cast<uint8_t>(rest));
  std::vector<uint32_t> places(1 << kHashBits);
  size_t written = 0;
  for (size_t at = 0; at + 4 <= length;) {
    uint32_t word;
    std::memcpy(&word, bytes + at, 4);
    uint32_t& place = places[(word * 0x9e3779b1u) >> (32 - kHashBits)];
    const size_t from = place;
    place = static_cast<uint32_t>(at);
    size_t size = 0;
    if (from < at && at - from <= 0xffff)
      while (size < 64 && at + size < length && bytes[from + size] == bytes[at + size]) size++;
    if (size < 4) {
      at++;
      continue;
    }
    AddLiteral(out, bytes + written, at - written);
    AddCopy(out, at - from, size);
    at += size;
    written = at;
  }
  AddLiteral(out, bytes + written, length - written);
  return out;
}

bool GetBytes(napi_env env, napi_value value, uint8_t** data, size_t* length) {
  napi_typedarray_type type = napi_int8_array;
  void* start = nullptr;
  if (napi_get_typedarray_info(env, value, &type, length, &start, nullptr, nullptr) != napi_ok) return false;
  *data = static_cast<uint8_t*>(start);
  return type == napi_uint8_array;
}

// expandSnappy(tags: Uint8Array, output: Uint8Array): number
napi_value Call(napi_env env, napi_callback_info info) {
  size_t count = 2;
  napi_value arguments[2];
  napi_get_cb_info(env, info, &count, arguments, nullptr, nullptr);
  uint8_t *tags = nullptr, *output = nullptr;
  size_t tags_length = 0, length = 0;
  if (!GetBytes(env, arguments[0], &tags, &tags_length) || !GetBytes(env, arguments[1], &output, &length)) {
    napi_throw_type_error(env, nullptr, "expandSnappy(tags: Uint8Array, output: Uint8Array)");
    return nullptr;
  }
  napi_value result;
  napi_create_uint32(env, Expand(tags, tags_length, output, length), &result);
  return result;
}

// compressSnappy(bytes: Uint8Array): Uint8Array
napi_value CallCompress(napi_env env, napi_callback_info info) {
  size_t count = 1;
  napi_value argument;
  napi_get_cb_info(env, info, &count, &argument, nullptr, nullptr);
  uint8_t* bytes = nullptr;
  size_t length = 0;
  if (!GetBytes(env, argument, &bytes, &length) || length > UINT32_MAX) {
    napi_throw_type_error(env, nullptr, "compressSnappy(bytes: Uint8Array)");
    return nullptr;
  }
  const std::vector<uint8_t> out = Compress(bytes, length);
  napi_value result = nullptr;
  napi_create_buffer_copy(env, out.size(), out.data(), nullptr, &result);
  return result;
}

}  // namespace

void AddSnappy(napi_env env, napi_value exports) {
  AddFunction(env, exports, "expandSnappy", Call);
  AddFunction(env, exports, "compressSnappy", CallCompress);
}
