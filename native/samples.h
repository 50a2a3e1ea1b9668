// Collects the samples of one series from the chunks of a window.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <cstring>
#include <span>
#include <utility>
#include <vector>

#include "packed.h"
#include "slab.h"

namespace vedette {

/** A header, with the number of its slab in the job, and its own number there. */
struct Chunk : Header {
  int32_t slab, number;
};

/** One series in one chunk. */
struct Piece {
  const Chunk* chunk;
  const Slab* slab;
  /** The column in the schema, and its place among the selected ones. */
  int32_t column, place;

  bool Overlaps(double start, double end) const { return chunk->last >= start && chunk->first <= end; }
  const uint8_t* SlabEnd() const { return reinterpret_cast<const uint8_t*>(slab->numbers + slab->length); }
  const uint8_t* Begin() const { return reinterpret_cast<const uint8_t*>(slab->numbers + chunk->at); }

  /** Column 0 has the times. */
  const uint8_t* Column(int32_t number) const {
    return chunk->packed ? PackedColumn(Begin(), number, SlabEnd()) : Begin() + sizeof(double) * kChunkRows * number;
  }

  /** Copies a column. @returns true if none of its numbers can be NaN. */
  bool Read(int32_t number, double* into) const {
    if (chunk->packed) return Unpack(Column(number), SlabEnd(), chunk->rows, into);
    std::memcpy(into, Column(number), sizeof(double) * chunk->rows);
    return false;
  }

  void ReadTimes(double* into) const {
    const double first = chunk->first, interval = chunk->interval;
    if (!(interval > 0) && chunk->rows > 1) return void(Read(0, into));
    for (int32_t row = 0, rows = chunk->rows; row < rows; row++) into[row] = first + row * interval;
  }
};

/** The samples of one series of one host, in time order. The vectors only grow, so they may be longer than `size`. */
struct Samples {
  size_t size = 0;
  /** Not set unless they are needed. */
  std::vector<double> times;
  std::vector<double> values;
};

/** The numbers that describe some samples of a counter: `Stretch` in src/core/data/compute/growth.ts. */
constexpr size_t kStretch = 5;

inline void WriteStretch(const Samples& samples, size_t from, size_t to, double growth, double* into) {
  into[0] = static_cast<double>(to - from);
  into[1] = samples.times[from];
  into[2] = samples.values[from];
  into[3] = samples.times[to - 1];
  into[4] = growth;
}

/** True if each piece begins after the one before has ended. */
inline bool AreInOrder(std::span<const Piece> pieces) {
  for (size_t at = 1; at < pieces.size(); at++)
    if (!(pieces[at].chunk->first > pieces[at - 1].chunk->last)) return false;
  return true;
}

/**
 * Lets the processor load the next pieces while it reads this one. The place of a packed column is in a table, which must come first.
 * GCC sees no effect in this function, and drops a call that it has not inlined.
 */
__attribute__((always_inline)) inline void Prefetch(std::span<const Piece> pieces, ptrdiff_t at, double start, double end) {
  const auto wanted = [&](ptrdiff_t n) { return n >= 0 && n < std::ssize(pieces) && pieces[n].Overlaps(start, end) ? &pieces[n] : nullptr; };
  if (const Piece* piece = wanted(at + 16); piece != nullptr && piece->chunk->packed) __builtin_prefetch(piece->Begin() + 4 * (1 + piece->column));
  if (const Piece* piece = wanted(at + 8)) {
    const uint8_t* values = piece->Column(1 + piece->column);
    // Most packed columns are shorter than a line of the cache, but may begin near its end.
    for (int32_t line = 0, bytes = piece->chunk->packed ? 65 : 8 * piece->chunk->rows; line < bytes; line += 64) __builtin_prefetch(values + line);
  }
}

/** Sorts by time. If two samples have the same time, the one applied later counts. */
inline void Sort(Samples* samples) {
  std::vector<std::pair<double, double>> sorted;
  sorted.reserve(samples->size);
  for (size_t at = 0; at < samples->size; at++) sorted.push_back({samples->times[at], samples->values[at]});
  std::stable_sort(sorted.begin(), sorted.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
  size_t count = 0;
  for (const auto& [time, value] : sorted) {
    if (count > 0 && samples->times[count - 1] == time) count--;
    samples->times[count] = time;
    samples->values[count++] = value;
  }
  samples->size = count;
}

/** Collects the samples from `start` to `end` of one series, without duplicates. Leaves out NaN, which means no sample. */
inline void Gather(std::span<const Piece> pieces, double start, double end, bool needs_times, Samples* samples) {
  const bool in_order = AreInOrder(pieces);
  if (samples->values.size() < pieces.size() * kChunkRows) {
    samples->values.resize(pieces.size() * kChunkRows);
    samples->times.resize(pieces.size() * kChunkRows);
  }
  size_t count = 0;
  for (ptrdiff_t at = -16; at < std::ssize(pieces); at++) {
    Prefetch(pieces, at, start, end);
    if (at < 0 || !pieces[at].Overlaps(start, end)) continue;
    const Piece& piece = pieces[at];
    const int32_t rows = piece.chunk->rows;
    double *times = &samples->times[count], *values = &samples->values[count];
    const bool has_no_gaps = piece.Read(1 + piece.column, values) || std::none_of(values, values + rows, [](double value) { return value != value; });
    const bool is_whole = has_no_gaps && piece.chunk->first >= start && piece.chunk->last <= end;
    if (needs_times || !in_order || !is_whole) piece.ReadTimes(times);
    size_t kept = is_whole ? rows : 0;
    for (int32_t row = 0; !is_whole && row < rows; row++) {
      const double time = times[row], value = values[row];
      times[kept] = time;
      values[kept] = value;
      kept += value == value && time >= start && time <= end;
    }
    count += kept;
  }
  samples->size = count;
  if (!in_order) Sort(samples);
}

}  // namespace vedette
