// Accumulators. src/core/data/compute/cells.ts describes the layout, and why sums are kept with their rounding errors.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <limits>
#include <utility>

namespace vedette {

/** Same order as KINDS in src/core/data/compute/functions.ts. */
enum class Kind { kAvg, kMin, kMax, kSum, kCount, kFirst, kLast, kStddev, kRate, kIncrease, kQuantile };
constexpr int kKinds = 11;

constexpr size_t kCell = 5;

struct Cell {
  double samples, a, b, c, d;
};
static_assert(sizeof(Cell) == kCell * sizeof(double));

inline void AddTo(double* sum, double* error, double value, double value_error = 0) {
  const double before = *sum, after = before + value, rounded = after - before;
  *sum = after;
  *error += (before - (after - rounded)) + (value - rounded) + value_error;
}

/** Returns the rounding error of `product`, which is a × b rounded to a double. */
inline double ProductError(double a, double b, double product) {
  const double big_a = 134217729 * a, high_a = big_a - (big_a - a), low_a = a - high_a;
  const double big_b = 134217729 * b, high_b = big_b - (big_b - b), low_b = b - high_b;
  return low_a * low_b - (product - high_a * high_b - low_a * high_b - high_a * low_b);
}

using Lanes = double __attribute__((vector_size(32)));

inline void AddLanes(Lanes* sum, Lanes* error, const Lanes& value) {
  const Lanes before = *sum, after = before + value, rounded = after - before;
  *sum = after;
  *error += (before - (after - rounded)) + (value - rounded);
}

/** Adds long runs in eight parallel lanes. */
inline void AddAll(double* sum, double* error, const double* values, size_t count) {
  size_t at = 0;
  if (count >= 32) {
    Lanes sums[2] = {}, errors[2] = {};
    for (; at + 8 <= count; at += 8) {
      Lanes value;
      std::memcpy(&value, values + at, sizeof value);
      AddLanes(&sums[0], &errors[0], value);
      std::memcpy(&value, values + at + 4, sizeof value);
      AddLanes(&sums[1], &errors[1], value);
    }
    for (int half = 0; half < 2; half++)
      for (int lane = 0; lane < 4; lane++) AddTo(sum, error, sums[half][lane], errors[half][lane]);
  }
  for (; at < count; at++) AddTo(sum, error, values[at]);
}

inline void AddMoment(Cell* cell, bool latest, double time, double sum, double error, double values) {
  if (cell->c == 0 || (latest ? time > cell->d : time < cell->d)) {
    cell->a = sum;
    cell->b = error;
    cell->c = values;
    cell->d = time;
  } else if (time == cell->d) {
    AddTo(&cell->a, &cell->b, sum, error);
    cell->c += values;
  }
}

inline void AddExtreme(double* known, bool largest, bool none, double value) {
  if (none || (largest ? value > *known : value < *known)) *known = value;
}

/** Returns the minimum and the maximum. It has no branches, unlike std::minmax_element. */
inline std::pair<double, double> Extremes(const double* from, const double* to) {
  double least = *from, most = *from;
  for (; from < to; from++) {
    least = *from < least ? *from : least;
    most = *from > most ? *from : most;
  }
  return {least, most};
}

/** Adds at least one sample of a series. Not for the growth of counters. Only `first` and `last` read the times. */
inline void AddValues(Kind kind, Cell* cell, const double* times, const double* values, size_t count) {
  const bool none = cell->samples == 0;
  cell->samples += count;
  switch (kind) {
    case Kind::kCount:
      return;
    case Kind::kMin:
      return AddExtreme(&cell->a, false, none, Extremes(values, values + count).first);
    case Kind::kMax:
      return AddExtreme(&cell->a, true, none, Extremes(values, values + count).second);
    case Kind::kFirst:
      return AddMoment(cell, false, times[0], values[0], 0, 1);
    case Kind::kLast:
      return AddMoment(cell, true, times[count - 1], values[count - 1], 0, 1);
    case Kind::kQuantile: {
      const auto [least, most] = Extremes(values, values + count);
      AddExtreme(&cell->a, false, none, least);
      return AddExtreme(&cell->b, true, none, most);
    }
    case Kind::kStddev:
      for (size_t n = 0; n < count; n++) {
        const double square = values[n] * values[n];
        AddTo(&cell->c, &cell->d, square, ProductError(values[n], values[n], square));
      }
      [[fallthrough]];
    default:
      AddAll(&cell->a, &cell->b, values, count);
  }
}

inline void MergeCell(Kind kind, Cell* into, const Cell& from) {
  if (from.samples == 0) return;
  const bool none = into->samples == 0;
  into->samples += from.samples;
  switch (kind) {
    case Kind::kMin:
    case Kind::kMax:
      return AddExtreme(&into->a, kind == Kind::kMax, none, from.a);
    case Kind::kFirst:
    case Kind::kLast:
      return AddMoment(into, kind == Kind::kLast, from.d, from.a, from.b, from.c);
    case Kind::kQuantile:
      AddExtreme(&into->a, false, none, from.a);
      return AddExtreme(&into->b, true, none, from.b);
    case Kind::kStddev:
      AddTo(&into->a, &into->b, from.a, from.b);
      return AddTo(&into->c, &into->d, from.c, from.d);
    default:
      AddTo(&into->a, &into->b, from.a, from.b);
      into->c += from.c;
      into->d = std::max(into->d, from.d);
  }
}

/** Adds the rounding error to a sum, unless the sum is infinite: its error is then NaN. */
inline double Rounded(double sum, double error) { return std::isfinite(sum) ? sum + error : sum; }

inline double Deviation(const Cell& cell) {
  // Rounding can give equal samples a variance up to this fraction of their mean square. Such a variance counts as 0.
  constexpr double kNoise = 0x1p-98;
  const auto [samples, sum, sum_error, squares, squares_error] = cell;
  const double square = sum * sum;
  const double square_error = ProductError(sum, sum, square) + 2 * sum * sum_error;
  const double part = square / samples, back = part * samples;
  const double part_error = (square - back - ProductError(part, samples, back) + square_error) / samples;
  const double variance = (squares - part + (squares_error - part_error)) / samples;
  if (variance > kNoise * squares / samples) return std::sqrt(variance);
  return variance <= squares ? 0 : std::numeric_limits<double>::quiet_NaN();
}

/** The result of a cell, NaN if it has none. Not for quantiles. */
inline double ValueOf(Kind kind, const Cell& cell) {
  constexpr double kNone = std::numeric_limits<double>::quiet_NaN();
  if (cell.samples == 0) return kNone;
  switch (kind) {
    case Kind::kCount:
      return cell.samples;
    case Kind::kMin:
    case Kind::kMax:
      return cell.a;
    case Kind::kAvg:
      return Rounded(cell.a, cell.b) / cell.samples;
    case Kind::kSum:
      return Rounded(cell.a, cell.b);
    case Kind::kFirst:
    case Kind::kLast:
      return Rounded(cell.a, cell.b) / cell.c;
    case Kind::kRate:
    case Kind::kIncrease:
      return cell.c == 0 ? kNone : Rounded(cell.a, cell.b);
    case Kind::kStddev:
      return Deviation(cell);
    case Kind::kQuantile:
      return kNone;
  }
  return kNone;
}

}  // namespace vedette
