// SPDX-License-Identifier: Apache-2.0
//
// Alerting connects the parts: rules produce alerts, the notifier and the forwarders deliver them, and two APIs show
// them.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "platform/collector/alerts/api/alertmanager_api.h"
#include "platform/collector/alerts/api/rules_api.h"
#include "platform/collector/alerts/api/watcher_api.h"
#include "platform/collector/alerts/receivers/alertmanager_forwarder.h"
#include "skerry/async/live.h"

namespace skerry::platform::collector::alerts {

using LiveServices = Live<std::vector<MonitoredService>>;

struct AlertingOptions {
  AlertSettings settings;
  /// Each change takes the place of the services in `settings`.
  LiveServices services;
  /// Holds the silences and the record of notifications.
  std::string directory;
  /// Must outlive the Alerting.
  SeriesStorage* storage = nullptr;
  /// Either may be null.
  ContextSource context = nullptr;
  std::function<Task<CallGraph>()> calls = nullptr;
  /// For rules on logs. Must outlive the Alerting.
  const LogStore* logs = nullptr;
  /// See NotifierOptions.
  std::function<bool()> is_sender = nullptr;
};

/// Belongs to one worker. Its routes may be called on any.
class Alerting {
 public:
  /// Fails if a rule file or a certificate is invalid.
  static Task<std::unique_ptr<Alerting>> open(AlertingOptions options);
  Alerting(AlertingOptions options, std::vector<Destination> destinations, std::unique_ptr<SilenceStore> silences);

  /// This object must outlive the routes.
  void add_routes(http::Routes& routes) const;
  /// Sets the URL of the query port, which links use unless external_url is set. run() waits for this call.
  void set_address(const std::string& url);
  /// Runs until it is cancelled. Call save() afterwards.
  Task<> run();
  Task<> save() { return notifier_.save(); }
  Notifier& notifier() { return notifier_; }
  SilenceStore& silences() { return *silences_; }

 private:
  Task<AlertContext> find_context(ContextQuery query) const;
  Task<> miss_watcher();
  Task<> follow_services();
  Result<> open_forwarders();

  const AlertingOptions options_;
  LiveServices::Watcher services_ = options_.services.watch();
  const Live<std::string> external_url_{std::string()};
  Event has_address_;
  const std::unique_ptr<SilenceStore> silences_;
  const WatcherApi watcher_api_;
  ContextCache contexts_;
  Notifier notifier_;
  RuleManager rules_;
  std::vector<AlertmanagerForwarder> forwarders_;
  RulesApi rules_api_;
  AlertmanagerApi alertmanager_api_;
};

}  // namespace skerry::platform::collector::alerts
