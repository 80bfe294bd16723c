// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/analysis/symptoms/usual_time.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstdlib>

#include "platform/collector/analysis/parameters.h"
#include "platform/collector/metrics/promql/engine.h"

namespace skerry::platform::collector {
namespace {

constexpr std::uint32_t kMinSlowSpans = 3;
/// By Chernoff's bound, chance gives a window with this much surprise less than once in e^12, or 160,000, times.
constexpr double kMinSurprise = 12;

}  // namespace

std::optional<UsualTime> usual_time_of(const std::map<double, double>& buckets) {
  // A bound that was added later has counted for a shorter time than the one below it.
  std::map<double, double> below;
  double all = 0;
  for (const auto& [bound, count] : buckets) below[bound] = all = std::max(all, count);
  if (all < kMinPastSpans) return std::nullopt;
  UsualTime usual;
  std::pair<double, double> lower{0, 0};
  for (const auto& [bound, count] : below) {
    if (2 * count >= all) {
      usual.median_seconds = lower.first + (bound - lower.first) * (all / 2 - lower.second) / (count - lower.second);
      break;
    }
    lower = {bound, count};
  }
  const auto limit = std::ranges::lower_bound(kSlowBounds, kSlowFactor * usual.median_seconds);
  if (limit == kSlowBounds.end() || !below.contains(*limit)) return std::nullopt;
  usual.bound = static_cast<std::size_t>(limit - kSlowBounds.begin());
  usual.slow_share = (all - below[*limit] + 1) / (all + 2);
  return usual;
}

bool is_slower_than(const UsualTime& usual, const WorkCounts& counts) {
  const std::uint32_t slow = counts.longer[usual.bound];
  if (slow < kMinSlowSpans) return false;
  const double timed = counts.all - counts.failed;
  const double share = slow / timed;
  if (share < kMinSlowShare || share < 2 * usual.slow_share) return false;
  const double rest = share < 1 ? (1 - share) * std::log((1 - share) / (1 - usual.slow_share)) : 0;
  return timed * (share * std::log(share / usual.slow_share) + rest) >= kMinSurprise;
}

Result<std::optional<UsualTime>> read_usual_time(const SeriesStorage& series, const WorkKey& key, Timestamp until) {
  const Result<promql::Expression> expression = promql::Expression::parse(
      fmt::format(R"(sum by (le) (increase(traces_spanmetrics_latency_bucket{{service={}, service_namespace={}, )"
                  R"(span_name={}, span_kind="SPAN_KIND_{}", status_code!="STATUS_CODE_ERROR"}}[{}h])))",
                  promql_string(key.service), promql_string(key.space), promql_string(key.operation),
                  key.kind == WorkKind::kEvent ? "CONSUMER" : "SERVER", kUsualPeriod.count()));
  if (!expression) return fail(expression.error());
  const Result<promql::QueryResult> found = promql::instant_query(series, *expression, until);
  if (!found) return fail(found.error());
  std::map<double, double> buckets;
  for (const promql::Series& bucket : found->series) {
    const double bound = std::strtod(std::string(bucket.labels.get("le")).c_str(), nullptr);
    if (bound > 0 && std::isfinite(bucket.samples.front().value)) buckets[bound] = bucket.samples.front().value;
  }
  return usual_time_of(buckets);
}

}  // namespace skerry::platform::collector
