// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alert_settings.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "platform/collector/alerts/notify/alert_matchers.h"
#include "platform/collector/alerts/receivers/mail_message.h"
#include "platform/collector/alerts/receivers/message_templates.h"
#include "platform/settings/failed_checks.h"
#include "platform/settings/fields.h"
#include "platform/settings/service_name.h"
#include "skerry/http/headers.h"
#include "skerry/http/proxy.h"
#include "skerry/http/uri.h"
#include "skerry/net/address.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::platform::collector {
namespace {

using namespace std::chrono_literals;

constexpr std::chrono::milliseconds kMinAlertInterval = 10ms;
constexpr std::chrono::days kMaxAlertInterval{366};

Result<> check_alert_interval(std::string_view field, std::chrono::milliseconds value,
                              std::chrono::milliseconds min = kMinAlertInterval) {
  if (value >= min && value <= kMaxAlertInterval) return {};
  return fail(invalid_field(field, fmt::format("expected {}ms to 1y", min.count())));
}

// The parser's message could quote the URL, which may hold a token.
Result<> check_receiver_url(std::string_view field, const std::string& url) {
  if (url.empty()) return fail(invalid_field(field, "this field is required"));
  if (http::Uri::parse(url)) return {};
  return fail(invalid_field(field, "expected an http:// or https:// URL; a user and password go into http_config"));
}

Result<> check_alert_matchers(std::string_view field, const std::vector<std::string>& matchers) {
  const auto parsed = alerts::parse_alert_matchers(matchers);
  if (!parsed) return fail(invalid_field(field, parsed.error().message()));
  return {};
}

void add_message_key(Fields& fields, std::string_view key, std::string& text, std::string_view description) {
  fields.add(key, text, description);
  if (const Result<> valid = alerts::check_message_template(text); !valid) fields.refuse(key, valid.error().message());
}

void check_route_names(const AlertRoute& route, const std::string& path, const std::set<std::string>& names,
                       const std::set<std::string>& times, FailedChecks& failed) {
  if (!route.receiver.empty() && !names.contains(route.receiver)) {
    failed.refuse(path + ".receiver", fmt::format("no receiver is named \"{}\"", route.receiver));
  }
  for (const auto& [key, used] : {std::pair(".mute_time_intervals", &route.mute_time_intervals),
                                  std::pair(".active_time_intervals", &route.active_time_intervals)}) {
    for (const std::string& name : *used) {
      if (path == "route") {
        failed.refuse(path + key,
                      "the top route cannot have times, because others do not inherit them; put them under `routes`");
      } else if (!times.contains(name)) {
        failed.refuse(path + key, fmt::format("no time interval is named \"{}\"", name));
      }
    }
  }
  for (std::size_t i = 0; i < route.routes.size(); ++i) {
    check_route_names(route.routes[i], fmt::format("{}.routes[{}]", path, i), names, times, failed);
  }
}

}  // namespace

void Slo::declare(Fields& fields) {
  fields.add(
      "availability", availability,
      "The percentage of requests that must succeed. Failures are HTTP 5xx, missing responses, and the gRPC codes "
      "UNKNOWN, DEADLINE_EXCEEDED, UNIMPLEMENTED, INTERNAL, UNAVAILABLE and DATA_LOSS. Health checks do not count.");
  fields.add("latency", latency,
             "The time within which `latency_target` percent of the requests must end. From 1ms to 10s. Counts are "
             "exact for 1, 2.5 or 5 times a power of ten, and otherwise interpolated. A stream of server-sent events "
             "counts as one slow request.");
  fields.add("latency_target", latency_target, "The percentage of requests that must meet `latency`.");
  constexpr std::string_view kPercent = "expected a percentage of at least 50 and below 100, such as 99.9";
  const auto is_percent = [](double value) { return value >= 50 && value < 100; };
  if (availability && !is_percent(*availability)) fields.refuse("availability", kPercent);
  if (!is_percent(latency_target)) fields.refuse("latency_target", kPercent);
  const double longest = telemetry::default_buckets().back();
  if (latency && (*latency < 1ms || std::chrono::duration<double>(*latency).count() > longest)) {
    fields.refuse("latency", fmt::format("expected 1ms to {}s, the range of the histograms", longest));
  }
}

