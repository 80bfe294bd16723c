// SPDX-License-Identifier: Apache-2.0
#include "platform/scaling/served_requests.h"

#include <algorithm>
#include <array>
#include <charconv>

namespace skerry::platform {
namespace {

constexpr std::string_view kHttpDurations = "http_server_request_duration_seconds_";
constexpr std::string_view kGrpcDurations = "grpc_server_handling_seconds_";
constexpr std::string_view kSidecarDurations = "skerry_sidecar_request_duration_seconds_";
constexpr std::string_view kActiveRequests = "http_server_active_requests ";
constexpr double kMaxServedValue = 1e15;

bool is_about_probes(std::string_view line) {
  static constexpr std::array<std::string_view, 5> kLabels{
      R"(http_route="/health")", R"(http_route="/ready")", R"(http_route="/metrics")",
      R"(http_route="/grpc.health.v1.Health/)", R"(grpc_service="grpc.health.v1.Health")"};
  return std::ranges::any_of(kLabels, [line](std::string_view label) { return line.contains(label); });
}

// Adds the line's value if it is the count or the sum of the histogram.
void add_served(ServedRequests& served, std::string_view histogram, std::string_view line) {
  if (!line.starts_with(histogram)) return;
  line.remove_prefix(histogram.size());
  const bool is_count = line.starts_with("count");
  if ((!is_count && !line.starts_with("sum")) || is_about_probes(line)) return;
  const std::string_view text = line.substr(line.rfind(' ') + 1);
  double value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value);
  if (value > 0 && value < kMaxServedValue) (is_count ? served.count : served.seconds) += value;
}

}  // namespace

ServedRequests read_served_requests(std::string_view metrics) {
  ServedRequests served;
  ServedRequests relayed;
  bool is_any_in_flight = false;
  while (!metrics.empty()) {
    const std::string_view line = metrics.substr(0, metrics.find('\n'));
    metrics.remove_prefix(std::min(line.size() + 1, metrics.size()));
    if (line.starts_with(kActiveRequests)) is_any_in_flight = line.substr(kActiveRequests.size()) != "0";
    add_served(served, kHttpDurations, line);
    add_served(served, kGrpcDurations, line);
    if (line.contains(R"(direction="in")")) add_served(relayed, kSidecarDurations, line);
  }
  // A sidecar's own metric covers both protocols.
  if (relayed.count > 0) served = relayed;
  served.is_any_in_flight = is_any_in_flight;
  return served;
}

}  // namespace skerry::platform
