// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/alerting.h"

#include <algorithm>
#include <utility>

#include "platform/collector/alerts/receivers/destinations.h"
#include "skerry/async/blocking.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/async/scope.h"
#include "skerry/disk/posix_disk.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform::collector::alerts {
namespace {

StateFile alerting_file(const std::string& directory, std::string_view name) {
  return {std::make_shared<disk::PosixDisk>(), directory, name};
}

}  // namespace

Task<std::unique_ptr<Alerting>> Alerting::open(AlertingOptions options) {
  co_await options.settings.validate();
  std::vector<Destination> destinations = co_await blocking([&] { return make_destinations(options.settings); });
  std::unique_ptr<SilenceStore> silences =
      co_await blocking([&] { return SilenceStore::open(alerting_file(options.directory, "silences.json")); });
  auto alerting = std::make_unique<Alerting>(std::move(options), std::move(destinations), std::move(silences));
  co_await blocking([&] { return alerting->open_forwarders(); });
  co_await alerting->rules_.load();
  const ReportDelay delay_of = [&](std::string_view name) { return alerting->rules_.report_delay(name); };
  const Result<> restored = co_await blocking([&] { return alerting->notifier_.restore(delay_of); }).result();
  if (!restored) {
    log::warning("cannot read the record of notifications, so some may be repeated",
                 {{"error", restored.error().message()}});
  }
  co_return std::move(alerting);
}

Alerting::Alerting(AlertingOptions options, std::vector<Destination> destinations,
                   std::unique_ptr<SilenceStore> silences)
    : options_(std::move(options)),
      silences_(std::move(silences)),
      watcher_api_(options_.settings, [this] { return notifier_.failure(); }),
      contexts_([this](ContextQuery query) { return find_context(std::move(query)); }),
      notifier_({options_.settings, std::move(destinations), alerting_file(options_.directory, "notifications.json"),
                 silences_.get(), &contexts_, options_.calls, [this] { return watcher_api_.dashboard_url(); },
                 options_.is_sender}),
      rules_(
          options_.settings, *options_.storage, [this](std::vector<Alert> alerts) { notifier_.put(std::move(alerts)); },
          options_.logs),
      rules_api_(rules_, contexts_),
      alertmanager_api_(options_.settings, notifier_, *silences_, contexts_) {}

Result<> Alerting::open_forwarders() {
  for (const AlertmanagerSettings& target : options_.settings.alertmanagers) {
    std::string name = fmt::format("alertmanagers[{}]", forwarders_.size());
    FollowingPoster<AlertmanagerSettings> followed(
        target, [](const AlertmanagerSettings& now) { return JsonPoster::make(now.url.value, now.http_config, {}); });
    if (!followed.poster()) return fail(Error(followed.poster().error()).annotate(name));
    forwarders_.emplace_back(std::move(name), std::move(followed), notifier_, contexts_);
  }
  return {};
}

void Alerting::add_routes(http::Routes& routes) const {
  rules_api_.add_routes(routes);
  alertmanager_api_.add_routes(routes);
  watcher_api_.add_routes(routes);
}

void Alerting::set_address(const std::string& url) {
  const std::string& chosen = options_.settings.external_url.empty() ? url : options_.settings.external_url;
  external_url_.set(chosen.substr(0, chosen.find_last_not_of('/') + 1));
  has_address_.set();
}

Task<> Alerting::run() {
  co_await has_address_.wait();
  const std::string url = *external_url_.get();
  const auto interval =
      std::min<std::chrono::milliseconds>(options_.settings.evaluation_interval, std::chrono::seconds(1));
  co_await with_scope([&](Scope& scope) -> Task<> {
    for (AlertmanagerForwarder& forwarder : forwarders_) {
      scope.go([&forwarder, interval] { return forwarder.run(interval); });
    }
    scope.go([&] { return rules_.run(url); });
    scope.go([this] { return follow_services(); });
    if (watcher_api_.is_enabled()) scope.go([this] { return miss_watcher(); });
    scope.go([&] { return silences_->keep_saved(); });
    co_await notifier_.run(url);
  });
}

Task<> Alerting::miss_watcher() {
  for (;;) {
    co_await skerry::internal::pause_between_rounds(options_.settings.problems.interval);
    if (std::optional<Alert> absent = watcher_api_.absence()) notifier_.put({*std::move(absent)});
  }
}

Task<> Alerting::follow_services() {
  for (;;) {
    const LiveServices::Snapshot services = co_await services_.changed();
    const Result<> generated = co_await rules_.generate_for(*services).result();
    if (generated || generated.error().code() == Code::kCancelled) continue;
    log::error("the rules of the previous services stay in use", {{"error", generated.error().message()}});
  }
}

Task<AlertContext> Alerting::find_context(ContextQuery query) const {
  if (!options_.context) co_return AlertContext();
  AlertContext context = co_await options_.context(std::move(query));
  const std::string& configured = options_.settings.trace_url;
  const std::string dashboard = watcher_api_.dashboard_url();
  const std::string prefix = !configured.empty()  ? configured
                             : !dashboard.empty() ? dashboard + "/#/trace/"
                                                  : *external_url_.get() + "/api/traces/";
  for (ContextTrace& trace : context.traces) trace.url = prefix + trace.trace_id;
  co_return context;
}

}  // namespace skerry::platform::collector::alerts