std::vector<MonitoredService> read_monitored_services(const SettingValue& services) {
  std::vector<MonitoredService> all;
  if (!services.is_list()) return all;
  for (const SettingValue& entry : services.elements()) {
    const SettingValue name = entry["name"];
    MonitoredService service{.name = entry.is_sound() ? name.required_text() : name.text(),
                             .release_of = entry["release_of"].text()};
    // The name becomes part of queries and templates.
    if (service.name.find_first_not_of(kServiceNameCharacters) != std::string::npos) {
      name.refuse(kExpectedServiceName);
    }
    read_setting(entry["slo"], service.slo);
    const auto stable = std::ranges::find(all, service.release_of, &MonitoredService::name);
    if (stable != all.end() && !entry["slo"].is_written()) service.slo = stable->slo;
    all.push_back(std::move(service));
  }
  return all;
}

void BurnRateWindow::declare(Fields& fields) {
  fields.required("long", long_, "The window that shows that much of the error budget is spent.");
  fields.required("short", short_, "The window that shows that it is still being spent.");
  fields.required("factor", factor,
                  "How many times too fast both windows must spend the budget. The resulting share of bad requests is "
                  "never above 90%.");
  fields.add("for", for_, "How long they must do so before the alert fires.");
  fields.add("severity", severity, "The alert's label `severity`.");
  if (short_ > long_) fields.refuse("short", "expected at most the length of the long window");
  if (!(factor > 0)) fields.refuse("factor", "expected a positive number");
  if (severity.contains("{{")) fields.refuse("severity", "expected a word such as critical");
  fields.check(check_alert_interval("long", long_));
  fields.check(check_alert_interval("short", short_));
  fields.check(check_alert_interval("for", for_, 0ms));
}

std::vector<BurnRateWindow> default_burn_rate_windows() {
  return {{1h, 5min, 14.4, 2min, "critical"},
          {6h, 30min, 6, 15min, "critical"},
          {24h, 2h, 3, 1h, "warning"},
          {72h, 6h, 1, 3h, "warning"}};
}

void GeneratedRuleSettings::declare(Fields& fields) {
  fields.add("enabled", enabled,
             "Whether rules are generated for the services. To edit them, save the output of `skerry rules print` as a "
             "rule file and set this to false.");
  fields.add("down_for", down_for,
             "How long a service must be without a reachable instance. The platform's alerts wait as long.");
  fields.add("absent_for", absent_for, "How long a service with objectives must be without request metrics.");
  fields.add("rate_window", rate_window, "The range of `rate()`, which must hold at least two scrapes.");
  fields.add("min_requests", min_requests, "The requests that the long window must hold before an alert fires.");
  fields.add("min_bad_requests", min_bad_requests, "The failed or slow requests that it must hold.");
  fields.add(
      "windows", windows,
      "The burn rates that fire alerts. The default suits a budget of 30 days. It has the factor 14.4 over 1h and 5m, "
      "and 6 over 6h and 30m, both critical; and 3 over 1d and 2h, and 1 over 3d and 6h, both warnings.");
  fields.add("platform", platform,
             "Also alerts on the platform's troubles, such as dropped data, stuck outboxes and consumers, and expiring "
             "certificates. `skerry rules print` lists them.");
  fields.add("max_outbox_age", max_outbox_age, "How long an event may wait in an outbox, or for its consumer.");
  std::set<std::chrono::milliseconds> lengths;
  for (const BurnRateWindow& window : windows) {
    if (!lengths.insert(window.long_).second) fields.refuse("windows", "two have the same `long`");
  }
  fields.check(check_alert_interval("down_for", down_for, 0ms));
  fields.check(check_alert_interval("absent_for", absent_for, 0ms));
  fields.check(check_alert_interval("rate_window", rate_window));
}

void ProblemSettings::declare(Fields& fields) {
  fields.add("enabled", enabled,
             "Whether the receivers get the problems that last. It needs a receiver or an Alertmanager. If no "
             "dashboard looks for problems for five minutes, the collector raises `ProblemsUnwatched`.");
  fields.add("for", for_,
             "How long a problem must last before it is sent. An incident ends after twice this time without problems, "
             "and others can join it for six times this time.");
  fields.add("notice_for", notice_for, "The same for a warning that nobody feels yet, such as outdated secrets.");
  fields.add("interval", interval, "How often the dashboard looks for problems.");
  fields.add("dashboard_url", dashboard_url,
             "The dashboard as the readers of notifications reach it. Defaults to its listen address.");
  fields.add("ignore", ignore,
             "The beginnings of the IDs of problems that are never sent, such as `slow/chat/GET /poll`.");
  for (const std::string& start : ignore) {
    if (!start.contains('/'))
      fields.refuse("ignore", "expected the beginning of an ID that `skerry ctl status --json` shows");
  }
  fields.check(check_alert_interval("for", for_));
  fields.check(check_alert_interval("notice_for", notice_for));
  fields.check(check_alert_interval("interval", interval));
  if (interval > for_) fields.refuse("interval", "expected at most `for`");
  if (!dashboard_url.empty()) fields.check(check_receiver_url("dashboard_url", dashboard_url));
}

