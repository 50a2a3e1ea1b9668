// Computes aggregates of rows. src/core/data/compute/reduce.ts is a shorter version in TypeScript.
#include "reduce.h"

#include <algorithm>
#include <cstdlib>
#include <memory>

#include "samples.h"

namespace vedette {
namespace {

/** Numbered linked lists whose items share one vector. */
class Lists {
 public:
  explicit Lists(size_t count) : first_(count, -1), last_(count, -1) {}
  int32_t First(int32_t list) const { return first_[list]; }
  template <class Item>
  void Append(std::vector<Item>* items, int32_t list, const Item& item) {
    const int32_t at = static_cast<int32_t>(items->size());
    items->push_back(item);
    if (first_[list] < 0)
      first_[list] = at;
    else
      (*items)[last_[list]].next = at;
    last_[list] = at;
  }
  void Clear(int32_t list) { first_[list] = -1; }

 private:
  std::vector<int32_t> first_, last_;
};

class Reducer {
 public:
  explicit Reducer(const Job& job)
      : job_(job),
        needs_times_(job.steps > 1 || job.kind == Kind::kFirst || job.kind == Kind::kLast || IsGrowth()),
        groups_(static_cast<size_t>(job.host_groups) * job.series_groups),
        // calloc, because untouched pages take no memory.
        cells_(static_cast<Cell*>(std::calloc(std::max<size_t>(1, groups_ * job.steps), sizeof(Cell))), std::free) {
    if (job.kind == Kind::kQuantile) sketches_.resize(groups_ * job.steps);
  }

  const char* Run(Reduced* reduced) {
    if (cells_ == nullptr) return "not enough memory for the result";
    ReduceHosts();
    if (job_.top > 0)
      Select(reduced);
    else
      for (size_t group = 0; group < groups_; group++)
        if (HasSamples(group)) Give(static_cast<int32_t>(group), reduced);
    return nullptr;
  }

 private:
  struct Chunk {
    const double* begin;
    int32_t schema, rows;
    double first, last, interval;
    int32_t next;
    /** As in `Piece`. */
    const uint8_t* packed_end;
  };

  bool IsGrowth() const { return job_.kind == Kind::kRate || job_.kind == Kind::kIncrease; }

  void ReduceHosts() {
    std::vector<Chunk> chunks;
    Lists by_host(job_.hosts.size());
    FindChunks(&chunks, &by_host);
    std::vector<Piece> pieces;
    std::vector<int32_t> found;
    Lists by_series(job_.group_of_series.size());
    Samples samples;
    for (size_t host = 0; host < job_.hosts.size(); host++) {
      pieces.clear();
      found.clear();
      for (int32_t at = by_host.First(host); at >= 0; at = chunks[at].next) FindPieces(chunks[at], &pieces, &by_series, &found);
      const size_t first = static_cast<size_t>(std::max(0, job_.hosts[host])) * job_.series_groups;
      for (const int32_t series : found) {
        Gather(pieces, by_series.First(series), job_.start, job_.end, needs_times_, &samples);
        by_series.Clear(series);
        AddSamples(first + job_.group_of_series[series], samples);
      }
    }
  }

  /** Lists the chunks that may contain selected samples, by host, oldest first. */
  void FindChunks(std::vector<Chunk>* chunks, Lists* by_host) const {
    for (size_t n = 0; n < job_.slabs.size(); n++) {
      const Slab& slab = job_.slabs[n];
      for (int32_t number = job_.headers[2 * n]; number < job_.headers[2 * n + 1]; number++) {
        const Header header = slab.Read(number);
        if (header.rows == 0 || header.first > job_.end || header.last < job_.start) continue;
        if (static_cast<size_t>(header.host) >= job_.hosts.size() || job_.hosts[header.host] < 0) continue;
        if (static_cast<size_t>(header.schema) >= job_.schemas.size() / 3) continue;
        const int32_t* schema = &job_.schemas[3 * header.schema];
        if (schema[1] == schema[2] || !slab.Holds(header, schema[0])) continue;
        const double* begin = slab.numbers + header.at;
        const auto* packed_end = header.packed ? reinterpret_cast<const uint8_t*>(slab.numbers + slab.length) : nullptr;
        by_host->Append(chunks, header.host,
                        {begin, header.schema, header.rows, header.first, header.last, header.interval, -1, packed_end});
      }
    }
  }

  /** Lets the processor load the host's chunks into its cache in parallel, instead of one after the other. */
  static void Prefetch(const Chunk& chunk, const uint8_t* column) {
    // Most packed columns are shorter than a line of the cache, but may begin near its end.
    const int32_t bytes = chunk.packed_end != nullptr ? 65 : 8 * chunk.rows;
    for (int32_t line = 0; line < bytes; line += 64) __builtin_prefetch(column + line);
  }

