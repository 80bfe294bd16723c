// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/overview/saturation.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "platform/dashboard/overview/metric_query.h"

namespace skerry::platform::dashboard {
namespace {

/// The texts may use {service}, {instance}, {pool}, {queue}, {percent} and {time}, and the expression {0} for the
/// window.
struct Shortage {
  std::string_view id;
  std::string_view expression;
  Role role;
  std::string_view title;
  std::string_view cause;
  Severity severity = Severity::kWarning;
};

// A gauge counts only if it was high for this long, and at three scrapes in a row.
constexpr std::chrono::seconds kMinShortageWindow{45};

constexpr auto kShortages = std::to_array<Shortage>({
    {"service/descriptors/{service}", "process_open_fds / (process_max_fds > 0) >= 0.8", Role::kFault,
     "{service} is running out of file descriptors",
     "{instance} has {percent} of its limit open; look for a leak, or raise the limit"},
    {"service/memory/{service}", "min_over_time(skerry_memory_used_bytes[{0}s]) / skerry_memory_limit_bytes >= 0.9",
     Role::kFault, "{service} is running out of memory",
     "{instance} uses {percent} of its limit, at which it is killed; look for a leak, or raise limits.memory"},
    {"service/connections/{service}",
     "min_over_time(skerry_sql_waiting_calls[{0}s]) > 0 and count_over_time(skerry_sql_waiting_calls[{0}s]) > 2",
     Role::kEffect, "{service} has run out of database connections",
     "calls of {instance} keep waiting for one; look for slow statements, or enlarge the pool"},
    {"service/pool/{service}/{pool}",
     "min_over_time(skerry_pool_queued_calls[{0}s]) > 0 and min_over_time(skerry_pool_busy_threads[{0}s]) >= "
     "skerry_pool_threads",
     Role::kNotice, "The pool {pool} of {service} has no free thread",
     "calls of {instance} keep waiting for one; add instances or processors"},
    {"queues/outbox/{service}/{queue}", "skerry_queue_outbox_oldest_seconds >= 60", Role::kWaiting,
     "The tasks that {service} pushes to {queue} do not reach the broker",
     "the oldest has waited for {time}; the service's log has the broker's reason, unless the queue has a new name and "
     "needs renamed_from",
     Severity::kError},
    {"machine/memory", "skerry_host_memory_available_bytes / skerry_host_memory_bytes < 0.05", Role::kNotice,
     "The machine is running out of memory", "{percent} of it is available"},
    {kStarvedMachine,
     "rate(skerry_host_cpu_waiting_seconds_total[{0}s]) >= 0.5 and "
     "rate(skerry_host_cpu_busy_seconds_total[{0}s]) / skerry_host_cpus >= 0.8",
     Role::kNotice, "The machine is short of processor time", "work has waited for a processor {percent} of the time"},
});

Problem problem_of_shortage(const Shortage& shortage, const MetricSeries& series) {
  const std::string service = shortage.id.contains("{service}") ? series.label("service") : "";
  const auto fill = [&](std::string_view text) {
    return fmt::format(fmt::runtime(text), fmt::arg("service", service), fmt::arg("instance", series.label("instance")),
                       fmt::arg("pool", series.label("pool")), fmt::arg("queue", series.label("queue")),
                       fmt::arg("percent", fmt::format("{:.0f} %", 100 * series.last())),
                       fmt::arg("time", seconds_text(series.last())));
  };
  return {.id = fill(shortage.id),
          .severity = shortage.severity,
          .title = fill(shortage.title),
          .cause = fill(shortage.cause),
          .link = "#/services" + (service.empty() ? "" : "/" + http::percent_encode(service)),
          .link_text = service.empty() ? "Show the services" : "Show the service",
          .service = service,
          .role = shortage.role,
          .about = service};
}

Task<std::string> describe_busiest(QueryProxy* query, std::chrono::seconds window) {
  const std::vector<MetricSeries> busiest = co_await query_now(
      query,
      fmt::format("topk(1, sum by (service) (rate(process_cpu_seconds_total[{}s]))) / scalar(max(skerry_host_cpus))",
                  window.count()));
  if (busiest.empty()) co_return "";
  if (busiest.front().last() < 0.25)
    co_return "; no service uses a quarter of the processors, so look for other programs";
  co_return fmt::format("; {} uses {:.0f} % of the processors", busiest.front().label("service"),
                        100 * busiest.front().last());
}

}  // namespace

Task<std::vector<Problem>> find_saturation(QueryProxy* query, std::chrono::milliseconds scrape_interval) {
  const auto window = std::max(kMinShortageWindow, std::chrono::ceil<std::chrono::seconds>(3 * scrape_interval));
  std::vector<std::string> checks;
  checks.reserve(kShortages.size());
  for (const Shortage& shortage : kShortages) {
    const std::string expression = fmt::format(fmt::runtime(shortage.expression), window.count());
    checks.push_back(fmt::format(R"(label_replace({}, "shortage", "{}", "", ""))", expression, shortage.id));
  }
  std::vector<MetricSeries> found = co_await query_now(query, fmt::format("{}", fmt::join(checks, " or ")));
  // Of a service's instances, the worst comes first, and the overview drops the others.
  std::ranges::sort(found, std::greater(), &MetricSeries::last);
  std::vector<Problem> problems;
  for (const MetricSeries& series : found) {
    const auto* shortage = std::ranges::find(kShortages, series.label("shortage"), &Shortage::id);
    if (shortage == kShortages.end() || (shortage->id.contains("{service}") && series.label("service").empty()))
      continue;
    Problem problem = problem_of_shortage(*shortage, series);
    if (problem.id == kStarvedMachine) problem.cause += co_await describe_busiest(query, window);
    problems.push_back(std::move(problem));
  }
  co_return problems;
}

void weigh_starvation(OverviewFacts& facts) {
  const auto machine = std::ranges::find(facts.problems, kStarvedMachine, &Problem::id);
  if (machine == facts.problems.end()) return;
  std::vector<Evidence*> waits;
  std::set<std::string> origins;
  for (auto& [id, evidence] : facts.evidence) {
    if (!evidence.is_wait || !evidence.origin.is_weak) continue;
    waits.push_back(&evidence);
    origins.insert(evidence.origin.id);
  }
  if (waits.empty()) {
    facts.problems.erase(machine);
    return;
  }
  if (origins.size() < 2) {
    for (Evidence* evidence : waits) evidence->doubt = "the machine is short of processor time as well";
    return;
  }
  machine->severity = Severity::kError;
  machine->role = Role::kShared;
  machine->about = "the machine";
  facts.evidence[machine->id].lasts =
      std::ranges::any_of(waits, [](const Evidence* one) { return one->lasts == true; });
}

}  // namespace skerry::platform::dashboard