void AlertRoute::declare(Fields& fields) {
  fields.name("alert_route");
  fields.add("receiver", receiver, "The name of the receiver that gets the alerts.");
  fields.add("matchers", matchers, "The conditions on an alert's labels, such as `severity=critical`.");
  fields.add("group_by", group_by,
             "The labels that the alerts of one notification share; `...` stands for all. Defaults to `[alertname, "
             "service]`.");
  fields.add("group_wait", group_wait,
             "How long a new group waits for further alerts. Defaults to 30s. Incidents do not wait.");
  fields.add("group_interval", group_interval,
             "The time between notifications about a group that changes. Defaults to 5m.");
  fields.add("repeat_interval", repeat_interval,
             "The time between notifications about a group that stays the same. Defaults to 4h.");
  fields.add("continue", continue_, "Whether a matching alert also tries the following routes.");
  fields.add("mute_time_intervals", mute_time_intervals,
             "The `time_intervals` during which the route sends nothing. It still takes its alerts from the routes "
             "that follow. The top route cannot have times.");
  fields.add("active_time_intervals", active_time_intervals, "The `time_intervals` outside which it sends nothing.");
  const SettingValue inner =
      fields.custom("routes", "Routes for some of these alerts. They inherit what they do not set, except for times.");
  if (inner.is_set() && !inner.is_list()) read_setting(inner, routes);
  for (const SettingValue& entry : inner.is_list() ? inner.elements() : std::vector<SettingValue>()) {
    if (entry.is_set()) {
      read_setting(entry, routes.emplace_back());
    } else {
      // As a route, it would take every alert from those that follow.
      entry.warn("the entry is empty, so it is ignored; remove it");
    }
  }
  if (SettingShape* shape = fields.described()) {
    shape->kind = SettingShape::Kind::kList;
    shape->parts.push_back({.name = "alert_route"});
    shape->is_switch = true;
  }
  fields.check(check_alert_matchers("matchers", matchers));
  fields.check(check_alert_interval("group_wait", group_wait.value_or(0ms), 0ms));
  fields.check(check_alert_interval("group_interval", group_interval.value_or(1s)));
  fields.check(check_alert_interval("repeat_interval", repeat_interval.value_or(1s)));
}

void InhibitRule::declare(Fields& fields) {
  fields.required("source_matchers", source_matchers, "The alerts that mute others while they fire.");
  fields.required("target_matchers", target_matchers, "The alerts that are muted.");
  fields.add("equal", equal, "The labels that must be the same in both.");
  fields.check(check_alert_matchers("source_matchers", source_matchers));
  fields.check(check_alert_matchers("target_matchers", target_matchers));
}

void ReceiverHttp::declare(Fields& fields) {
  fields.name("http_config");
  fields.add("basic_auth", basic_auth, "A user and a password.");
  fields.add("authorization", authorization, "Instead of `basic_auth`: the header `Authorization`.");
  fields.add("tls_config", tls_config, "The certificates for the connection.");
  fields.add("proxy_url", proxy_url, "An HTTP proxy.");
}

Result<> ReceiverHttp::validate() const {
  FailedChecks failed;
  failed.check(check_credentials(basic_auth, authorization));
  if (!proxy_url.value.empty() && !http::Proxy::parse(proxy_url.value)) {
    failed.refuse("proxy_url", "expected a URL such as http://proxy:3128");
  }
  return failed.result();
}

void WebhookSettings::declare(Fields& fields) {
  fields.required("url", url, "The endpoint that gets the notifications.");
  fields.add("max_alerts", max_alerts, "The most alerts in one notification; 0 sends all.");
  fields.add("send_resolved", send_resolved, "Whether resolved alerts are sent too.");
  fields.add("http_config", http_config, "Credentials, certificates and a proxy for the requests.");
}

Result<> WebhookSettings::validate() const { return check_receiver_url("url", url.value); }

void SlackSettings::declare(Fields& fields) {
  fields.required(
      "api_url", api_url,
      "The URL of an incoming webhook, or that of `chat.postMessage` with the bot's token in `http_config`.");
  fields.add("channel", channel, "A channel other than the webhook's own.");
  add_message_key(fields, "title", message.title, "A template for the title.");
  add_message_key(fields, "text", message.text, "A template for the text.");
  fields.add("send_resolved", send_resolved, "Whether resolved alerts are sent too.");
  fields.add("http_config", http_config, "Credentials, certificates and a proxy for the requests.");
}

