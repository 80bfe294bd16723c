// SPDX-License-Identifier: Apache-2.0
//
// The options of `skerry sidecar` beyond those of every service. docs/build/sidecar.md is the reference.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "skerry/discovery/instance.h"
#include "skerry/events/internal/trigger.h"

namespace skerry::platform {

struct SidecarSettings {
  std::string service;
  /// The program and its arguments.
  std::vector<std::string> command;
  /// 0 picks a free port.
  std::uint16_t port = 0;
  std::uint16_t api_port = 0;
  bool http_proxy = false;
  discovery::HealthCheck health_check = {};
  std::chrono::milliseconds start_timeout{60'000};
  std::chrono::milliseconds stop_timeout{10'000};
  /// 0 turns off each of the next three.
  std::chrono::milliseconds unhealthy_timeout{60'000};
  std::chrono::milliseconds request_timeout{30'000};
  std::chrono::milliseconds call_timeout{30'000};
  std::uint32_t max_concurrent_requests = 1024;
  std::uint32_t max_concurrent_calls = 256;
  std::uint16_t call_attempts = 3;
  /// 0 turns the breakers off.
  std::uint32_t breaker_min_calls = 20;
  std::chrono::milliseconds breaker_open_time{5'000};
  std::vector<events::internal::Trigger> subscriptions = {};
  /// Under mutual TLS, the callers whose x-skerry-auth-* headers reach the program.
  std::vector<std::string> auth_headers_from = {};
  /// The start fails if the program listens on all addresses.
  bool loopback_only = false;
};

}  // namespace skerry::platform
