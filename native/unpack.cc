// Reads a column of a block. docs/reference/blocks.md has the format, and src/core/data/blocks/unpack-column.ts must have the same results.
//
// The integers are computed as doubles, with the operations of the TypeScript code. That is exact for all that a writer makes. For other bytes
// it cannot overflow, and both round alike.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <iterator>

#include "addon.h"

namespace {

constexpr uint32_t kColumnMax = 8192;
constexpr unsigned kBitsMax = 53;
constexpr unsigned kDecimalsMask = 15, kHasLow = 16, kHasHigh = 32;
constexpr unsigned kIsSparse = 1, kHasCarry = 2, kWidthShift = 2;
constexpr double kPowers[] = {1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12};

double Unzigzag(uint64_t code) {
  return static_cast<double>(static_cast<int64_t>(code >> 1) ^ -static_cast<int64_t>(code & 1));
}

// Once it has failed, its results mean nothing.
struct Input {
  const uint8_t* bytes;
  size_t at;
  size_t end;
  bool failed = false;

  unsigned Byte() {
    if (at < end) return bytes[at++];
    failed = true;
    return 0;
  }

  uint64_t Varint() {
    uint64_t number = 0;
    for (unsigned shift = 0; shift < kBitsMax; shift += 7) {
      const uint64_t byte = Byte();
      number |= (byte & 127) << shift;
      if (byte < 128 && number >> kBitsMax == 0) return number;
    }
    failed = true;
    return 0;
  }
};

// Reads codes, the highest bit first. It may look beyond them, so ask `Failed` before you trust the results.
class Codes {
 public:
  // The codes have `length` bytes, and `readable` bytes may be read.
  Codes(const uint8_t* bytes, size_t length, size_t readable) : bytes_(bytes), length_(length), readable_(readable) {}

  // Afterwards the word has at least 56 bits. `Next` calls it if necessary, but a regular call saves a branch that is hard to predict.
  void Fill() {
    uint64_t more = 0;
    if (next_ + 8 <= readable_) [[likely]] {
      std::memcpy(&more, bytes_ + next_, 8);
      if constexpr (__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__) more = __builtin_bswap64(more);
    } else {
      for (size_t at = next_; at < readable_; at++) more |= uint64_t{bytes_[at]} << (56 - 8 * (at - next_));
    }
    word_ |= more >> count_;
    next_ += (63 - count_) >> 3;
    count_ |= 56;
  }

  // `width` is at most `kBitsMax`.
  uint64_t Next(unsigned width) {
    const uint64_t is_short = word_ >> 63;
    const unsigned bits = width + is_short + 2 * Zeros();
    if (bits <= count_ && bits <= kBitsMax) [[likely]]
      return Take(bits) - (is_short << width);
    Fill();
    const unsigned zeros = Zeros();
    if (zeros == 0) return Take(width + 1) - (uint64_t{1} << width);
    if (width + zeros > kBitsMax) {
      too_long_ = true;
      return 0;
    }
    Take(zeros);
    Fill();
    return Take(width + zeros);
  }

  bool Failed() const { return too_long_ || 8 * uint64_t{next_} - count_ > 8 * uint64_t{length_}; }

 private:
  unsigned Zeros() const { return word_ == 0 ? 64 : __builtin_clzll(word_); }

  // From 1 to `count_` bits.
  uint64_t Take(unsigned bits) {
    const uint64_t number = word_ >> (64 - bits);
    word_ <<= bits;
    count_ -= bits;
    return number;
  }

  const uint8_t* bytes_;
  size_t length_;
  size_t readable_;
  size_t next_ = 0;
  uint64_t word_ = 0;
  // The number of valid bits in the word, at most 63.
  unsigned count_ = 0;
  bool too_long_ = false;
};

// Turns integers into values.
struct Quotients {
  double* into;
  double power;

  void Put(int at, double integer) { into[at] = integer / power; }

  // Puts `before + step`, `before + 2 × step`, and so on.
  void PutSteps(int at, int count, double before, double step) {
    if (step == 0) std::fill_n(into + at, count, before / power);
    else if (power == 1) for (int n = 0; n < count; n++) into[at + n] = before + (n + 1) * step;
    else for (int n = 0; n < count; n++) into[at + n] = (before + (n + 1) * step) / power;
  }
};

// Adds integers to one half of each value, without a carry into the other half.
struct Corrections {
  double* into;
  unsigned shift;
  bool failed = false;

  void Put(int at, double amount) {
    if (amount < INT32_MIN || amount > INT32_MAX) [[unlikely]] {
      failed = true;
      return;
    }
    const uint64_t half = uint64_t{UINT32_MAX} << shift;
    uint64_t bits;
    std::memcpy(&bits, into + at, 8);
    bits = (bits & ~half) | ((bits + (static_cast<uint64_t>(static_cast<int64_t>(amount)) << shift)) & half);
    std::memcpy(into + at, &bits, 8);
  }

