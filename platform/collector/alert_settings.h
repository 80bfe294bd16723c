// SPDX-License-Identifier: Apache-2.0
//
// The settings under `telemetry.alerts`, and the `slo` of a service. Routes, inhibition rules and receivers have the
// names that Alertmanager uses. docs/operate/alerts.md is the reference.
#pragma once

#include <boost/describe/class.hpp>

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "platform/collector/client_settings.h"
#include "platform/collector/time_interval_settings.h"
#include "platform/settings/setting_types.h"
#include "skerry/base/result.h"

namespace skerry::platform::collector {

/// Service level objectives, in percent.
struct Slo {
  /// The share of requests that must succeed.
  std::optional<double> availability = {};
  /// `latency_target` percent of the requests must take at most this long.
  std::optional<std::chrono::milliseconds> latency = {};
  double latency_target = 99;

  void declare(Fields& fields);
};

/// A service of the project file.
struct MonitoredService {
  std::string name;
  Slo slo = {};
  /// For a release, the service under whose name it reports traces and logs.
  std::string release_of = {};
};

/// Reads the names and objectives in the `services` section, and no other key, since those may refer to secrets that
/// the collector does not have. A release without objectives gets those of its service.
std::vector<MonitoredService> read_monitored_services(const SettingValue& services);

/// An alert fires once both windows have used the error budget `factor` times too fast for the time `for`.
struct BurnRateWindow {
  std::chrono::milliseconds long_{0};
  std::chrono::milliseconds short_{0};
  double factor = 1;
  std::chrono::milliseconds for_{0};
  std::string severity = "critical";

  void declare(Fields& fields);
};

/// The windows for a budget of 30 days: 2%, 5%, 10% and 10% of it are spent when they fire.
std::vector<BurnRateWindow> default_burn_rate_windows();

/// How rules are generated for the services of the project file.
struct GeneratedRuleSettings {
  bool enabled = true;
  /// How long a service must be without a reachable instance.
  std::chrono::milliseconds down_for = std::chrono::minutes(1);
  /// How long a service with objectives must be without request metrics.
  std::chrono::milliseconds absent_for = std::chrono::minutes(30);
  /// The range of rate(), which must hold at least two scrapes.
  std::chrono::milliseconds rate_window = std::chrono::minutes(2);
  /// What the long window must hold before an alert fires.
  std::size_t min_requests = 20;
  std::size_t min_bad_requests = 5;
  std::vector<BurnRateWindow> windows = default_burn_rate_windows();
  /// Whether there are alerts for the platform's own troubles, such as dropped samples and expiring certificates.
  bool platform = true;
  /// How long an event may wait in an outbox.
  std::chrono::milliseconds max_outbox_age = std::chrono::minutes(5);

  void declare(Fields& fields);
};

/// Whether and when the problems of the dashboard's first page are sent.
struct ProblemSettings {
  bool enabled = true;
  std::chrono::milliseconds for_ = std::chrono::seconds(30);
  /// For a problem that nobody feels yet.
  std::chrono::milliseconds notice_for = std::chrono::minutes(10);
  std::chrono::milliseconds interval = std::chrono::seconds(10);
  /// Default: the dashboard's listen address.
  std::string dashboard_url = {};
  /// How the IDs of the problems begin that are only shown.
  std::vector<std::string> ignore = {};

  void declare(Fields& fields);
};

/// Unset fields are inherited from the parent route.
struct AlertRoute {
  std::string receiver = {};
  /// Such as severity="critical".
  std::vector<std::string> matchers = {};
  /// "..." stands for all labels.
  std::optional<std::vector<std::string>> group_by = {};
  std::optional<std::chrono::milliseconds> group_wait = {};
  std::optional<std::chrono::milliseconds> group_interval = {};
  std::optional<std::chrono::milliseconds> repeat_interval = {};
  bool continue_ = false;
  std::vector<AlertRoute> routes = {};
  /// Names of `time_intervals`. These two are not inherited.
  std::vector<std::string> mute_time_intervals = {};
  std::vector<std::string> active_time_intervals = {};

  void declare(Fields& fields);
};

struct InhibitRule {
  std::vector<std::string> source_matchers;
  std::vector<std::string> target_matchers;
  std::vector<std::string> equal = {};

  void declare(Fields& fields);
};

// The structs that lead to secrets are also described, so that reread_secrets() finds them.
struct ReceiverHttp {
  ClientBasicAuth basic_auth = {};
  ClientAuthorization authorization = {};
  ClientTls tls_config = {};
  Secret proxy_url = {};

