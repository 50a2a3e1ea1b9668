// Reduces rows. src/core/data/compute/job.ts describes the input and output; reduce_binding.cc connects it to Node.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "cells.h"
#include "sketch.h"
#include "slab.h"

namespace vedette {

struct Windows {
  double end, range, fresh;
  bool reduces;
  /** 0 if the job has no windows. */
  size_t numbers_max;
};

struct Job {
  Kind kind;
  double quantile;
  double start, end, step;
  int32_t steps;
  std::vector<Slab> slabs;
  std::span<const int32_t> headers;
  std::span<const int32_t> hosts;
  int32_t host_groups;
  std::span<const int32_t> schemas;
  std::span<const int32_t> columns;
  std::span<const int32_t> group_of_series;
  int32_t series_groups;
  /** 0 returns all groups. */
  int32_t top;
  bool lowest, rest;
  bool holds_firsts;
  /** 0 keeps no summaries. */
  double summary_key;
  Windows windows;
};

struct Run {
  double group, step, from, to, interval, rate;
};

struct Reduced {
  std::vector<int32_t> groups;
  std::vector<Cell> cells;
  std::vector<int32_t> sizes;
  std::vector<Bucket> buckets;
  int32_t groups_with_value = 0;
  std::vector<Run> runs;
  std::vector<int32_t> series;
  std::vector<double> numbers;
  int32_t hosts_done = 0;
};

/** @returns null, or what is wrong with the job. */
const char* Reduce(const Job& job, Reduced* reduced);

}  // namespace vedette