Result<> SlackSettings::validate() const { return check_receiver_url("api_url", api_url.value); }

void ChatBotSettings::declare(Fields& fields) {
  fields.name("chat_bot");
  fields.required("url", url, "The URL of the bot's webhook.");
  fields.add("secret", secret, "The key for signatures. WeCom has none.");
  fields.add("mention", mention, "Who is mentioned: `all`, or user IDs (for DingTalk, mobile numbers).");
  add_message_key(fields, "title", message.title, "A template for the title.");
  add_message_key(fields, "text", message.text, "A template for the text.");
  fields.add("send_resolved", send_resolved, "Whether resolved alerts are sent too.");
  fields.add("http_config", http_config, "Credentials, certificates and a proxy for the requests.");
}

Result<> ChatBotSettings::validate() const { return check_receiver_url("url", url.value); }

void AlertmanagerSettings::declare(Fields& fields) {
  fields.required("url", url, "The URL of the Alertmanager.");
  fields.add("http_config", http_config, "Credentials, certificates and a proxy for the requests.");
}

Result<> AlertmanagerSettings::validate() const { return check_receiver_url("url", url.value); }

void PagerDutySettings::declare(Fields& fields) {
  fields.required("url", url, "The URL of the Events API, usually `https://events.pagerduty.com/v2/enqueue`.");
  fields.required("routing_key", routing_key, "The key of the integration.");
  add_message_key(fields, "description", message.title, "A template for the incident's summary.");
  add_message_key(fields, "text", message.text, "A template for its details.");
  fields.add("send_resolved", send_resolved, "Whether resolved alerts are sent too.");
  fields.add("http_config", http_config, "Credentials, certificates and a proxy for the requests.");
}

Result<> PagerDutySettings::validate() const {
  FailedChecks failed;
  if (routing_key.value.empty()) failed.refuse("routing_key", "this field is required");
  failed.check(check_receiver_url("url", url.value));
  return failed.result();
}

void EmailSettings::declare(Fields& fields) {
  fields.required("to", to, "The addresses of the recipients.");
  fields.required("from", from, "The sender's address.");
  fields.required("smarthost", smarthost, "The SMTP server, as `host:port`.");
  static constexpr KeyAdvice kAdvice[] = {{" headers ", "only the subject can be set, with `subject`"}};
  fields.advise(kAdvice);
  add_message_key(fields, "subject", message.title, "A template for the subject.");
  add_message_key(fields, "text", message.text, "A template for the plain text.");
  add_message_key(fields, "html", message.html, "A template for an HTML version beside it.");
  fields.add("hello", hello, "The host name that the collector gives to that server.");
  fields.add("auth_username", auth_username, "The user to log in as, with PLAIN or LOGIN. There is no OAuth.");
  fields.add("auth_password", auth_password, "That user's password.");
  fields.add("require_tls", require_tls, "Whether to use STARTTLS.");
  fields.add("force_implicit_tls", force_implicit_tls,
             "Whether the connection begins with TLS. By default, it does on port 465.");
  fields.add("tls_config", tls_config, "The certificates for the connection.");
  fields.add("send_resolved", send_resolved, "Whether resolved alerts are sent too.");
}

Result<> EmailSettings::validate() const {
  FailedChecks failed;
  constexpr std::string_view kAddress = "expected an address such as ops@example.org or Ops <ops@example.org>";
  if (!alerts::mail_addresses(to)) failed.refuse("to", kAddress);
  const auto senders = alerts::mail_addresses({from});
  if (!senders || senders->size() != 1) failed.refuse("from", kAddress);
  const Result<net::HostPort> server = net::HostPort::parse(smarthost);
  if (!server) failed.refuse("smarthost", "expected host:port");
  if (hello.empty() || hello.find_first_of(" \r\n") != std::string::npos) {
    failed.refuse("hello", "expected a host name");
  }
  if (!server) return failed.result();
  const Result<net::Address> address = net::Address::from_ip(server->host, server->port);
  const bool local = server->host == "localhost" || server->is_unix() || (address && address->is_loopback());
  if (!auth_username.empty() && !require_tls && !force_implicit_tls.value_or(server->port == 465) && !local) {
    failed.refuse("require_tls", "must be true, or else the password would cross the network in the clear");
  }
  return failed.result();
}