  void declare(Fields& fields);
  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(ReceiverHttp, (), (basic_auth, authorization, tls_config, proxy_url))

/// The templates of a destination's messages. One that is empty leaves the usual text.
struct MessageSettings {
  std::string title = {};
  std::string text = {};
  /// For mail.
  std::string html = {};
};

struct WebhookSettings {
  Secret url;
  /// Zero means all.
  std::size_t max_alerts = 0;
  bool send_resolved = true;
  ReceiverHttp http_config = {};

  void declare(Fields& fields);
  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(WebhookSettings, (), (url, max_alerts, send_resolved, http_config))

struct SlackSettings {
  Secret api_url;
  std::string channel = {};
  bool send_resolved = true;
  ReceiverHttp http_config = {};
  MessageSettings message = {};

  void declare(Fields& fields);
  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(SlackSettings, (), (api_url, channel, send_resolved, http_config))

struct PagerDutySettings {
  Secret url;
  Secret routing_key;
  bool send_resolved = true;
  ReceiverHttp http_config = {};
  MessageSettings message = {};

  void declare(Fields& fields);
  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(PagerDutySettings, (), (url, routing_key, send_resolved, http_config))

/// A group bot of DingTalk, Feishu or WeCom.
struct ChatBotSettings {
  Secret url;
  /// The key for signatures. WeCom has none.
  Secret secret = {};
  /// Who is mentioned while alerts fire: "all", or user IDs (for DingTalk, mobile numbers).
  std::vector<std::string> mention = {};
  bool send_resolved = true;
  ReceiverHttp http_config = {};
  MessageSettings message = {};

  void declare(Fields& fields);
  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(ChatBotSettings, (), (url, secret, mention, send_resolved, http_config))

struct EmailSettings {
  /// Each entry is an address, or several with commas between them.
  std::vector<std::string> to;
  std::string from;
  /// "host:port".
  std::string smarthost;
  std::string hello = "localhost";
  std::string auth_username = {};
  Secret auth_password = {};
  /// Whether to use STARTTLS.
  bool require_tls = true;
  /// Whether the connection begins with TLS. If unset, it does on port 465.
  std::optional<bool> force_implicit_tls = {};
  ClientTls tls_config = {};
  bool send_resolved = true;
  MessageSettings message = {};

  void declare(Fields& fields);
  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(EmailSettings, (),
                      (to, from, smarthost, hello, auth_username, auth_password, require_tls, force_implicit_tls,
                       tls_config, send_resolved))

/// A receiver without any destination discards its alerts.
struct AlertReceiver {
  std::string name;
  std::vector<WebhookSettings> webhook_configs = {};
  std::vector<EmailSettings> email_configs = {};
  std::vector<SlackSettings> slack_configs = {};
  std::vector<PagerDutySettings> pagerduty_configs = {};
  std::vector<ChatBotSettings> dingtalk_configs = {};
  std::vector<ChatBotSettings> feishu_configs = {};
  std::vector<ChatBotSettings> wecom_configs = {};

  void declare(Fields& fields);
};

/// An external Alertmanager, which gets every alert.
struct AlertmanagerSettings {
  Secret url;
  ReceiverHttp http_config = {};

  void declare(Fields& fields);
  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(AlertmanagerSettings, (), (url, http_config))

inline constexpr std::size_t kDefaultMaxAlerts = 20'000;

struct AlertSettings {
  /// Paths or shell patterns.
  std::vector<FilePath> rule_files = {};
  std::chrono::milliseconds evaluation_interval = std::chrono::seconds(15);
  std::map<std::string, std::string> external_labels = {};
  /// The query port as the readers of notifications reach it. Default: its listen address.
  std::string external_url = {};
  /// A link to a trace is this text followed by the trace ID. Default: the query API.
  std::string trace_url = {};
  GeneratedRuleSettings generated_rules = {};
  AlertRoute route = {};
  std::vector<InhibitRule> inhibit_rules = {};
  std::vector<AlertReceiver> receivers = {};
  std::vector<AlertmanagerSettings> alertmanagers = {};
  /// Firing and recently resolved alerts. Beyond this, only the names with few alerts get more.
  std::size_t max_alerts = kDefaultMaxAlerts;
  /// The groups of the rule files that are evaluated at once. The generated ones have as many turns again.
  std::size_t max_concurrent_groups = 4;
  /// Like `rule_files`, but their expressions are LogQL.
  std::vector<FilePath> log_rule_files = {};
  /// Paths or shell patterns of the files that define templates for messages.
  std::vector<FilePath> templates = {};
  std::vector<NamedTimeIntervals> time_intervals = {};
  ProblemSettings problems = {};
  /// From the `services` section.
  std::vector<MonitoredService> services = {};

  void declare(Fields& fields);
  Result<> validate() const;
};

}  // namespace skerry::platform::collector
