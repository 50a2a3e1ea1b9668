// Keeps the cell of each chunk and column, so that a top k whose range slides reads only the chunks at both of its ends.
//
// Invariants
//   1. Rows are only appended to a chunk. So a summary is right while its slab has the same filling (slab.h), and its chunk as many rows.
//   2. Each thread has its own summaries, of at most `kBytesMax`. At that limit, those that recent jobs have not used leave.
#pragma once

#include <cstdint>
#include <map>
#include <tuple>
#include <vector>

#include "cells.h"
#include "reduce.h"
#include "samples.h"

namespace vedette {

struct Summary {
  Cell cell;
  /** `rows` is 0 until the cell is computed. */
  int32_t column, rows;
};

/** The summaries that one job may use. */
class Summaries {
 public:
  static constexpr size_t kBytesMax = 32 << 20;
  static constexpr uint64_t kRecentJobs = 16;

  /** @param columns the most columns that the job selects of a chunk. */
  Summaries(const Job& job, size_t columns) : columns_(columns) {
    jobs_++;
    for (size_t n = 0; n < job.slabs.size(); n++) shelves_.push_back(ShelfFor(job, job.slabs[n], job.headers[2 * n + 1]));
  }

  /** Null if there is no room for it. */
  Summary* Of(const Piece& piece) const {
    Shelf* shelf = shelves_[piece.chunk->slab];
    return shelf == nullptr ? nullptr : &shelf->summaries[piece.chunk->number * columns_ + piece.place];
  }

 private:
  /** The summaries of one slab for one query, by header and selected column. */
  struct Shelf {
    std::vector<Summary> summaries;
    double filling = 0;
    uint64_t used = 0;
  };
  using Key = std::tuple<const double*, Kind, double, size_t>;

  static size_t BytesOf(size_t summaries) { return 200 + summaries * sizeof(Summary); }

  Shelf* ShelfFor(const Job& job, const Slab& slab, size_t headers) const {
    const Key key{slab.numbers, job.kind, job.summary_key, columns_};
    const size_t count = headers * columns_;
    Shelf shelf;
    if (const auto known = kept_.find(key); known != kept_.end()) {
      // If an invalid job lists a slab twice, only the first entry gets the shelf: moving it would leave that pointer dangling.
      if (known->second.used == jobs_) return nullptr;
      bytes_ -= BytesOf(known->second.summaries.size());
      if (known->second.filling == slab.Filling()) shelf = std::move(known->second);
      kept_.erase(known);
    }
    const size_t size = std::max(count, shelf.summaries.size());
    if (!MakeRoom(BytesOf(size))) return nullptr;
    shelf.summaries.reserve(size);
    shelf.summaries.resize(size);
    shelf.filling = slab.Filling();
    shelf.used = jobs_;
    bytes_ += BytesOf(size);
    return &kept_.emplace(key, std::move(shelf)).first->second;
  }

  /** Shelves that one of the last jobs has used stay. Otherwise a query that does not fit would drop each shelf just before it needs it. */
  static bool MakeRoom(size_t bytes) {
    if (bytes_ + bytes <= kBytesMax) return true;
    if (swept_ == jobs_) return false;
    swept_ = jobs_;
    std::erase_if(kept_, [](const auto& entry) {
      const bool is_old = entry.second.used + kRecentJobs < jobs_;
      if (is_old) bytes_ -= BytesOf(entry.second.summaries.size());
      return is_old;
    });
    return bytes_ + bytes <= kBytesMax;
  }

  static inline thread_local std::map<Key, Shelf> kept_;
  static inline thread_local size_t bytes_ = 0;
  /** Counts the jobs. `swept_` is the last one that has dropped the old shelves. */
  static inline thread_local uint64_t jobs_ = 0, swept_ = 0;

  const size_t columns_;
  std::vector<Shelf*> shelves_;
};

}  // namespace vedette
