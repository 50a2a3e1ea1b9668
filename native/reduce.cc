// Computes aggregates of rows. src/core/data/compute/reduce.ts is a shorter version in TypeScript.
#include "reduce.h"

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <optional>

#include "chunks.h"
#include "samples.h"
#include "summaries.h"
#include "windows.h"

namespace vedette {
namespace {

/** As in src/core/data/compute/rate.ts. */
constexpr double kSlackIntervals = 1.1, kLateMs = 5000, kMinuteMs = 60000, kPauseIntervals = 2.5, kBridgedMaxMs = 300000;

class Reducer {
 public:
  Reducer(const Job& job, Reduced* reduced)
      : job_(job),
        reduced_(reduced),
        needs_times_(job.steps > 1 || job.kind == Kind::kFirst || job.kind == Kind::kLast || IsGrowth()),
        groups_(static_cast<size_t>(job.host_groups) * job.series_groups),
        // calloc, because untouched pages take no memory.
        cells_(static_cast<Cell*>(std::calloc(std::max<size_t>(1, groups_ * job.steps), sizeof(Cell))), std::free) {
    if (job.kind == Kind::kQuantile) sketches_.resize(groups_ * job.steps);
    if (job.kind == Kind::kRate) runs_.resize(groups_);
  }

  const char* Compute() {
    if (cells_ == nullptr) return "not enough memory for the result";
    ReduceHosts();
    if (job_.top > 0)
      Select();
    else
      for (size_t group = 0; group < groups_; group++)
        if (HasSamples(group)) Give(static_cast<int32_t>(group));
    return nullptr;
  }

 private:
  /** The series that is being added. */
  struct Series {
    int32_t host, number;
    size_t group;
  };

  bool IsGrowth() const { return job_.kind == Kind::kRate || job_.kind == Kind::kIncrease; }

  void ReduceHosts() {
    Chunks chunks(job_);
    std::optional<Summaries> summaries;
    if (job_.summary_key != 0 && job_.steps == 1 && job_.kind != Kind::kQuantile && !IsGrowth()) summaries.emplace(job_, WidestSchema());
    for (size_t host = 0; host < job_.hosts.size(); host++)
      chunks.ForEachSeries(host, [&](int32_t number, std::span<const Piece> pieces) {
        const size_t group = static_cast<size_t>(job_.hosts[host]) * job_.series_groups + job_.group_of_series[number];
        if (summaries && AreInOrder(pieces)) return AddSummaries(*summaries, pieces, &cells_.get()[group]);
        Gather(pieces, job_.start, job_.end, needs_times_, &samples_);
        AddSamples({static_cast<int32_t>(host), number, group});
      });
  }

  size_t WidestSchema() const {
    int32_t columns = 0;
    for (size_t at = 0; at < job_.schemas.size(); at += 3) columns = std::max(columns, job_.schemas[at + 2] - job_.schemas[at + 1]);
    return columns;
  }

  void AddSummaries(const Summaries& summaries, std::span<const Piece> pieces, Cell* cell) {
    for (const Piece& piece : pieces) __builtin_prefetch(summaries.Of(piece));
    for (size_t at = 0; at < pieces.size(); at++) {
      const Piece& piece = pieces[at];
      const bool is_within = piece.chunk->first >= job_.start && piece.chunk->last <= job_.end;
      Summary unkept{};
      Summary* summary = is_within ? summaries.Of(piece) : nullptr;
      if (summary == nullptr) summary = &unkept;
      if (summary->rows != piece.chunk->rows || summary->column != piece.column) {
        Prefetch(pieces, at, job_.start, job_.end);
        Gather({&piece, 1}, job_.start, job_.end, needs_times_, &samples_);
        *summary = {{}, piece.column, piece.chunk->rows};
        if (samples_.size > 0) AddValues(job_.kind, &summary->cell, samples_.times.data(), samples_.values.data(), samples_.size);
      }
      MergeCell(job_.kind, cell, summary->cell);
    }
  }

