// Collects the samples of one series from the chunks of a window.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <limits>
#include <utility>
#include <vector>

#include "packed.h"
#include "slab.h"

namespace vedette {

/** One series in one chunk. */
struct Piece {
  /** Not read if `interval` is set. */
  const void* times;
  const void* values;
  int32_t rows;
  /** The first and the last time, and the time between rows if it is constant, else 0. */
  double first, last, interval;
  /** The index of the next piece of this series; -1 if there is none. */
  int32_t next;
  /** Null if the times and values are doubles. If they are packed, the end of their slab. */
  const uint8_t* packed_end;

  double Time(int32_t row) const { return interval > 0 ? first + row * interval : static_cast<const double*>(times)[row]; }

  /** The first row at or after `time`. */
  int32_t RowAt(double time) const {
    int32_t low = 0, high = rows;
    while (low < high) {
      const int32_t middle = (low + high) / 2;
      if (Time(middle) < time)
        low = middle + 1;
      else
        high = middle;
    }
    return low;
  }
};

/** The samples of one series of one host, in time order. */
struct Samples {
  /** Empty if not needed. */
  std::vector<double> times;
  std::vector<double> values;
};

/** Copies rows of a piece into `samples`, and returns how many. Leaves out NaN, which means no sample. */
template <bool kWithTimes>
size_t Copy(const Piece& piece, int32_t from, int32_t to, size_t at, Samples* samples) {
  double* values = samples->values.data() + at;
  double* times = kWithTimes ? samples->times.data() + at : nullptr;
  size_t count = 0;
  for (int32_t row = from; row < to; row++) {
    const double value = static_cast<const double*>(piece.values)[row];
    values[count] = value;
    if constexpr (kWithTimes) times[count] = piece.Time(row);
    count += value == value;
  }
  return count;
}

/** Sorts by time. If two samples have the same time, the one applied later counts. */
inline void Sort(Samples* samples) {
  std::vector<std::pair<double, double>> sorted;
  sorted.reserve(samples->values.size());
  for (size_t at = 0; at < samples->values.size(); at++) sorted.push_back({samples->times[at], samples->values[at]});
  std::stable_sort(sorted.begin(), sorted.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
  size_t count = 0;
  for (const auto& [time, value] : sorted) {
    if (count > 0 && samples->times[count - 1] == time) count--;
    samples->times[count] = time;
    samples->values[count++] = value;
  }
  samples->times.resize(count);
  samples->values.resize(count);
}

/**
 * Collects the samples from `start` to `end` of one series, without duplicates.
 * @param first the index of the first piece of the series.
 */
inline void Gather(const std::vector<Piece>& pieces, int32_t first, double start, double end, bool needs_times, Samples* samples) {
  size_t rows = 0;
  bool ascending = true;
  double last = -std::numeric_limits<double>::infinity();
  for (int32_t at = first; at >= 0; at = pieces[at].next) {
    const Piece& piece = pieces[at];
    ascending = ascending && piece.first > last;
    last = piece.last;
    rows += piece.rows;
  }
  const bool with_times = needs_times || !ascending;
  samples->values.resize(rows);
  samples->times.resize(with_times ? rows : 0);
  size_t count = 0;
  for (int32_t at = first; at >= 0; at = pieces[at].next) {
    Piece piece = pieces[at];
    double times[kChunkRows];
    if (piece.packed_end != nullptr) {
      double* into = samples->values.data() + count;
      const bool has_no_gaps = Unpack(static_cast<const uint8_t*>(piece.values), piece.packed_end, piece.rows, into);
      if (has_no_gaps && !with_times && piece.first >= start && piece.last <= end) {
        count += piece.rows;
        continue;
      }
      if (!(piece.interval > 0)) Unpack(static_cast<const uint8_t*>(piece.times), piece.packed_end, piece.rows, times);
      piece.times = times;
      // `Copy` moves values only towards the front, so it can work in place.
      piece.values = into;
    }
    const int32_t from = piece.first < start ? piece.RowAt(start) : 0;
    // Times are integers.
    const int32_t to = piece.last > end ? piece.RowAt(std::floor(end) + 1) : piece.rows;
    count += with_times ? Copy<true>(piece, from, to, count, samples) : Copy<false>(piece, from, to, count, samples);
  }
  samples->values.resize(count);
  if (with_times) samples->times.resize(count);
  if (!ascending) Sort(samples);
}

}  // namespace vedette
