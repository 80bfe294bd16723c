// SPDX-License-Identifier: Apache-2.0
#include "platform/release/outcomes.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <set>
#include <tuple>

#include "platform/collector/internal/metrics_text.h"
#include "skerry/base/internal/number.h"
#include "skerry/queue/internal/layout.h"
#include "skerry/telemetry/internal/request_kinds.h"

namespace skerry::platform::release {
namespace {

constexpr std::size_t kMaxSamples = 1'000'000;
constexpr double kMaxSampleValue = 1e15;
constexpr double kUnbounded = std::numeric_limits<double>::infinity();

enum class Ending : std::uint8_t { kFine, kError, kRefusal };

/// What a sample is about. The name is empty if it is of no use here.
struct Subject {
  std::string operation = {};
  bool is_request = false;
  bool is_count = false;
  Ending ending = Ending::kFine;
  std::string topic = {};
  std::string group = {};
};

Ending ending_of_status(std::string_view status) {
  if (skerry::internal::is_server_fault_status(status) || status == "timeout" || status == "no_response")
    return Ending::kError;
  // A caller that leaves has been refused nothing.
  return status.starts_with('4') && status != "499" ? Ending::kRefusal : Ending::kFine;
}

Ending ending_of_code(std::string_view code) {
  if (skerry::internal::is_server_fault_code(code)) return Ending::kError;
  return code == "OK" || code == "Canceled" ? Ending::kFine : Ending::kRefusal;
}

std::string method_of(const collector::TextSample& sample) {
  return fmt::format("/{}/{}", sample.label("grpc_service"), sample.label("grpc_method"));
}

Subject subject_of(const collector::TextSample& sample, const std::set<std::string, std::less<>>& methods,
                   bool is_sidecar, std::string_view service) {
  const std::string_view metric = sample.metric();
  const bool is_count = metric.ends_with("_count") || metric.ends_with("_total");
  const auto work = [is_count](std::string name, bool has_failed, std::string topic = {}, std::string group = {}) {
    return Subject{std::move(name),  false,           is_count, has_failed ? Ending::kError : Ending::kFine,
                   std::move(topic), std::move(group)};
  };
  if (!is_count && !metric.ends_with("_bucket")) return {};
  if (metric.starts_with("messaging_process_duration_seconds_")) {
    const std::string topic(sample.label("messaging_destination_name"));
    const std::string group(sample.label("messaging_consumer_group_name"));
    return work("events of " + topic + (group == service ? "" : " for " + group), !sample.label("error_type").empty(),
                topic, group);
  }
  if (metric == "skerry_queue_attempts_total" || metric == "skerry_queue_attempt_duration_seconds_bucket") {
    const std::string queue(sample.label("queue"));
    return work("tasks of " + queue, sample.label("outcome") != "succeeded", queue,
                skerry::queue::internal::worker_group(queue));
  }
  if (const std::string_view outcome = sample.label("outcome");
      metric == "skerry_job_runs_total" && (outcome == "succeeded" || outcome == "failed"))
    return work(fmt::format("runs of {}", sample.label("name")), outcome == "failed");
  if (is_sidecar) {
    if (!metric.starts_with("skerry_sidecar_request_duration_seconds_") || sample.label("direction") != "in") return {};
    return {"requests", true, is_count, ending_of_status(sample.label("status"))};
  }
  if (metric == "grpc_server_handled_total" || metric == "grpc_server_handling_seconds_bucket") {
    if (skerry::internal::is_probe_path(method_of(sample))) return {};
    return {method_of(sample), true, is_count, ending_of_code(sample.label("grpc_code"))};
  }
  const std::string_view route = sample.label("http_route");
  // A call by one of the browser protocols is counted as gRPC.
  if (!metric.starts_with("http_server_request_duration_seconds_") || skerry::internal::is_probe_path(route) ||
      methods.contains(route))
    return {};
  return {route.empty() ? kUnrouted : fmt::format("{} {}", sample.label("http_request_method"), route), true, is_count,
          ending_of_status(sample.label("http_response_status_code"))};
}

// A bound that one histogram lacks counts what the next lower one does.
double count_up_to(const std::map<double, double>& at_most, double bound) {
  const auto above = at_most.upper_bound(bound);
  return above == at_most.begin() ? 0 : std::prev(above)->second;
}

void add_sample(Operations& operations, const Subject& subject, const collector::TextSample& sample) {
  if (subject.operation.empty() || !(sample.value >= 0 && sample.value < kMaxSampleValue)) return;
  Outcomes& outcomes = operations[subject.operation];
  outcomes.is_request = subject.is_request;
  outcomes.topic = subject.topic;
  outcomes.group = subject.group;
  if (subject.is_count) {
    outcomes.count += sample.value;
    if (subject.ending == Ending::kError) outcomes.errors += sample.value;
    if (subject.ending == Ending::kRefusal) outcomes.refusals += sample.value;
  } else {
    const double bound = parse_number<double>(sample.label("le")).value_or(kUnbounded);
    if (!std::isnan(bound)) outcomes.at_most[bound] += sample.value;
  }
}

}  // namespace

void Outcomes::add(const Outcomes& other, double factor) {
  is_request = is_request || other.is_request;
  is_second_view = is_second_view || other.is_second_view;
  is_paused = is_paused || other.is_paused;
  if (topic.empty()) std::tie(topic, group) = std::tie(other.topic, other.group);
  count += factor * other.count;
  errors += factor * other.errors;
  refusals += factor * other.refusals;
  std::map<double, double> sum = at_most;
  sum.insert(other.at_most.begin(), other.at_most.end());
  for (auto& [bound, value] : sum) value = count_up_to(at_most, bound) + factor * count_up_to(other.at_most, bound);
  at_most = std::move(sum);
}

double Outcomes::quantile(double share) const {
  const double rank = share * timed();
  double lower = 0;
  double below = 0;
  for (const auto& [bound, value] : at_most) {
    if (rank <= 0 || bound == kUnbounded) break;
    if (value >= rank) return lower + (bound - lower) * (rank - below) / (value - below);
    lower = bound;
    below = value;
  }
  return lower;
}

Result<Operations> read_operations(std::string_view metrics, std::string_view service) {
  const Result<std::vector<collector::TextSample>> parsed = collector::parse_metrics_text(metrics, kMaxSamples);
  if (!parsed) return fail(parsed.error());
  std::set<std::string, std::less<>> methods;
  std::set<std::string, std::less<>> paused;
  bool is_sidecar = false;
  for (const collector::TextSample& sample : *parsed) {
    const std::string_view metric = sample.metric();
    if (metric == "grpc_server_handled_total") methods.insert(method_of(sample));
    if (metric == "skerry_events_paused" && sample.value > 0) paused.emplace(sample.label("group"));
    is_sidecar = is_sidecar || metric.starts_with("skerry_sidecar_request_duration_seconds_");
  }
  Operations operations;
  for (const collector::TextSample& sample : *parsed)
    add_sample(operations, subject_of(sample, methods, is_sidecar, service), sample);
  for (auto& [name, outcomes] : operations) outcomes.is_paused = paused.contains(outcomes.group);
  return operations;
}

Result<std::map<std::string, Operations>> read_attempts(std::string_view metrics, bool is_second_view) {
  const Result<std::vector<collector::TextSample>> parsed = collector::parse_metrics_text(metrics, kMaxSamples);
  if (!parsed) return fail(parsed.error());
  std::map<std::string, Operations> instances;
  for (const collector::TextSample& sample : *parsed) {
    const bool is_count = sample.metric() == "gateway_attempts_total";
    const bool is_broken = sample.metric() == "gateway_broken_bodies_total";
    if (!is_count && !is_broken && sample.metric() != "gateway_attempt_seconds_bucket") continue;
    const Subject subject{fmt::format("gateway route {}", sample.label("route")), !is_second_view, is_count,
                          ending_of_status(sample.label("status"))};
    Operations& operations = instances[std::string(sample.label("target_instance"))];
    if (is_broken) {
      operations[subject.operation].errors += sample.value;
    } else {
      add_sample(operations, subject, sample);
    }
    operations[subject.operation].is_second_view = is_second_view;
  }
  return instances;
}

void add_operations(Operations& sum, const Operations& other, double factor) {
  for (const auto& [name, outcomes] : other) sum[name].add(outcomes, factor);
}

const Outcomes& outcomes_of(const Operations& operations, std::string_view name) {
  static const Outcomes kNone;
  const auto found = operations.find(name);
  return found == operations.end() ? kNone : found->second;
}

Outcomes all_requests(const Operations& operations) {
  Outcomes sum;
  for (const auto& [name, outcomes] : operations) {
    if (!outcomes.is_request) continue;
    sum.count += outcomes.count;
    sum.errors += outcomes.errors;
    sum.refusals += outcomes.refusals;
  }
  return sum;
}

Outcomes routed_requests(const Operations& operations) {
  Outcomes sum = all_requests(operations);
  const double refused = outcomes_of(operations, kUnrouted).refusals;
  sum.count -= refused;
  sum.refusals -= refused;
  return sum;
}

Figures figures_of(const Operations& operations) {
  Outcomes all;
  for (const auto& [name, outcomes] : operations) {
    if (!outcomes.is_second_view) all.add(outcomes);
  }
  constexpr double kMillisecondsPerSecond = 1000;
  return {.count = static_cast<std::uint64_t>(std::max(all.count, 0.0)),
          .errors = static_cast<std::uint64_t>(std::max(all.errors, 0.0)),
          .p50_ms = all.quantile(0.5) * kMillisecondsPerSecond,
          .p95_ms = all.quantile(0.95) * kMillisecondsPerSecond};
}

}  // namespace skerry::platform::release