  void AddSamples(const Series& series) {
    const size_t count = samples_.size;
    if (count == 0) return;
    if (job_.steps == 1) return AddStep(series, 0, 0, count);
    const double first = std::floor(job_.start / job_.step);
    for (size_t from = 0; from < count;) {
      const double step = std::floor(samples_.times[from] / job_.step);
      const double next = (step + 1) * job_.step;
      size_t to = from + 1;
      while (to < count && samples_.times[to] < next) to++;
      AddStep(series, std::clamp(static_cast<int32_t>(step - first), 0, job_.steps - 1), from, to);
      from = to;
    }
  }

  void AddStep(const Series& series, int32_t step, size_t from, size_t to) {
    if (IsGrowth()) return AddGrowth(series, step, from, to);
    const size_t at = series.group * job_.steps + step;
    const double* values = samples_.values.data();
    AddValues(job_.kind, &cells_.get()[at], samples_.times.data() + from, values + from, to - from);
    if (job_.kind == Kind::kQuantile) sketches_[at].Add(values + from, values + to);
  }

  /** The interval of the series from this sample on: the mean one in the rest of its minute, or else the time until the next sample. */
  double IntervalFrom(size_t at) const {
    if (at + 1 == samples_.size) return std::numeric_limits<double>::infinity();
    const double* times = samples_.times.data();
    const double minute_end = (std::floor(times[at] / kMinuteMs) + 1) * kMinuteMs;
    size_t last = at + 1;
    while (last + 1 < samples_.size && times[last + 1] < minute_end) last++;
    return (times[last] - times[at]) / (last - at);
  }

  double GapBefore(size_t at) const { return samples_.times[at] - samples_.times[at - 1]; }

  bool FollowsPause(size_t at) const {
    return job_.kind == Kind::kRate && GapBefore(at) > kMinuteMs && GapBefore(at) > kPauseIntervals * IntervalFrom(at);
  }

  void AddGrowth(const Series& series, int32_t step, size_t from, size_t to) {
    if (job_.kind == Kind::kRate)
      for (size_t at = from + 1; at < to; at++) {
        if (!FollowsPause(at)) continue;
        AddRun(series, step, from, at);
        from = at;
      }
    AddRun(series, step, from, to);
  }

  /** A counter that falls is taken to have been reset to zero. The growth since the sample before counts too, unless the series has paused. */
  void AddRun(const Series& series, int32_t step, size_t from, size_t to) {
    const double* values = samples_.values.data();
    const bool resumes = from > 0 && FollowsPause(from);
    const size_t base = from == 0 || resumes ? from : from - 1;
    double growth = values[to - 1] - values[base];
    for (size_t n = base + 1; n < to; n++)
      if (values[n] < values[n - 1]) growth += values[n - 1];
    const bool goes_on = to < samples_.size && GapBefore(to) <= kBridgedMaxMs && !FollowsPause(to);
    if (from == 0 && job_.holds_firsts) return Hold(series, to, to == 1 ? 0 : growth, goes_on);
    Cell* cell = &cells_.get()[series.group * job_.steps + step];
    cell->samples += to - from;
    if (to - base < 2) return;
    cell->c++;
    if (job_.kind == Kind::kIncrease) return AddTo(&cell->a, &cell->b, growth);
    const double from_ms = samples_.times[base], to_ms = samples_.times[to - 1];
    const double rate = growth / ((to_ms - from_ms) / 1000), interval = (to_ms - from_ms) / (to - 1 - base);
    AddTo(&cell->a, &cell->b, rate);
    const Run run{static_cast<double>(series.group), static_cast<double>(step), from_ms, goes_on ? StartOf(step + 1) - 1 : to_ms, interval, rate};
    cell->d = std::max(cell->d, run.to);
    if (resumes || !FillsStep(run)) runs_[series.group].push_back(run);
  }

  double StartOf(double step) const { return step == 0 ? job_.start : (std::floor(job_.start / job_.step) + step) * job_.step; }

  bool FillsStep(const Run& run) const {
    const double slack = kSlackIntervals * run.interval;
    const double end = run.step == job_.steps - 1 ? job_.end - kLateMs : StartOf(run.step + 1) - 1;
    return run.from - StartOf(run.step) <= slack && end - run.to <= slack;
  }

