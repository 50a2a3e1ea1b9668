// The shared memory of a broker's hot windows; src/core/data/compute/slab.ts describes the layout. The main thread keeps writing to it, so each
// header is copied once and checked before use.
#pragma once

#include <cstddef>
#include <cstdint>

namespace vedette {

constexpr int32_t kChunkRows = 32;
constexpr size_t kHeaderNumbers = 5;
constexpr int32_t kPackedFlag = 256;

struct Header {
  double first, last, interval;
  int32_t host, schema, at, rows;
  bool packed;
};

struct Slab {
  const double* numbers = nullptr;
  size_t length = 0;

  bool HasHeaders(int32_t count) const { return count >= 0 && static_cast<size_t>(count) * kHeaderNumbers < length; }

  /** Changes when the slab is reused. Call it only after `HasHeaders`. */
  double Filling() const { return numbers[length - 1]; }

  Header Read(int32_t number) const {
    const double* at = numbers + length - 1 - (static_cast<size_t>(number) + 1) * kHeaderNumbers;
    const int32_t* words = reinterpret_cast<const int32_t*>(at + 3);
    Header header;
    // Read the number of rows first: that many rows are completely written.
    header.rows = __atomic_load_n(words + 3, __ATOMIC_ACQUIRE);
    header.packed = (header.rows & kPackedFlag) != 0;
    header.rows &= ~kPackedFlag;
    __atomic_load(at, &header.first, __ATOMIC_RELAXED);
    __atomic_load(at + 1, &header.last, __ATOMIC_RELAXED);
    __atomic_load(at + 2, &header.interval, __ATOMIC_RELAXED);
    header.host = __atomic_load_n(words, __ATOMIC_RELAXED);
    header.schema = words[1];
    header.at = words[2];
    return header;
  }

  /** True if the whole chunk lies within the slab. For a packed chunk, this checks only its table of positions. */
  bool Holds(const Header& header, int32_t series) const {
    if (header.at < 0 || header.rows < 0 || header.rows > kChunkRows || series < 0) return false;
    const size_t columns = static_cast<size_t>(series) + 1;
    return static_cast<size_t>(header.at) + (header.packed ? (columns + 1) / 2 : columns * kChunkRows) <= length;
  }
};

}  // namespace vedette
