// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs/loki/log_metrics.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "platform/collector/logs/log_searcher.h"
#include "skerry/base/clock.h"
#include "skerry/base/internal/number.h"

namespace skerry::platform::collector {
namespace {

/// Shows the results of the range functions to the PromQL engine, with one millisecond for each step.
class RangeResults final : public SeriesStorage {
 public:
  explicit RangeResults(std::vector<LogSeries> results) : results_(std::move(results)) {}

  Result<> select(std::span<const Matcher> matchers, TimeRange, const Visitor& visit) const override {
    const std::size_t index = parse_number<std::size_t>(matchers.front().value().substr(1)).value();
    for (const auto& [names, values] : results_[index]) {
      std::vector<Sample> samples;
      for (std::size_t step = 0; step < values.size(); ++step) {
        if (!std::isnan(values[step])) samples.push_back({static_cast<Timestamp>(step), values[step]});
      }
      if (samples.empty()) continue;
      std::vector<Label> labels;
      for (const auto& [name, value] : names) labels.push_back({name, value});
      if (Result<> visited = visit(Labels(std::move(labels)), samples); !visited) return visited;
    }
    return {};
  }
  void select_labels(std::span<const Matcher>, TimeRange, const std::function<void(const Labels&)>&) const override {}
  std::vector<SeriesExemplars> exemplars(std::span<const Matcher>, TimeRange) const override { return {}; }
  std::vector<MetricMetadata> metadata() const override { return {}; }
  Result<std::size_t> append(const std::string&, std::span<const LabelledSample>) override { return 0U; }

 private:
  std::vector<LogSeries> results_;
};

}  // namespace

Result<std::vector<promql::Series>> evaluate_log_metrics(const LogStore& store, const Logql& query,
                                                         const LogSteps& steps, const std::atomic<bool>* cancelled) {
  LogRangeBudget budget{steady_now() + kLogQueryTimeout, cancelled};
  std::vector<LogSeries> results;
  for (const LogRange& range : query.ranges) {
    Result<LogSeries> series = range.evaluate(store, steps, budget);
    if (!series) return fail(std::move(series));
    results.push_back(*std::move(series));
  }
  const RangeResults storage(std::move(results));
  constexpr std::chrono::milliseconds kStep{1};
  const promql::QueryOptions options{
      .lookback_delta = kStep,
      .timeout = std::max(kStep, std::chrono::ceil<std::chrono::milliseconds>(budget.deadline - steady_now())),
      .cancelled = cancelled,
      .max_bytes = kMaxLogExpressionBytes};
  const auto last = static_cast<Timestamp>(steps.count - 1);
  Result<promql::QueryResult> result = last == 0
                                           ? promql::instant_query(storage, *query.expression, 0, options)
                                           : promql::range_query(storage, *query.expression, {0, last}, kStep, options);
  if (result) return std::move(result->series);
  const Code code = result.error().code();
  if (code == Code::kDeadlineExceeded) return fail(log_query_timeout());
  if (code == Code::kResourceExhausted) {
    return fail(
        Error::invalid_argument("the query needs more than {} bytes; use a longer step, or aggregate with sum by (...)",
                                kMaxLogExpressionBytes));
  }
  return fail(Error(code == Code::kFailedPrecondition ? Code::kInvalidArgument : code, result.error().message()));
}

}  // namespace skerry::platform::collector
