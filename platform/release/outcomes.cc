// SPDX-License-Identifier: Apache-2.0
#include "platform/release/outcomes.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <set>

#include "platform/collector/internal/metrics_text.h"
#include "skerry/base/internal/number.h"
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
};

Ending ending_of_status(std::string_view status) {
  if (skerry::internal::is_server_fault_status(status)) return Ending::kError;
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
                   bool is_sidecar) {
  const std::string_view metric = sample.metric();
  const bool is_count = metric.ends_with("_count") || metric.ends_with("_total");
  const auto work = [is_count](std::string_view kind, std::string_view name, bool has_failed) {
    return Subject{fmt::format("{} {}", kind, name), false, is_count, has_failed ? Ending::kError : Ending::kFine};
  };
  if (!is_count && !metric.ends_with("_bucket")) return {};
  if (metric.starts_with("messaging_process_duration_seconds_"))
    return work("events of", sample.label("messaging_destination_name"), !sample.label("error_type").empty());
  if (metric == "skerry_queue_attempts_total" || metric == "skerry_queue_attempt_duration_seconds_bucket")
    return work("tasks of", sample.label("queue"), sample.label("outcome") != "succeeded");
  if (const std::string_view outcome = sample.label("outcome");
      metric == "skerry_job_runs_total" && (outcome == "succeeded" || outcome == "failed"))
    return work("runs of", sample.label("name"), outcome == "failed");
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
  return {route.empty() ? "requests without a route" : fmt::format("{} {}", sample.label("http_request_method"), route),
          true, is_count, ending_of_status(sample.label("http_response_status_code"))};
}

// A bound that one histogram lacks counts what the next lower one does.
double count_up_to(const std::map<double, double>& at_most, double bound) {
  const auto above = at_most.upper_bound(bound);
  return above == at_most.begin() ? 0 : std::prev(above)->second;
}

}  // namespace

void Outcomes::add(const Outcomes& other, double factor) {
  is_request = is_request || other.is_request;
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

Result<Operations> read_operations(std::string_view metrics) {
  const Result<std::vector<collector::TextSample>> parsed = collector::parse_metrics_text(metrics, kMaxSamples);
  if (!parsed) return fail(parsed.error());
  std::set<std::string, std::less<>> methods;
  bool is_sidecar = false;
  for (const collector::TextSample& sample : *parsed) {
    const std::string_view metric = sample.metric();
    if (metric == "grpc_server_handled_total") methods.insert(method_of(sample));
    is_sidecar = is_sidecar || metric.starts_with("skerry_sidecar_request_duration_seconds_");
  }
  Operations operations;
  for (const collector::TextSample& sample : *parsed) {
    const Subject subject = subject_of(sample, methods, is_sidecar);
    if (subject.operation.empty() || !(sample.value >= 0 && sample.value < kMaxSampleValue)) continue;
    Outcomes& outcomes = operations[subject.operation];
    outcomes.is_request = subject.is_request;
    if (subject.is_count) {
      outcomes.count += sample.value;
      if (subject.ending == Ending::kError) outcomes.errors += sample.value;
      if (subject.ending == Ending::kRefusal) outcomes.refusals += sample.value;
    } else {
      const double bound = parse_number<double>(sample.label("le")).value_or(kUnbounded);
      if (!std::isnan(bound)) outcomes.at_most[bound] += sample.value;
    }
  }
  return operations;
}

void add_operations(Operations& sum, const Operations& other, double factor) {
  for (const auto& [name, outcomes] : other) sum[name].add(outcomes, factor);
}

Outcomes all_requests(const Operations& operations) {
  Outcomes sum;
  for (const auto& [name, outcomes] : operations) {
    if (outcomes.is_request) sum.add(outcomes);
  }
  return sum;
}

Figures figures_of(const Operations& operations) {
  Outcomes all;
  for (const auto& [name, outcomes] : operations) all.add(outcomes);
  constexpr double kMillisecondsPerSecond = 1000;
  return {.count = static_cast<std::uint64_t>(std::max(all.count, 0.0)),
          .errors = static_cast<std::uint64_t>(std::max(all.errors, 0.0)),
          .p50_ms = all.quantile(0.5) * kMillisecondsPerSecond,
          .p95_ms = all.quantile(0.95) * kMillisecondsPerSecond};
}

}  // namespace skerry::platform::release