  void Hold(const Series& series, size_t count, double growth, bool goes_on) {
    reduced_->series.insert(reduced_->series.end(), {series.host, series.number, static_cast<int32_t>(count), goes_on});
    reduced_->numbers.resize(reduced_->numbers.size() + kStretch);
    WriteStretch(samples_, 0, count, growth, &*(reduced_->numbers.end() - kStretch));
    reduced_->numbers.push_back(IntervalFrom(0));
  }

  /** False if the rate of a group is not just the sum in its cell, so that only the caller can rank it. */
  bool IsRankable(size_t group) const {
    if (runs_.empty() || runs_[group].empty()) return true;
    const std::vector<Run>& runs = runs_[group];
    const auto is_like_first = [&](const Run& run) { return run.from == runs[0].from && run.to == runs[0].to; };
    return runs.size() == cells_.get()[group].c && std::all_of(runs.begin(), runs.end(), is_like_first);
  }

  void GiveRuns(size_t group, double as_group) {
    if (runs_.empty()) return;
    for (Run run : runs_[group]) {
      run.group = as_group;
      reduced_->runs.push_back(run);
    }
  }

  bool HasSamples(size_t group) const {
    const Cell* cells = cells_.get() + group * job_.steps;
    return std::any_of(cells, cells + job_.steps, [](const Cell& cell) { return cell.samples > 0; });
  }

  void Give(int32_t group) {
    reduced_->groups.push_back(group);
    const size_t first = static_cast<size_t>(group) * job_.steps;
    reduced_->cells.insert(reduced_->cells.end(), cells_.get() + first, cells_.get() + first + job_.steps);
    GiveRuns(group, group);
    if (job_.kind != Kind::kQuantile) return;
    for (int32_t step = 0; step < job_.steps; step++) GiveSketch(&sketches_[first + step]);
  }

  void GiveSketch(Sketch* sketch) {
    const std::vector<Bucket>& buckets = sketch->Settle();
    reduced_->sizes.push_back(static_cast<int32_t>(buckets.size()));
    reduced_->buckets.insert(reduced_->buckets.end(), buckets.begin(), buckets.end());
  }

  double Value(size_t group) {
    const Cell& cell = cells_.get()[group];
    if (job_.kind != Kind::kQuantile || cell.samples == 0) return ValueOf(job_.kind, cell);
    return std::min(cell.b, std::max(cell.a, QuantileOf(sketches_[group].Settle(), cell.samples, job_.quantile)));
  }

  /** Returns the k best groups and all that tie with the last of them. */
  void Select() {
    const double sign = job_.lowest ? -1 : 1;
    std::vector<double> values(groups_), best;
    for (size_t group = 0; group < groups_; group++) {
      values[group] = sign * Value(group);
      if (values[group] != values[group]) continue;
      reduced_->groups_with_value++;
      if (IsRankable(group)) best.push_back(values[group]);
    }
    double last = -std::numeric_limits<double>::infinity();
    if (best.size() > static_cast<size_t>(job_.top)) {
      const auto place = best.begin() + job_.top - 1;
      std::nth_element(best.begin(), place, best.end(), std::greater<double>());
      last = *place;
    }
    Cell rest{};
    Sketch others;
    for (size_t group = 0; group < groups_; group++) {
      if (values[group] >= last || !IsRankable(group)) {
        Give(static_cast<int32_t>(group));
      } else if (job_.rest) {
        MergeCell(job_.kind, &rest, cells_.get()[group]);
        GiveRuns(group, -1);
        if (job_.kind == Kind::kQuantile) others.Add(sketches_[group].Settle());
      }
    }
    if (rest.samples == 0) return;
    reduced_->groups.push_back(-1);
    reduced_->cells.push_back(rest);
    if (job_.kind == Kind::kQuantile) GiveSketch(&others);
  }

  const Job& job_;
  Reduced* reduced_;
  const bool needs_times_;
  const size_t groups_;
  std::unique_ptr<Cell, void (*)(void*)> cells_;
  std::vector<Sketch> sketches_;
  /** For rates, by group. */
  std::vector<std::vector<Run>> runs_;
  Samples samples_;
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
  if (wrong != nullptr) return wrong;
  if (job.windows.numbers_max == 0) return Reducer(job, reduced).Compute();
  WindowReducer(job, reduced).Run();
  return nullptr;
}

}  // namespace vedette
