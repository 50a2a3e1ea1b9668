// DDSketch. See src/core/data/compute/sketch.ts.
#pragma once

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <limits>
#include <vector>

namespace vedette {

struct Bucket {
  int32_t number;
  double count;
};

inline int32_t BucketOf(double value) {
  uint64_t bits;
  std::memcpy(&bits, &value, 8);
  const int32_t bucket = static_cast<int32_t>((bits & 0x7fffffffffffffff) >> 44);
  return bits >> 63 ? -bucket : bucket;
}

inline double BoundOf(int32_t bucket) {
  const uint64_t bits = static_cast<uint64_t>(bucket < 0 ? -bucket : bucket) << 44;
  double bound;
  std::memcpy(&bound, &bits, 8);
  return bucket < 0 ? -bound : bound;
}

class Sketch {
 public:
  void Add(const double* from, const double* to) {
    if (loose_.size() + (to - from) > kLooseMax) Settle();
    const size_t before = loose_.size();
    loose_.resize(before + (to - from));
    std::transform(from, to, loose_.begin() + before, BucketOf);
  }

  void Add(const std::vector<Bucket>& buckets) {
    std::vector<Bucket> both;
    both.reserve(settled_.size() + buckets.size());
    auto a = settled_.begin();
    for (const Bucket& b : buckets) {
      while (a != settled_.end() && a->number < b.number) both.push_back(*a++);
      if (a != settled_.end() && a->number == b.number)
        both.push_back({b.number, a++->count + b.count});
      else
        both.push_back(b);
    }
    both.insert(both.end(), a, settled_.end());
    settled_ = std::move(both);
  }

  /** All buckets in ascending order. */
  const std::vector<Bucket>& Settle() {
    if (loose_.empty()) return settled_;
    const std::vector<Bucket> counted = Count();
    loose_.clear();
    if (settled_.empty())
      settled_ = counted;
    else
      Add(counted);
    return settled_;
  }

 private:
  static constexpr size_t kLooseMax = 8192;

  /** Uses a counting sort if the buckets are close enough to each other. Zero is treated separately, since its bucket is far from all others. */
  std::vector<Bucket> Count() {
    int32_t least = std::numeric_limits<int32_t>::max(), most = 0;
    for (const int32_t bucket : loose_) {
      const int32_t size = std::abs(bucket);
      if (size > 0 && size < least) least = size;
      if (size > most) most = size;
    }
    std::vector<Bucket> counted;
    const int32_t range = most == 0 ? 0 : most - least + 1;
    if (static_cast<size_t>(range) > 16 * loose_.size() + 1024) {
      std::sort(loose_.begin(), loose_.end());
      for (const int32_t bucket : loose_) {
        if (counted.empty() || counted.back().number != bucket) counted.push_back({bucket, 0});
        counted.back().count++;
      }
      return counted;
    }
    // Layout: | -most … -least | 0 | least … most |. Most counts stay zero; a bitmap marks the others, which are reset after use.
    static thread_local std::vector<uint32_t> counts;
    static thread_local std::vector<uint64_t> used;
    if (counts.size() < 2 * static_cast<size_t>(range) + 1) counts.resize(2 * range + 1);
    used.assign(2 * range / 64 + 1, 0);
    for (const int32_t bucket : loose_) {
      const int32_t at = bucket == 0 ? range : bucket < 0 ? bucket + most : bucket - least + range + 1;
      counts[at]++;
      used[at / 64] |= uint64_t{1} << (at % 64);
    }
    for (size_t word = 0; word < used.size(); word++) {
      for (uint64_t bits = used[word]; bits != 0; bits &= bits - 1) {
        const int32_t at = static_cast<int32_t>(word * 64) + std::countr_zero(bits);
        const int32_t bucket = at < range ? at - most : at == range ? 0 : at - range - 1 + least;
        counted.push_back({bucket, static_cast<double>(counts[at])});
        counts[at] = 0;
      }
    }
    return counted;
  }

  /** Buckets of the latest samples, unsorted. */
  std::vector<int32_t> loose_;
  std::vector<Bucket> settled_;
};

inline double QuantileOf(const std::vector<Bucket>& buckets, double samples, double quantile) {
  double left = std::floor(quantile * (samples - 1));
  for (const Bucket& bucket : buckets) {
    left -= bucket.count;
    if (left < 0) return BoundOf(bucket.number);
  }
  return std::numeric_limits<double>::quiet_NaN();
}

}  // namespace vedette