  void PutSteps(int at, int count, double before, double step) {
    if (before == 0 && step == 0) return;
    for (int n = 0; n < count; n++) Put(at + n, before + (n + 1) * step);
  }
};

struct Head {
  uint64_t exceptions = 0;
  double first = 0;
  double center = 0;
  double factor = 0;
  unsigned form = kIsSparse | kHasCarry;
  unsigned zeros_width = 0;
};

template <bool kCarries, typename Output>
void ReadCodes(const Head& head, Codes& codes, int count, Output& output) {
  const unsigned width = head.form >> kWidthShift;
  const double center = head.center, factor = head.factor;
  double integer = head.first;
  int at = 1;
  const auto put = [&](uint64_t code) {
    const double step = center + factor * Unzigzag(code);
    integer = kCarries ? integer + step : step;
    output.Put(at++, integer);
  };
  if ((head.form & kIsSparse) == 0) {
    while (at + 3 <= count) {
      codes.Fill();
      put(codes.Next(width));
      put(codes.Next(width));
      put(codes.Next(width));
    }
    while (at < count) put(codes.Next(width));
  }
  for (uint64_t left = head.exceptions; at < count; left--) {
    codes.Fill();
    const int run = left == 0 ? count - at : std::min<uint64_t>(count - at, codes.Next(head.zeros_width));
    output.PutSteps(at, run, kCarries ? integer : center, kCarries ? center : 0);
    integer += run * center;
    at += run;
    if (at < count) put(codes.Next(width) + 1);
  }
}

// Reads the first `count` integers, and moves the input past all of them.
template <typename Output>
bool ReadIntegers(Input& input, int count, Output& output) {
  Head head;
  uint64_t length = 0;
  head.exceptions = input.Varint();
  head.first = Unzigzag(input.Varint());
  head.center = Unzigzag(input.Varint());
  if (head.exceptions > 0) {
    head.factor = static_cast<double>(input.Varint());
    head.form = input.Byte();
    if (head.form & kIsSparse) head.zeros_width = input.Byte();
    length = input.Varint();
  }
  const size_t rest = input.end - input.at;
  if (input.failed || length > rest || head.form >> kWidthShift > kBitsMax || head.zeros_width > kBitsMax) return false;
  Codes codes(input.bytes + input.at, length, rest);
  input.at += length;
  if (count == 0) return true;
  output.Put(0, head.first);
  if (head.form & kHasCarry) ReadCodes<true>(head, codes, count, output);
  else ReadCodes<false>(head, codes, count, output);
  return !codes.Failed();
}

// Returns the position after the column, or -1.
__attribute__((flatten)) int64_t Portable(Input input, double* into, int count) {
  const unsigned form = input.Byte();
  if (form >= 2 * kHasHigh || (form & kDecimalsMask) >= std::size(kPowers)) return -1;
  Quotients quotients{into, kPowers[form & kDecimalsMask]};
  if (!ReadIntegers(input, count, quotients)) return -1;
  for (const unsigned flag : {kHasLow, kHasHigh}) {
    Corrections corrections{into, flag == kHasLow ? 0u : 32u};
    if ((form & flag) != 0 && (!ReadIntegers(input, count, corrections) || corrections.failed)) return -1;
  }
  return input.at;
}

#if defined(__x86_64__)
// The same code, with quicker shifts and wider stores. Each processor that has AVX2 and BMI2 has LZCNT.
__attribute__((flatten, target("avx2,bmi,bmi2,lzcnt"))) int64_t Modern(Input input, double* into, int count) {
  return Portable(input, into, count);
}
#endif

int64_t Unpack(Input input, double* into, int count) {
#if defined(__x86_64__)
  static const bool is_modern = __builtin_cpu_supports("avx2") && __builtin_cpu_supports("bmi2");
  if (is_modern) return Modern(input, into, count);
#endif
  return Portable(input, into, count);
}

bool GetArray(napi_env env, napi_value value, napi_typedarray_type wanted, void** data, size_t* length) {
  napi_typedarray_type type = napi_int8_array;
  return napi_get_typedarray_info(env, value, &type, length, data, nullptr, nullptr) == napi_ok && type == wanted;
}

// unpack(bytes: Uint8Array, at: number, end: number, into: Float64Array, from: number, to: number): number
napi_value CallUnpack(napi_env env, napi_callback_info info) {
  size_t count = 6;
  napi_value arguments[6];
  napi_get_cb_info(env, info, &count, arguments, nullptr, nullptr);
  const auto get = [&](int at, double* number) { return napi_get_value_double(env, arguments[at], number) == napi_ok; };
  void *bytes = nullptr, *into = nullptr;
  size_t length = 0, room = 0;
  double at = 0, end = 0, from = 0, to = 0;
  if (!GetArray(env, arguments[0], napi_uint8_array, &bytes, &length) || !get(1, &at) || !get(2, &end) ||
      !GetArray(env, arguments[3], napi_float64_array, &into, &room) || !get(4, &from) || !get(5, &to)) {
    napi_throw_type_error(env, nullptr, "unpack(bytes: Uint8Array, at, end, into: Float64Array, from, to)");
    return nullptr;
  }
  int64_t next = -1;
  if (0 <= at && at < end && end + 4 <= length && 0 <= from && from <= to && to <= room && to - from <= kColumnMax) {
    const Input input{static_cast<const uint8_t*>(bytes), static_cast<size_t>(at), static_cast<size_t>(end)};
    const size_t first = static_cast<size_t>(from);
    next = Unpack(input, static_cast<double*>(into) + first, static_cast<size_t>(to) - first);
  }
  napi_value result;
  napi_create_int64(env, next, &result);
  return result;
}

}  // namespace

void AddUnpack(napi_env env, napi_value exports) { AddFunction(env, exports, "unpack", CallUnpack); }