  /** Column 0 has the times. */
  static const uint8_t* ColumnOf(const Chunk& chunk, int32_t column) {
    const auto* begin = reinterpret_cast<const uint8_t*>(chunk.begin);
    if (chunk.packed_end != nullptr) return PackedColumn(begin, column, chunk.packed_end);
    return begin + sizeof(double) * kChunkRows * column;
  }

  void FindPieces(const Chunk& chunk, std::vector<Piece>* pieces, Lists* by_series, std::vector<int32_t>* found) const {
    const int32_t* schema = &job_.schemas[3 * chunk.schema];
    const uint8_t* times = chunk.interval > 0 ? nullptr : ColumnOf(chunk, 0);
    if (needs_times_ && times != nullptr) Prefetch(chunk, times);
    for (int32_t at = schema[1]; at < schema[2]; at++) {
      const int32_t series = job_.columns[2 * at + 1];
      const uint8_t* values = ColumnOf(chunk, 1 + job_.columns[2 * at]);
      Prefetch(chunk, values);
      if (by_series->First(series) < 0) found->push_back(series);
      by_series->Append(pieces, series, {times, values, chunk.rows, chunk.first, chunk.last, chunk.interval, -1, chunk.packed_end});
    }
  }

  void AddSamples(size_t group, const Samples& samples) {
    const size_t count = samples.values.size();
    if (count == 0) return;
    if (job_.steps == 1) return AddRun(group, samples, 0, count);
    const double first = std::floor(job_.start / job_.step);
    for (size_t from = 0; from < count;) {
      const double step = std::floor(samples.times[from] / job_.step);
      const double next = (step + 1) * job_.step;
      size_t to = from + 1;
      while (to < count && samples.times[to] < next) to++;
      const int32_t within = std::clamp(static_cast<int32_t>(step - first), 0, job_.steps - 1);
      AddRun(group * job_.steps + within, samples, from, to);
      from = to;
    }
  }

  void AddRun(size_t at, const Samples& samples, size_t from, size_t to) {
    Cell* cell = &cells_.get()[at];
    const double* values = samples.values.data();
    const bool none = cell->samples == 0;
    cell->samples += to - from;
    switch (job_.kind) {
      case Kind::kMin:
        return AddExtreme(&cell->a, false, none, Extremes(values + from, values + to).first);
      case Kind::kMax:
        return AddExtreme(&cell->a, true, none, Extremes(values + from, values + to).second);
      case Kind::kFirst:
        return AddMoment(cell, false, samples.times[from], values[from], 0, 1);
      case Kind::kLast:
        return AddMoment(cell, true, samples.times[to - 1], values[to - 1], 0, 1);
      case Kind::kRate:
      case Kind::kIncrease:
        return AddGrowth(cell, samples, from, to);
      case Kind::kQuantile: {
        const auto [least, most] = Extremes(values + from, values + to);
        AddExtreme(&cell->a, false, none, least);
        AddExtreme(&cell->b, true, none, most);
        return sketches_[at].Add(values + from, values + to);
      }
      case Kind::kStddev:
        for (size_t n = from; n < to; n++) {
          const double square = values[n] * values[n];
          AddTo(&cell->c, &cell->d, square, ProductError(values[n], values[n], square));
        }
        [[fallthrough]];
      default:
        AddAll(&cell->a, &cell->b, values + from, to - from);
    }
  }

  /** Returns the minimum and the maximum. It has no branches, unlike std::minmax_element. */
  static std::pair<double, double> Extremes(const double* from, const double* to) {
    double least = *from, most = *from;
    for (; from < to; from++) {
      least = *from < least ? *from : least;
      most = *from > most ? *from : most;
    }
    return {least, most};
  }

  /** A counter that falls is taken to have been reset to zero. The growth since the last sample of the previous step counts for this step. */
  void AddGrowth(Cell* cell, const Samples& samples, size_t from, size_t to) const {
    const double* values = samples.values.data();
    const size_t base = from > 0 ? from - 1 : 0;
    if (to - base < 2) return;
    double growth = values[to - 1] - values[base];
    for (size_t n = base + 1; n < to; n++) growth += values[n] < values[n - 1] ? values[n - 1] : 0;
    const double seconds = (samples.times[to - 1] - samples.times[base]) / 1000;
    AddTo(&cell->a, &cell->b, job_.kind == Kind::kRate ? growth / seconds : growth);
    cell->c++;
  }

  bool HasSamples(size_t group) const {
    const Cell* cells = cells_.get() + group * job_.steps;
    return std::any_of(cells, cells + job_.steps, [](const Cell& cell) { return cell.samples > 0; });
  }

