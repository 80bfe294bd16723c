// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/lifecycle/request_counts.h"

#include <algorithm>
#include <numeric>
#include <set>

namespace skerry::internal {
namespace {

std::string_view label_of(const telemetry::MetricSnapshot& metric, const telemetry::MetricSnapshot::Sample& sample,
                          std::string_view name) {
  const auto index = static_cast<std::size_t>(std::ranges::find(metric.label_names, name) - metric.label_names.begin());
  return index < sample.label_values.size() ? std::string_view(sample.label_values[index]) : "";
}

}  // namespace

config::RequestCounts count_requests(const std::vector<telemetry::MetricSnapshot>& metrics) {
  config::RequestCounts counts;
  const auto add = [&counts](std::uint64_t count, bool is_error) {
    counts.requests += count;
    if (is_error) counts.errors += count;
  };
  std::set<std::string, std::less<>> methods;
  const auto calls = std::ranges::find(metrics, "grpc_server_handled_total", &telemetry::MetricSnapshot::name);
  for (std::size_t i = 0; calls != metrics.end() && i < calls->samples.size(); ++i) {
    const auto label = [&](std::string_view name) { return label_of(*calls, calls->samples[i], name); };
    const std::string& path = *methods.insert(fmt::format("/{}/{}", label("grpc_service"), label("grpc_method"))).first;
    if (is_probe_path(path)) continue;
    add(static_cast<std::uint64_t>(calls->samples[i].value), is_server_fault_code(label("grpc_code")));
  }
  const auto requests =
      std::ranges::find(metrics, "http_server_request_duration_seconds", &telemetry::MetricSnapshot::name);
  if (requests == metrics.end()) return counts;
  for (const telemetry::MetricSnapshot::Sample& sample : requests->samples) {
    const std::string_view route = label_of(*requests, sample, "http_route");
    const std::string_view status = label_of(*requests, sample, "http_response_status_code");
    const bool is_error = is_server_fault_status(status);
    // A request without a route matched none, or was refused by a limit before it could.
    if (is_probe_path(route) || methods.contains(route) || (route.empty() && !is_error)) continue;
    add(std::accumulate(sample.bucket_counts.begin(), sample.bucket_counts.end(), std::uint64_t{0}), is_error);
  }
  return counts;
}

}  // namespace skerry::internal
