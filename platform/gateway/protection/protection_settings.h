// SPDX-License-Identifier: Apache-2.0
//
// The settings that protect upstreams. The health of instances and the retry budget belong to an upstream, whichever
// routes lead to it. Retries, timeouts and circuit breakers belong to a route.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "platform/settings/setting_types.h"
#include "skerry/net/address.h"

namespace skerry::platform::gateway {

struct HealthCheckSettings {
  std::string path = "/health";
  bool grpc = false;
  std::string grpc_service;
  std::optional<std::uint16_t> port;
  std::vector<int> statuses;
  std::chrono::milliseconds interval{5'000};
  std::chrono::milliseconds timeout{2'000};
  std::uint32_t unhealthy_threshold = 3;
  std::uint32_t healthy_threshold = 2;

  void declare(Fields& fields);
  bool operator==(const HealthCheckSettings&) const = default;
};

struct OutlierSettings {
  std::uint32_t consecutive_failures = 5;
  std::vector<int> statuses = {502, 503, 504};
  std::chrono::milliseconds base_ejection_time{10'000};
  std::chrono::milliseconds max_ejection_time{300'000};
  std::uint32_t max_ejection_percent = 50;
  std::optional<std::chrono::milliseconds> abandoned_after;

  void declare(Fields& fields);
  bool operator==(const OutlierSettings&) const = default;
};

struct RetryBudgetSettings {
  std::uint32_t percent = 20;
  std::uint32_t burst = 100;

  void declare(Fields& fields);
  bool operator==(const RetryBudgetSettings&) const = default;
};

struct UpstreamSettings {
  std::vector<net::HostPort> addresses;
  std::optional<std::chrono::milliseconds> connect_timeout;
  std::optional<std::chrono::milliseconds> idle_timeout;
  std::optional<std::uint32_t> max_connections;
  std::string host;
  std::optional<bool> preserve_host;
  std::optional<HealthCheckSettings> health_check;
  std::optional<OutlierSettings> outlier_detection = OutlierSettings();
  std::uint32_t panic_threshold = 0;
  std::uint32_t max_dns_addresses = 256;
  RetryBudgetSettings retry_budget;

  void declare(Fields& fields);
  bool operator==(const UpstreamSettings&) const = default;
};

/// The gateway-wide keys.
/// Begins the URL of a TCP route.
inline constexpr std::string_view kTcpScheme = "tcp://";

struct UpstreamKeys {
  std::map<std::string, UpstreamSettings> upstreams;

  void declare(Fields& fields);
  UpstreamSettings of(const std::string& upstream) const;
};

struct RetrySettings {
  std::optional<std::uint32_t> attempts;
  std::vector<std::string> methods = {"GET", "HEAD", "OPTIONS"};
  std::vector<int> statuses;
  std::chrono::milliseconds backoff{25};
  std::size_t max_body_bytes = 64 * 1024;

  void declare(Fields& fields);
};

struct TimeoutSettings {
  std::optional<std::chrono::milliseconds> first_byte;
  std::optional<std::chrono::milliseconds> idle;

  void declare(Fields& fields);
};

struct BreakerSettings {
  bool per_instance = true;
  std::uint32_t failure_percent = 50;
  std::uint32_t min_requests = 20;
  std::chrono::milliseconds window{10'000};
  std::chrono::milliseconds open_time{5'000};
  std::uint32_t probes = 3;
  std::vector<int> statuses = {500, 502, 503, 504};

  void declare(Fields& fields);
  bool operator==(const BreakerSettings&) const = default;
};

/// The keys of a route.
struct ProtectionKeys {
  std::optional<RetrySettings> retry = RetrySettings();
  std::optional<TimeoutSettings> timeouts;
  std::optional<BreakerSettings> circuit_breaker;

  void declare(Fields& fields);
};

}  // namespace skerry::platform::gateway
