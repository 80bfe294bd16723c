// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/scaling/served_requests.h"

#include <algorithm>
#include <array>
#include <charconv>

namespace skerry::cmd {
namespace {

constexpr std::string_view kRequestDurations = "http_server_request_duration_seconds_";
constexpr double kMaxServedValue = 1e15;

bool is_about_probes(std::string_view line) {
  static constexpr std::array<std::string_view, 4> kLabels{R"(http_route="/health")", R"(http_route="/ready")",
                                                           R"(http_route="/metrics")",
                                                           R"(http_route="/grpc.health.v1.Health/)"};
  return std::ranges::any_of(kLabels, [line](std::string_view label) { return line.contains(label); });
}

}  // namespace

ServedRequests read_served_requests(std::string_view metrics) {
  ServedRequests served;
  while (!metrics.empty()) {
    std::string_view line = metrics.substr(0, metrics.find('\n'));
    metrics.remove_prefix(std::min(line.size() + 1, metrics.size()));
    if (!line.starts_with(kRequestDurations)) continue;
    line.remove_prefix(kRequestDurations.size());
    const bool is_count = line.starts_with("count");
    if ((!is_count && !line.starts_with("sum")) || is_about_probes(line)) continue;
    const std::string_view text = line.substr(line.rfind(' ') + 1);
    double value = 0;
    std::from_chars(text.data(), text.data() + text.size(), value);
    if (value > 0 && value < kMaxServedValue) (is_count ? served.count : served.seconds) += value;
  }
  return served;
}

}  // namespace skerry::cmd
