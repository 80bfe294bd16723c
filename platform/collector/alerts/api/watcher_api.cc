// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/api/watcher_api.h"

#include <algorithm>
#include <utility>

#include "platform/watch/watch_orders.h"
#include "skerry/http/typed.h"
#include "skerry/http/uri.h"

namespace skerry::platform::collector::alerts {
namespace {

constexpr std::size_t kMaxWatcherCallBytes = 4096;
/// A dashboard may miss this many looks, as while it is replaced.
constexpr int kMaxMissedLooks = 30;

}  // namespace

WatcherApi::WatcherApi(const AlertSettings& settings, std::function<std::string()> failure)
    : settings_(settings.problems),
      labels_(settings.external_labels),
      is_enabled_(settings_.enabled && !(settings.receivers.empty() && settings.alertmanagers.empty())),
      failure_(std::move(failure)) {}

void WatcherApi::add_routes(http::Routes& routes) const {
  routes.post("/api/alerts/watcher", [this](http::Request request) { return take_call(std::move(request)); });
}

Task<http::Response> WatcherApi::take_call(http::Request request) const {
  const auto call = co_await http::read_json<WatchCall>(request, kMaxWatcherCallBytes, true);
  const http::Uri url = co_await http::Uri::parse(call.url);
  {
    const std::lock_guard lock(mutex_);
    reported_url_ = url.scheme + "://" + url.authority();
    called_at_ = steady_now();
  }
  co_return http::json(
      to_json(WatchOrders{is_enabled_, settings_.interval.count(), settings_.for_.count(), settings_.notice_for.count(),
                          dashboard_url(), labels_, settings_.ignore, failure_()}));
}

std::string WatcherApi::dashboard_url() const {
  if (!is_enabled_) return {};
  const std::lock_guard lock(mutex_);
  const std::string& url = settings_.dashboard_url.empty() ? reported_url_ : settings_.dashboard_url;
  return url.substr(0, url.find_last_not_of('/') + 1);
}

std::optional<Alert> WatcherApi::absence() const {
  const std::lock_guard lock(mutex_);
  if (!is_enabled_ || steady_now() - called_at_ < kMaxMissedLooks * settings_.interval) return std::nullopt;
  const Timestamp now = current_timestamp();
  Alert alert{.labels = {{"alertname", "ProblemsUnwatched"}, {"severity", "warning"}},
              .annotations = {{"summary", "Nobody looks for problems"},
                              {"description",
                               "The dashboard finds them, and none has called this collector. Run `skerry dashboard "
                               "--collector URL`, or set telemetry.alerts.problems.enabled to false."}},
              .starts_at = now,
              .expires_at = now + 3 * settings_.interval.count()};
  for (const auto& [name, value] : labels_) {
    if (alert.labels.get(name).empty()) alert.labels.set(name, value);
  }
  return alert;
}

}  // namespace skerry::platform::collector::alerts