  void Give(int32_t group, Reduced* reduced) {
    reduced->groups.push_back(group);
    const size_t first = static_cast<size_t>(group) * job_.steps;
    reduced->cells.insert(reduced->cells.end(), cells_.get() + first, cells_.get() + first + job_.steps);
    if (job_.kind != Kind::kQuantile) return;
    for (int32_t step = 0; step < job_.steps; step++) GiveSketch(&sketches_[first + step], reduced);
  }

  static void GiveSketch(Sketch* sketch, Reduced* reduced) {
    const std::vector<Bucket>& buckets = sketch->Settle();
    reduced->sizes.push_back(static_cast<int32_t>(buckets.size()));
    reduced->buckets.insert(reduced->buckets.end(), buckets.begin(), buckets.end());
  }

  double Value(size_t group) {
    const Cell& cell = cells_.get()[group];
    if (job_.kind != Kind::kQuantile || cell.samples == 0) return ValueOf(job_.kind, cell);
    return std::min(cell.b, std::max(cell.a, QuantileOf(sketches_[group].Settle(), cell.samples, job_.quantile)));
  }

  /** Returns the k best groups and all that tie with the last of them. */
  void Select(Reduced* reduced) {
    const double sign = job_.lowest ? -1 : 1;
    std::vector<double> values(groups_), best;
    for (size_t group = 0; group < groups_; group++) {
      values[group] = sign * Value(group);
      if (values[group] == values[group]) best.push_back(values[group]);
    }
    reduced->groups_with_value = static_cast<int32_t>(best.size());
    double last = -std::numeric_limits<double>::infinity();
    if (best.size() > static_cast<size_t>(job_.top)) {
      const auto place = best.begin() + job_.top - 1;
      std::nth_element(best.begin(), place, best.end(), std::greater<double>());
      last = *place;
    }
    Cell rest{};
    Sketch others;
    for (size_t group = 0; group < groups_; group++) {
      if (values[group] >= last) {
        Give(static_cast<int32_t>(group), reduced);
      } else if (job_.rest) {
        MergeCell(job_.kind, &rest, cells_.get()[group]);
        if (job_.kind == Kind::kQuantile) others.Add(sketches_[group].Settle());
      }
    }
    if (rest.samples == 0) return;
    reduced->groups.push_back(-1);
    reduced->cells.push_back(rest);
    if (job_.kind == Kind::kQuantile) GiveSketch(&others, reduced);
  }

  const Job& job_;
  const bool needs_times_;
  const size_t groups_;
  std::unique_ptr<Cell, void (*)(void*)> cells_;
  std::vector<Sketch> sketches_;
};

/** Checks everything that is used as an index, except chunk headers, which are checked when they are read. */
const char* Check(const Job& job) {
  const auto within = [](std::span<const int32_t> numbers, int32_t end) {
    return std::all_of(numbers.begin(), numbers.end(), [end](int32_t number) { return number < end; });
  };
  if (job.steps < 1 || job.host_groups < 0 || job.series_groups < 0) return "the number of steps or groups is invalid";
  if (!(job.start <= job.end) || (job.steps > 1 && !(job.step > 0))) return "the range or the step is empty";
  if (job.top > 0 && job.steps != 1) return "a top k needs a single step";
  if (job.headers.size() != 2 * job.slabs.size()) return "a slab has no range of headers";
  for (size_t n = 0; n < job.slabs.size(); n++)
    if (job.headers[2 * n] < 0 || !job.slabs[n].HasHeaders(job.headers[2 * n + 1])) return "a header lies outside its slab";
  if (!within(job.hosts, job.host_groups)) return "the group of a host does not exist";
  if (job.schemas.size() % 3 != 0 || job.columns.size() % 2 != 0) return "the table of schemas or columns is incomplete";
  for (const int32_t group : job.group_of_series)
    if (group < 0 || group >= job.series_groups) return "the group of a series does not exist";
  for (size_t schema = 0; schema < job.schemas.size(); schema += 3) {
    const int32_t series = job.schemas[schema], from = job.schemas[schema + 1], to = job.schemas[schema + 2];
    if (from < 0 || to < from || static_cast<size_t>(to) > job.columns.size() / 2) return "the columns of a schema lie outside their table";
    for (int32_t at = from; at < to; at++) {
      const int32_t column = job.columns[2 * at], number = job.columns[2 * at + 1];
      if (column < 0 || column >= series) return "a selected column does not exist";
      if (number < 0 || static_cast<size_t>(number) >= job.group_of_series.size()) return "a series number does not exist";
    }
  }
  return nullptr;
}

}  // namespace

const char* Reduce(const Job& job, Reduced* reduced) {
  const char* wrong = Check(job);
  return wrong != nullptr ? wrong : Reducer(job).Run(reduced);
}

}  // namespace vedette
