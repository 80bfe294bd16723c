// SPDX-License-Identifier: Apache-2.0
//
// The settings under `telemetry.alerts`, and the `slo` of a service. Routes, inhibition rules and receivers have the
// names that Alertmanager uses. docs/operate/observability/alerts.md is the reference.
#pragma once

#include <boost/describe/class.hpp>
#include <boost/json/fwd.hpp>

#include <array>
#include <chrono>
#include <cstddef>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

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

  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(Slo, (), (availability, latency, latency_target))

/// A service of the project file.
struct MonitoredService {
  std::string name;
  Slo slo = {};
  /// For a release, the service under whose name it reports traces and logs.
  std::string release_of = {};

  static constexpr std::array<std::string_view, 1> kRequiredFields{"name"};
  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(MonitoredService, (), (name, slo, release_of))

/// Reads the names and objectives in the `services` section, in which every scalar is a string. A release without
/// objectives gets those of its service. INVALID_ARGUMENT names the field.
Result<std::vector<MonitoredService>> read_monitored_services(const boost::json::value& services,
                                                              const std::filesystem::path& folder);

/// An alert fires once both windows have used the error budget `factor` times too fast for the time `for`.
struct BurnRateWindow {
  std::chrono::milliseconds long_{0};
  std::chrono::milliseconds short_{0};
  double factor = 1;
  std::chrono::milliseconds for_{0};
  std::string severity = "critical";

  static constexpr std::array<std::string_view, 3> kRequiredFields{"long", "short", "factor"};
  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(BurnRateWindow, (), (long_, short_, factor, for_, severity))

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
  bool platform = false;
  /// How long an event may wait in an outbox.
  std::chrono::milliseconds max_outbox_age = std::chrono::minutes(5);

  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(GeneratedRuleSettings, (),
                      (enabled, down_for, absent_for, rate_window, min_requests, min_bad_requests, windows, platform,
                       max_outbox_age))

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

  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(AlertRoute, (),
                      (receiver, matchers, group_by, group_wait, group_interval, repeat_interval, continue_, routes))

struct InhibitRule {
  std::vector<std::string> source_matchers;
  std::vector<std::string> target_matchers;
  std::vector<std::string> equal = {};

  static constexpr std::array<std::string_view, 2> kRequiredFields{"source_matchers", "target_matchers"};
  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(InhibitRule, (), (source_matchers, target_matchers, equal))

struct ReceiverTls {
  FilePath ca_file = {};
  FilePath cert_file = {};
  FilePath key_file = {};
  std::string server_name = {};
};
BOOST_DESCRIBE_STRUCT(ReceiverTls, (), (ca_file, cert_file, key_file, server_name))

struct ReceiverBasicAuth {
  std::string username = {};
  Secret password = {};
};
BOOST_DESCRIBE_STRUCT(ReceiverBasicAuth, (), (username, password))

struct ReceiverAuthorization {
  std::string type = "Bearer";
  Secret credentials = {};
};
BOOST_DESCRIBE_STRUCT(ReceiverAuthorization, (), (type, credentials))

struct ReceiverHttp {
  ReceiverBasicAuth basic_auth = {};
  ReceiverAuthorization authorization = {};
  ReceiverTls tls_config = {};
  Secret proxy_url = {};

  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(ReceiverHttp, (), (basic_auth, authorization, tls_config, proxy_url))

struct WebhookSettings {
  Secret url;
  /// Zero means all.
  std::size_t max_alerts = 0;
  bool send_resolved = true;
  ReceiverHttp http_config = {};

  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(WebhookSettings, (), (url, max_alerts, send_resolved, http_config))

struct SlackSettings {
  Secret api_url;
  std::string channel = {};
  bool send_resolved = true;
  ReceiverHttp http_config = {};

  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(SlackSettings, (), (api_url, channel, send_resolved, http_config))

struct PagerDutySettings {
  Secret url;
  Secret routing_key;
  bool send_resolved = true;
  ReceiverHttp http_config = {};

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
  ReceiverTls tls_config = {};
  bool send_resolved = true;

  static constexpr std::array<std::string_view, 3> kRequiredFields{"to", "from", "smarthost"};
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

  static constexpr std::array<std::string_view, 1> kRequiredFields{"name"};
  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(AlertReceiver, (),
                      (name, webhook_configs, email_configs, slack_configs, pagerduty_configs, dingtalk_configs,
                       feishu_configs, wecom_configs))

/// An external Alertmanager, which gets every alert.
struct AlertmanagerSettings {
  Secret url;
  ReceiverHttp http_config = {};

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
  /// From the `services` section.
  std::vector<MonitoredService> services = {};

  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(AlertSettings, (),
                      (rule_files, evaluation_interval, external_labels, external_url, trace_url, generated_rules,
                       route, inhibit_rules, receivers, alertmanagers, max_alerts, max_concurrent_groups))

}  // namespace skerry::platform::collector
