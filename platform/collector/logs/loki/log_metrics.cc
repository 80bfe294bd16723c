// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs/loki/log_metrics.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <numeric>

#include "platform/collector/logs/log_searcher.h"
#include "platform/collector/logs/log_time.h"

namespace skerry::platform::collector {
namespace {

constexpr double kNoLogValue = std::numeric_limits<double>::quiet_NaN();

LokiLabels group_of(LokiLabels labels, const Logql& aggregation) {
  std::erase_if(labels, [&aggregation](const auto& label) {
    return (std::ranges::find(aggregation.grouping, label.first) != aggregation.grouping.end()) == aggregation.without;
  });
  return labels;
}

LokiLabels series_of(const LineLabels& labels, const Logql* sum) {
  if (sum == nullptr) return labels.all();
  if (sum->without) return group_of(labels.all(), *sum);
  LokiLabels series;
  for (const std::string& name : sum->grouping) {
    if (std::string value = labels.get(name); !value.empty()) series.emplace(name, std::move(value));
  }
  return series;
}

// The number of steps before `time`.
std::size_t steps_before(const LogSteps& steps, std::int64_t time) {
  return time <= steps.start
             ? 0
             : std::min(steps.count, static_cast<std::size_t>((time - steps.start - 1) / steps.step + 1));
}

// Operators and aggregations hold further copies of a series' labels, but at most one of its values.
std::size_t memory_of_series(const LokiLabels& labels, const LogSteps& steps) {
  constexpr std::size_t kLabelCopies = 4;
  constexpr std::size_t kLabelOverheadBytes = 128;
  std::size_t bytes = steps.count * sizeof(double);
  for (const auto& [name, value] : labels) bytes += kLabelCopies * (kLabelOverheadBytes + name.size() + value.size());
  return bytes;
}

struct SeriesRoom {
  /// For each range function.
  std::size_t max_series = 0;
  /// The memory of the series that the range functions have produced so far.
  std::size_t bytes = 0;
};

Result<LogSeries> evaluate_logql(const LogStore& store, const Logql& query, const LogSteps& steps, SeriesRoom& room);

// A sum directly around the function is applied during the scan, because nearly every line has its own set of labels.
Result<LogSeries> evaluate_range(const LogStore& store, const Logql& range, const Logql* sum, const LogSteps& steps,
                                 SeriesRoom& room) {
  const bool counts_bytes = range.name.starts_with("bytes");
  LogSeries series;
  const LogQuery query = range.pipeline.candidates(steps.start - range.offset - range.range + 1,
                                                   steps.at(steps.count - 1) - range.offset + 1);
  Result<> scanned = scan_in_time(store, query, [&](const LogLine& line) {
    // A line counts for the steps in [time, time + range). The series holds the changes from one step to the next.
    const std::size_t first = steps_before(steps, line.time + range.offset);
    const std::size_t end = steps_before(steps, line.time + range.offset + range.range);
    LineLabels labels(line);
    if (first == end || !range.pipeline.run(line, labels)) return true;
    const auto [entry, is_new] = series.try_emplace(series_of(labels, sum), steps.count + 1);
    if (is_new) room.bytes += memory_of_series(entry->first, steps);
    std::vector<double>& changes = entry->second;
    const double weight = counts_bytes ? static_cast<double>(line.message.size()) : 1;
    changes[first] += weight;
    changes[end] -= weight;
    return series.size() <= room.max_series && room.bytes <= kMaxLogSeriesBytes;
  });
  if (!scanned) return fail(std::move(scanned));
  if (series.size() > room.max_series) {
    return fail(Error::invalid_argument(
        "the query has more than {} series; aggregate it with sum by (...), or raise telemetry.logs.max_query_series",
        room.max_series));
  }
  if (room.bytes > kMaxLogSeriesBytes) {
    return fail(Error::invalid_argument(
        "the query's series exceed {} bytes; use a longer step, or aggregate with sum by (...)", kMaxLogSeriesBytes));
  }
  const double divisor = range.name.ends_with("rate") ? static_cast<double>(range.range) / kLogTicksPerSecond : 1;
  for (auto& [labels, values] : series) {
    values.pop_back();
    std::partial_sum(values.begin(), values.end(), values.begin());
    for (double& value : values) value = value == 0 ? kNoLogValue : value / divisor;
  }
  return series;
}

double reduce_values(std::string_view function, const std::vector<double*>& cells) {
  const auto value = [](const double* cell) { return *cell; };
  if (cells.empty()) return kNoLogValue;
  if (function == "min") return *std::ranges::min(cells, {}, value);
  if (function == "max") return *std::ranges::max(cells, {}, value);
  if (function == "count") return static_cast<double>(cells.size());
  double total = 0;
  for (const double* cell : cells) total += *cell;
  return function == "avg" ? total / static_cast<double>(cells.size()) : total;
}

LogSeries aggregate_series(LogSeries input, const Logql& aggregation, std::size_t steps) {
  std::map<LokiLabels, std::vector<std::vector<double>*>> groups;
  for (auto& [labels, values] : input) groups[group_of(labels, aggregation)].push_back(&values);
  const bool selects = aggregation.name.ends_with('k');
  const double sign = aggregation.name == "topk" ? -1 : 1;
  LogSeries output;
  for (const auto& [labels, members] : groups) {
    std::vector<double>& reduced = output[labels];
    for (std::size_t step = 0; step < steps; ++step) {
      std::vector<double*> cells;
      for (std::vector<double>* member : members) {
        if (!std::isnan((*member)[step])) cells.push_back(&(*member)[step]);
      }
      if (!selects) {
        reduced.push_back(reduce_values(aggregation.name, cells));
        continue;
      }
      std::ranges::sort(cells, {}, [sign](const double* cell) { return sign * *cell; });
      for (std::size_t rank = 0; rank < cells.size(); ++rank) {
        if (static_cast<double>(rank + 1) > aggregation.number) *cells[rank] = kNoLogValue;
      }
    }
  }
  return selects ? std::move(input) : std::move(output);
}

bool is_log_scalar(const Logql& query) {
  return query.kind == Logql::Kind::kNumber ||
         (query.kind == Logql::Kind::kBinary && std::ranges::all_of(query.operands, is_log_scalar));
}

double apply_log_operator(char name, double left, double right) {
  if (name == '+') return left + right;
  if (name == '-') return left - right;
  if (name == '*') return left * right;
  return right == 0 ? kNoLogValue : left / right;
}

Result<LogSeries> evaluate_binary(const LogStore& store, const Logql& query, const LogSteps& steps, SeriesRoom& room) {
  Result<LogSeries> left = evaluate_logql(store, query.operands[0], steps, room);
  if (!left) return left;
  Result<LogSeries> right = evaluate_logql(store, query.operands[1], steps, room);
  if (!right) return right;
  const bool left_is_scalar = is_log_scalar(query.operands[0]);
  const bool right_is_scalar = is_log_scalar(query.operands[1]);
  LogSeries output;
  for (const auto& [labels, ignored] : left_is_scalar ? *right : *left) {
    const auto a = left_is_scalar ? left->begin() : left->find(labels);
    const auto b = right_is_scalar ? right->begin() : right->find(labels);
    if (b == right->end()) continue;
    std::vector<double>& values = output[labels];
    values.reserve(steps.count);
    for (std::size_t step = 0; step < steps.count; ++step) {
      values.push_back(apply_log_operator(query.name[0], a->second[step], b->second[step]));
    }
  }
  return output;
}

Result<LogSeries> evaluate_logql(const LogStore& store, const Logql& query, const LogSteps& steps, SeriesRoom& room) {
  if (query.kind == Logql::Kind::kRange) return evaluate_range(store, query, nullptr, steps, room);
  if (query.kind == Logql::Kind::kBinary) return evaluate_binary(store, query, steps, room);
  if (query.kind != Logql::Kind::kAggregation) {
    return LogSeries{{LokiLabels(), std::vector<double>(steps.count, query.number)}};
  }
  const Logql& operand = query.operands.front();
  if (query.name == "sum" && operand.kind == Logql::Kind::kRange)
    return evaluate_range(store, operand, &query, steps, room);
  Result<LogSeries> input = evaluate_logql(store, operand, steps, room);
  if (!input) return input;
  return aggregate_series(*std::move(input), query, steps.count);
}

}  // namespace

Result<LogSeries> evaluate_log_metrics(const LogStore& store, const Logql& query, const LogSteps& steps,
                                       std::size_t max_series) {
  SeriesRoom room{max_series};
  return evaluate_logql(store, query, steps, room);
}

}  // namespace skerry::platform::collector
