// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/overview/refusals.h"

#include <algorithm>
#include <ranges>

namespace skerry::platform::dashboard {
namespace {

constexpr std::chrono::seconds kRefusalWindow{60};
constexpr std::size_t kStepsPerWindow = 4;
/// Refusals that last longer have become usual.
constexpr std::chrono::seconds kRefusalPast{3600};
constexpr double kMinRefused = 20;
constexpr double kMinRefusedShare = 0.25;
constexpr double kMaxUsualRefusedShare = 0.1;
constexpr std::size_t kUsualMinutes = 5;

// The limits of the gateway report themselves, and a caller that hangs up is not refused.
constexpr std::string_view kRefused = R"(gateway_requests_total{status=~"4..", status!~"429|499"})";
constexpr std::string_view kServed = R"(gateway_requests_total{status=~"[123].."})";

double refused_share(AnsweredRequests minute) { return minute.refused / std::max(minute.served + minute.refused, 1.0); }

}  // namespace

std::vector<AnsweredRequests> whole_minutes(const std::vector<AnsweredRequests>& overlapping) {
  std::size_t at = 0;
  while (at < kStepsPerWindow && at + 1 < overlapping.size() &&
         refused_share(overlapping[at + 1]) < kMaxUsualRefusedShare)
    ++at;
  std::vector<AnsweredRequests> minutes;
  for (; at < overlapping.size(); at += kStepsPerWindow) minutes.push_back(overlapping[at]);
  return minutes;
}

std::optional<double> served_before_refusals(AnsweredRequests now, const std::vector<AnsweredRequests>& earlier) {
  std::vector<double> served;
  for (const AnsweredRequests& minute : earlier | std::views::reverse) {
    if (served.size() < kUsualMinutes && refused_share(minute) < kMaxUsualRefusedShare) served.push_back(minute.served);
  }
  if (served.empty()) return std::nullopt;
  std::ranges::sort(served);
  const double usual = served[served.size() / 2];
  const double lost = usual - now.served;
  const bool is_replaced = lost >= kMinRefusedShare * usual && now.refused >= lost / 2 && now.refused <= 2 * usual;
  return is_replaced ? std::optional(usual) : std::nullopt;
}

Task<std::optional<Problem>> find_refusals(QueryProxy* query) {
  const std::string refused = growth_expression(kRefused, kRefusalWindow);
  const std::vector<MetricSeries> kinds =
      co_await query_now(query, fmt::format("sum by (route, status) ({}) > 0", refused));
  AnsweredRequests now;
  for (const MetricSeries& kind : kinds) now.refused += kind.last();
  if (now.refused < kMinRefused) co_return std::nullopt;
  const std::string served = fmt::format("sum({})", growth_expression(kServed, kRefusalWindow));
  const std::vector<MetricSeries> present = co_await query_now(query, served);
  now.served = present.empty() ? 0 : present.front().last();
  if (present.empty() || refused_share(now) < kMinRefusedShare) co_return std::nullopt;
  const MetricRange past = MetricRange::last(kRefusalPast, kRefusalWindow / int{kStepsPerWindow});
  const std::vector<MetricSeries> successes = co_await query_range(query, served, past);
  std::vector<MetricSeries> refusals = co_await query_range(query, fmt::format("sum({})", refused), past);
  if (successes.empty() || refusals.empty()) co_return std::nullopt;
  std::vector<AnsweredRequests> earlier;
  for (const auto& [time, count] : successes.front().values) earlier.push_back({count, refusals.front().values[time]});
  const std::optional<double> usual = served_before_refusals(now, whole_minutes(earlier));
  if (!usual) co_return std::nullopt;
  const MetricSeries& commonest = *std::ranges::max_element(kinds, {}, &MetricSeries::last);
  const std::string route = commonest.label("route");
  const bool is_unrouted = route == "none";
  co_return Problem{
      .id = "requests/refused",
      .severity = Severity::kError,
      .title = fmt::format("{:.0f} % of the requests to the gateway are refused", 100 * refused_share(now)),
      .cause =
          fmt::format("{:.0f} a minute succeed instead of {:.0f}; most of the others get {} {}", now.served, *usual,
                      commonest.label("status"), is_unrouted ? "and match no route" : "on the route " + route),
      .link = "#/gateway",
      .link_text = "Show the routes",
      .service = "gateway",
      // Otherwise the service behind the route may be the one that refuses.
      .role = is_unrouted ? Role::kFault : Role::kWaiting};
}

}  // namespace skerry::platform::dashboard