void AlertReceiver::declare(Fields& fields) {
  fields.required("name", name, "The name that routes use. A receiver without destinations discards its alerts.");
  fields.add("webhook_configs", webhook_configs, "Endpoints that take Alertmanager's webhook format.");
  fields.add("email_configs", email_configs, "Recipients of mail.");
  fields.add("slack_configs", slack_configs, "Channels in Slack.");
  fields.add("pagerduty_configs", pagerduty_configs,
             "Services in PagerDuty. Each group of alerts becomes one incident.");
  fields.add("dingtalk_configs", dingtalk_configs, "Group bots of DingTalk. Each gets at most 20 messages a minute.");
  fields.add("feishu_configs", feishu_configs, "Group bots of Feishu or Lark.");
  fields.add("wecom_configs", wecom_configs,
             "Group bots of WeCom. Each gets at most 20 messages a minute, of 4096 bytes, or 2048 with `mention`.");
  if (name.empty()) fields.refuse("name", "this field is required");
  if (std::ranges::any_of(wecom_configs, [](const ChatBotSettings& bot) { return !bot.secret.value.empty(); })) {
    fields.refuse("wecom_configs", "WeCom's bots have no secret; the key is part of the url");
  }
}

void AlertSettings::declare(Fields& fields) {
  fields.add("rule_files", rule_files,
             "Prometheus rule files, as paths or shell patterns. Each may have 1MiB. Changes apply within seconds, and "
             "a file that becomes invalid keeps its last valid rules.");
  fields.add("log_rule_files", log_rule_files,
             "Rule files whose expressions are LogQL, as for Loki's ruler. Each evaluation reads its whole range, so "
             "name a service or a level. For late lines, set the group's `query_offset`.");
  fields.add("evaluation_interval", evaluation_interval, "How often rules are evaluated.");
  fields.add("external_labels", external_labels, "Labels that are added to every alert.");
  fields.add("external_url", external_url, "The query port as the readers of notifications reach it.");
  fields.add("trace_url", trace_url, "A link to a trace is this text followed by the trace ID.");
  fields.add("generated_rules", generated_rules, "The rules that are generated for the services.");
  fields.add("problems", problems, "Whether and when the problems of the dashboard's first page are sent.");
  fields.add("route", route, "Which receiver gets which alerts, and how they are grouped.");
  fields.add("inhibit_rules", inhibit_rules, "Mute some alerts while others fire.");
  fields.add("receivers", receivers, "Where notifications go. Without any, alerts are logged.");
  fields.add("templates", templates,
             "Files that define templates for messages, as paths or shell patterns. They are read at the start. A "
             "definition `KIND.default.KEY`, such as `slack.default.text`, applies to all receivers of that kind.");
  fields.add("time_intervals", time_intervals, "Named times at which routes are muted or active.");
  fields.add("alertmanagers", alertmanagers,
             "External Alertmanagers, which get the alerts too. They apply their own routes and silences. Only a "
             "generated alert that an incident explains is held back.");
  fields.add("max_alerts", max_alerts,
             "The most firing and recently resolved alerts. Names with fewer than 100 alerts share a reserve of 2000. "
             "Further alerts are dropped.");
  fields.add("max_concurrent_groups", max_concurrent_groups,
             "The groups of the rule files that are evaluated at once.");
}

Result<> AlertSettings::validate() const {
  FailedChecks failed;
  std::set<std::string> names;
  for (const AlertReceiver& receiver : receivers) {
    if (!names.insert(receiver.name).second) {
      failed.refuse("receivers", fmt::format("two are named \"{}\"", receiver.name));
    }
  }
  if (max_alerts == 0) failed.refuse("max_alerts", "expected at least 1");
  if (max_concurrent_groups == 0) failed.refuse("max_concurrent_groups", "expected at least 1");
  if (!route.matchers.empty()) {
    failed.refuse("route.matchers", "the top route takes every alert; put matchers under `routes`");
  }
  if (route.receiver.empty() && receivers.size() > 1) {
    failed.refuse("route.receiver", "name the default receiver, since there are several");
  }
  for (const BurnRateWindow& window : generated_rules.windows) {
    if (window.short_ >= evaluation_interval || !generated_rules.enabled) continue;
    failed.refuse("evaluation_interval", "expected at most the shortest of generated_rules.windows");
  }
  failed.check(check_alert_interval("evaluation_interval", evaluation_interval));
  if (!external_url.empty()) failed.check(check_receiver_url("external_url", external_url));
  std::set<std::string> times;
  for (const NamedTimeIntervals& one : time_intervals) {
    if (!times.insert(one.name).second) failed.refuse("time_intervals", fmt::format("two are named \"{}\"", one.name));
  }
  check_route_names(route, "route", names, times, failed);
  return failed.result();
}

}  // namespace skerry::platform::collector
