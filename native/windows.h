// Reduces the windows of single series, for PromQL. src/core/data/compute/windows.ts describes the result.
#pragma once

#include <algorithm>
#include <cmath>
#include <limits>
#include <vector>

#include "cells.h"
#include "chunks.h"
#include "reduce.h"
#include "samples.h"

namespace vedette {

class WindowReducer {
 public:
  WindowReducer(const Job& job, Reduced* reduced) : job_(job), windows_(job.windows), reduced_(reduced) {}

  void Run() {
    Chunks chunks(job_);
    // Untouched pages take no memory, and a vector that grows would copy its numbers.
    reduced_->numbers.reserve(windows_.numbers_max + windows_.numbers_max / 4);
    for (size_t host = 0; host < job_.hosts.size(); host++) {
      if (reduced_->numbers.size() >= windows_.numbers_max) return;
      chunks.ForEachSeries(host, [&](int32_t series, std::span<const Piece> pieces) { Add(host, series, pieces); });
      reduced_->hosts_done = static_cast<int32_t>(host + 1);
    }
  }

 private:
  void Add(int32_t host, int32_t series, std::span<const Piece> pieces) {
    // A single window usually needs only the newest of the samples.
    const bool needs_newest = windows_.reduces && job_.kind == Kind::kLast && job_.steps == 1 && std::isfinite(windows_.fresh);
    if (needs_newest) Gather(pieces, std::max(job_.start, windows_.end - windows_.fresh), job_.end, true, &samples_);
    if (!needs_newest || samples_.size == 0 || !(windows_.end - samples_.times[samples_.size - 1] < windows_.fresh))
      Gather(pieces, job_.start, job_.end, true, &samples_);
    if (samples_.size == 0) return;
    std::vector<double>& numbers = reduced_->numbers;
    const size_t before = numbers.size();
    const bool is_reduced = windows_.reduces && AddWindows();
    if (!is_reduced) {
      numbers.resize(before);
      numbers.insert(numbers.end(), samples_.times.data(), samples_.times.data() + samples_.size);
      numbers.insert(numbers.end(), samples_.values.data(), samples_.values.data() + samples_.size);
    }
    reduced_->series.insert(reduced_->series.end(), {host, series, static_cast<int32_t>(samples_.size), is_reduced});
  }

  /** Returns false if the evaluator must see the samples. */
  bool AddWindows() {
    const size_t width = job_.kind == Kind::kIncrease ? kStretch : 1;
    // The samples of a short series take less room.
    if (job_.steps > 1 && 2 * samples_.size < width * job_.steps) return false;
    if (job_.kind == Kind::kIncrease) FindDrops();
    std::vector<double>& numbers = reduced_->numbers;
    numbers.resize(numbers.size() + width * job_.steps, std::numeric_limits<double>::quiet_NaN());
    double* into = numbers.data() + numbers.size() - width * job_.steps;
    size_t from = 0, to = 0, stride = 0;
    for (int32_t step = 0; step < job_.steps; step++, into += width) {
      const double end = windows_.end + step * job_.step;
      const size_t next = FirstAfter(end, to + stride);
      stride = next - to;
      to = next;
      from = FirstAfter(end - windows_.range, from + stride);
      if (from < to && !Reduce(from, to, end, into)) return false;
    }
    return true;
  }

  /** A window usually moves as far as the one before did. */
  size_t FirstAfter(double time, size_t guess) const {
    const double* times = samples_.times.data();
    if (guess > 0 && guess < samples_.size && times[guess - 1] <= time && times[guess] > time) return guess;
    return std::upper_bound(times, times + samples_.size, time) - times;
  }

  void FindDrops() {
    drops_.clear();
    const double* values = samples_.values.data();
    for (size_t at = 1; at < samples_.size; at++)
      if (values[at] < values[at - 1]) drops_.push_back(at);
  }

  bool Reduce(size_t from, size_t to, double end, double* into) const {
    const double *times = samples_.times.data(), *values = samples_.values.data();
    if (job_.kind == Kind::kLast) {
      *into = values[to - 1];
      return end - times[to - 1] < windows_.fresh;
    }
    if (job_.kind == Kind::kIncrease) {
      double growth = values[to - 1] - values[from];
      for (auto drop = std::upper_bound(drops_.begin(), drops_.end(), from); drop != drops_.end() && *drop < to; drop++)
        growth += values[*drop - 1];
      WriteStretch(samples_, from, to, growth, into);
      return true;
    }
    Cell cell{};
    AddValues(job_.kind, &cell, times + from, values + from, to - from);
    *into = ValueOf(job_.kind, cell);
    return std::isfinite(*into);
  }

  const Job& job_;
  const Windows& windows_;
  Reduced* reduced_;
  Samples samples_;
  /** The samples that are lower than the one before. */
  std::vector<size_t> drops_;
};

}  // namespace vedette
