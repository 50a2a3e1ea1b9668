// Reads packed chunks. src/core/data/compute/packed-chunk.ts has their layout, and src/core/data/series/column-codec.ts that of a column.
// Damaged bytes give wrong numbers, but nothing beyond `end` is read.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <iterator>
#include <limits>

namespace vedette {

constexpr unsigned kPlainColumn = 255, kSameColumn = 254;

/** The place of a column; column 0 has the times. The chunk's table of positions must lie before `end`. */
inline const uint8_t* PackedColumn(const uint8_t* chunk, int32_t column, const uint8_t* end) {
  uint32_t position;
  std::memcpy(&position, chunk + sizeof position * column, sizeof position);
  return chunk + std::min<size_t>(position, end - chunk);
}

/** Returns the number in two's complement. Sums of unsigned numbers may overflow. */
inline uint64_t TakeInteger(const uint8_t** at, const uint8_t* end) {
  uint64_t value = 0;
  for (int shift = 0; shift < 64 && *at < end; shift += 7) {
    const uint8_t byte = *(*at)++;
    value |= static_cast<uint64_t>(byte & 127) << shift;
    if (byte < 128) break;
  }
  return (value >> 1) ^ -(value & 1);
}

/** Unpacks `count` numbers. @returns true if none of them can be NaN. */
inline bool Unpack(const uint8_t* at, const uint8_t* end, int32_t count, double* into) {
  static constexpr double kPowers[] = {1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9};
  const auto damaged = [=] {
    std::fill_n(into, count, std::numeric_limits<double>::quiet_NaN());
    return false;
  };
  if (end - at < 2) return damaged();
  const unsigned decimals = *at++;
  if (decimals == kPlainColumn || decimals == kSameColumn) {
    const int32_t stride = decimals == kPlainColumn ? 8 : 0;
    if (end - at < stride * (count - 1) + 8) return damaged();
    for (int32_t n = 0; n < count; n++) std::memcpy(into + n, at + stride * n, 8);
    return false;
  }
  const int32_t bits = *at++;
  uint64_t integer = TakeInteger(&at, end);
  const uint64_t smallest = TakeInteger(&at, end);
  // Each step is taken from a word of 8 bytes. The headers of a slab follow its chunks, so there is room for that after the last one.
  if (decimals >= std::size(kPowers) || bits > 56 || end - at < count * bits / 8 + 8) return damaged();
  const uint64_t mask = (uint64_t{1} << bits) - 1;
  into[0] = static_cast<double>(static_cast<int64_t>(integer));
  for (int32_t n = 1, bit = 0; n < count; n++, bit += bits) {
    uint64_t word;
    std::memcpy(&word, at + (bit >> 3), 8);
    integer += smallest + ((word >> (bit & 7)) & mask);
    into[n] = static_cast<double>(static_cast<int64_t>(integer));
  }
  // A multiplication by the inverse would not give the same numbers.
  const double power = kPowers[decimals];
  if (decimals > 0)
    for (int32_t n = 0; n < count; n++) into[n] /= power;
  return true;
}

}  // namespace vedette
