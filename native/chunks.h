// Finds the chunks of a job, and goes through their series host by host.
#pragma once

#include <memory>
#include <numeric>
#include <span>
#include <vector>

#include "reduce.h"
#include "samples.h"

namespace vedette {

/** The chunks that may contain selected samples. */
class Chunks {
 public:
  explicit Chunks(const Job& job) : job_(job), begins_(job.hosts.size() + 1), places_(job.group_of_series.size(), -1) {
    // The headers are read twice, so that the chunks of a host lie side by side. A chunk may grow into the range meanwhile, so each gets a place.
    ForEachHeader([&](int32_t, int32_t, const Header& header) { begins_[header.host + 1]++; });
    std::partial_sum(begins_.begin(), begins_.end(), begins_.begin());
    chunks_.reset(new Chunk[begins_.back()]);
    ends_ = begins_;
    ForEachHeader([&](int32_t slab, int32_t number, const Header& header) {
      if (header.rows == 0 || header.first > job.end || header.last < job.start) return;
      if (ends_[header.host] < begins_[header.host + 1]) chunks_[ends_[header.host]++] = {header, slab, number};
    });
  }

  /** Oldest first. */
  std::span<const Chunk> Of(size_t host) const { return {chunks_.get() + begins_[host], chunks_.get() + ends_[host]}; }

  /** The selected columns of a chunk, as in `Job::columns`. Empty if the chunk does not fit into its slab. */
  std::span<const int32_t> ColumnsOf(const Header& header, const Slab& slab) const {
    if (static_cast<size_t>(header.schema) >= job_.schemas.size() / 3) return {};
    const int32_t* schema = &job_.schemas[3 * header.schema];
    return slab.Holds(header, schema[0]) ? job_.columns.subspan(2 * schema[1], 2 * (schema[2] - schema[1])) : std::span<const int32_t>();
  }

  /** Calls `visit(series, pieces)` for each series of a host, with its pieces in the order of their chunks. */
  template <class Visit>
  void ForEachSeries(size_t host, Visit visit) {
    found_.clear();
    for (const Chunk& chunk : Of(host)) {
      const Slab& slab = job_.slabs[chunk.slab];
      const std::span<const int32_t> columns = ColumnsOf(chunk, slab);
      for (size_t at = 0; at < columns.size(); at += 2)
        PiecesOf(columns[at + 1]).push_back({&chunk, &slab, columns[at], static_cast<int32_t>(at / 2)});
    }
    for (size_t place = 0; place < found_.size(); place++) {
      places_[found_[place]] = -1;
      visit(found_[place], std::span<const Piece>(pieces_[place]));
      pieces_[place].clear();
    }
  }

 private:
  template <class Visit>
  void ForEachHeader(Visit visit) const {
    for (size_t n = 0; n < job_.slabs.size(); n++)
      for (int32_t number = job_.headers[2 * n]; number < job_.headers[2 * n + 1]; number++) {
        const Header header = job_.slabs[n].Read(number);
        if (static_cast<size_t>(header.host) < job_.hosts.size() && job_.hosts[header.host] >= 0) visit(n, number, header);
      }
  }

  std::vector<Piece>& PiecesOf(int32_t series) {
    if (places_[series] < 0) {
      places_[series] = static_cast<int32_t>(found_.size());
      found_.push_back(series);
      if (pieces_.size() < found_.size()) pieces_.emplace_back();
    }
    return pieces_[places_[series]];
  }

  const Job& job_;
  /** The range of each host in `chunks_`. */
  std::vector<size_t> begins_, ends_;
  std::unique_ptr<Chunk[]> chunks_;
  /** The series of the current host, their pieces, and the place of each series number in these two. */
  std::vector<int32_t> found_;
  std::vector<std::vector<Piece>> pieces_;
  std::vector<int32_t> places_;
};

}  // namespace vedette
