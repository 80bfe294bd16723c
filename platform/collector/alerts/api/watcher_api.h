// SPDX-License-Identifier: Apache-2.0
//
// POST /api/alerts/watcher: the dashboard, which finds the problems, says that it is there and where, and learns
// whether and when to report them. If it stays away, that is an alert, because silence would pass for health.
// Thread-safe.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "platform/collector/alert_settings.h"
#include "platform/collector/alerts/alert.h"
#include "skerry/base/clock.h"
#include "skerry/http/routes.h"

namespace skerry::platform::collector::alerts {

class WatcherApi {
 public:
  /// `failure` is Notifier::failure().
  WatcherApi(const AlertSettings& settings, std::function<std::string()> failure);

  /// This object must outlive the routes.
  void add_routes(http::Routes& routes) const;
  /// Whether problems are sent: they are enabled, and somebody receives them.
  bool is_enabled() const { return is_enabled_; }
  /// Without a slash at its end. Empty if it is unknown, or if problems are not sent.
  std::string dashboard_url() const;
  /// The alert to raise if no dashboard has called for too long. It expires unless it is raised again.
  std::optional<Alert> absence() const;

 private:
  Task<http::Response> take_call(http::Request request) const;

  const ProblemSettings settings_;
  const std::map<std::string, std::string> labels_;
  const bool is_enabled_;
  const std::function<std::string()> failure_;
  mutable std::mutex mutex_;
  mutable std::string reported_url_;
  mutable std::chrono::steady_clock::time_point called_at_ = steady_now();
};

}  // namespace skerry::platform::collector::alerts
