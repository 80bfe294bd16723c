// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alert_settings.h"

#include <boost/json/value.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "platform/collector/alerts/notify/alert_matchers.h"
#include "platform/collector/alerts/receivers/mail_message.h"
#include "platform/settings/setting_node.h"
#include "skerry/base/json.h"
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

Result<> check_route_receivers(const AlertRoute& route, const std::string& path, const std::set<std::string>& names) {
  if (!route.receiver.empty() && !names.contains(route.receiver)) {
    return fail(invalid_field(path + ".receiver", fmt::format("no receiver is named \"{}\"", route.receiver)));
  }
  for (std::size_t i = 0; i < route.routes.size(); ++i) {
    Result<> valid = check_route_receivers(route.routes[i], fmt::format("{}.routes[{}]", path, i), names);
    if (!valid) return valid;
  }
  return {};
}

/// Returns the first failure.
Result<> all_valid(std::initializer_list<Result<>> checks) {
  for (const Result<>& check : checks) {
    if (!check) return check;
  }
  return {};
}

}  // namespace

Result<> Slo::validate() const {
  constexpr std::string_view kPercent = "expected a percentage of at least 50 and below 100, such as 99.9";
  const auto is_percent = [](double value) { return value >= 50 && value < 100; };
  if (availability && !is_percent(*availability)) return fail(invalid_field("availability", kPercent));
  if (!is_percent(latency_target)) return fail(invalid_field("latency_target", kPercent));
  const double longest = telemetry::default_buckets().back();
  if (latency && (*latency < 1ms || std::chrono::duration<double>(*latency).count() > longest)) {
    return fail(invalid_field("latency", fmt::format("expected 1ms to {}s, the range of the histograms", longest)));
  }
  return {};
}

Result<> MonitoredService::validate() const {
  // The name becomes part of queries and templates.
  if (!name.empty() && name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") == std::string::npos) return {};
  return fail(invalid_field("name", "expected 1 to 63 of the characters a-z, 0-9, - and _"));
}

Result<std::vector<MonitoredService>> read_monitored_services(const boost::json::value& services,
                                                              const std::filesystem::path& folder) {
  std::vector<MonitoredService> all;
  if (!services.is_array()) return all;
  for (const boost::json::value& entry : services.get_array()) {
    // The other keys may refer to secrets that the collector does not have.
    boost::json::value own = entry;
    if (entry.is_object()) {
      own.emplace_object();
      for (const std::string_view key : skerry::internal::json_keys<MonitoredService>()) {
        if (const auto* value = entry.get_object().if_contains(key)) own.get_object()[key] = *value;
      }
    }
    auto service = read_described<MonitoredService>(own, fmt::format("services[{}]", all.size()), folder);
    if (!service) return fail(std::move(service));
    const auto stable = std::ranges::find(all, service->release_of, &MonitoredService::name);
    if (stable != all.end() && !own.get_object().contains("slo")) service->slo = stable->slo;
    all.push_back(*std::move(service));
  }
  return all;
}

Result<> BurnRateWindow::validate() const {
  if (short_ > long_) return fail(invalid_field("short", "expected at most the length of the long window"));
  if (!(factor > 0)) return fail(invalid_field("factor", "expected a positive number"));
  if (severity.contains("{{")) return fail(invalid_field("severity", "expected a word such as critical"));
  return all_valid({check_alert_interval("long", long_), check_alert_interval("short", short_),
                    check_alert_interval("for", for_, 0ms)});
}

std::vector<BurnRateWindow> default_burn_rate_windows() {
  return {{1h, 5min, 14.4, 2min, "critical"},
          {6h, 30min, 6, 15min, "critical"},
          {24h, 2h, 3, 1h, "warning"},
          {72h, 6h, 1, 3h, "warning"}};
}

Result<> GeneratedRuleSettings::validate() const {
  std::set<std::chrono::milliseconds> lengths;
  for (const BurnRateWindow& window : windows) {
    if (!lengths.insert(window.long_).second) return fail(invalid_field("windows", "two have the same `long`"));
  }
  return all_valid({check_alert_interval("down_for", down_for, 0ms),
                    check_alert_interval("absent_for", absent_for, 0ms),
                    check_alert_interval("rate_window", rate_window)});
}

Result<> AlertRoute::validate() const {
  return all_valid({check_alert_matchers("matchers", matchers),
                    check_alert_interval("group_wait", group_wait.value_or(0ms), 0ms),
                    check_alert_interval("group_interval", group_interval.value_or(1s)),
                    check_alert_interval("repeat_interval", repeat_interval.value_or(1s))});
}

Result<> InhibitRule::validate() const {
  return all_valid({check_alert_matchers("source_matchers", source_matchers),
                    check_alert_matchers("target_matchers", target_matchers)});
}

Result<> ReceiverHttp::validate() const {
  if (!basic_auth.username.empty() && !authorization.credentials.value.empty()) {
    return fail(invalid_field("authorization", "cannot be combined with basic_auth"));
  }
  if (!http::is_valid_field_value(authorization.type + authorization.credentials.value)) {
    return fail(invalid_field("authorization", "a header cannot hold line breaks or control characters"));
  }
  if (!proxy_url.value.empty() && !http::Proxy::parse(proxy_url.value)) {
    return fail(invalid_field("proxy_url", "expected a URL such as http://proxy:3128"));
  }
  return {};
}

Result<> WebhookSettings::validate() const { return check_receiver_url("url", url.value); }
Result<> SlackSettings::validate() const { return check_receiver_url("api_url", api_url.value); }
Result<> ChatBotSettings::validate() const { return check_receiver_url("url", url.value); }
Result<> AlertmanagerSettings::validate() const { return check_receiver_url("url", url.value); }

Result<> PagerDutySettings::validate() const {
  if (routing_key.value.empty()) return fail(invalid_field("routing_key", "this field is required"));
  return check_receiver_url("url", url.value);
}

Result<> EmailSettings::validate() const {
  constexpr std::string_view kAddress = "expected an address such as ops@example.org or Ops <ops@example.org>";
  if (!alerts::mail_addresses(to)) return fail(invalid_field("to", kAddress));
  const auto senders = alerts::mail_addresses({from});
  if (!senders || senders->size() != 1) return fail(invalid_field("from", kAddress));
  const Result<net::HostPort> server = net::HostPort::parse(smarthost);
  if (!server) return fail(invalid_field("smarthost", "expected host:port"));
  if (hello.empty() || hello.find_first_of(" \r\n") != std::string::npos) {
    return fail(invalid_field("hello", "expected a host name"));
  }
  const Result<net::Address> address = net::Address::from_ip(server->host, server->port);
  const bool local = server->host == "localhost" || server->is_unix() || (address && address->is_loopback());
  if (!auth_username.empty() && !require_tls && !force_implicit_tls.value_or(server->port == 465) && !local) {
    return fail(
        invalid_field("require_tls", "must be true, or else the password would cross the network in the clear"));
  }
  return {};
}

Result<> AlertReceiver::validate() const {
  if (name.empty()) return fail(invalid_field("name", "this field is required"));
  if (std::ranges::any_of(wecom_configs, [](const ChatBotSettings& bot) { return !bot.secret.value.empty(); })) {
    return fail(invalid_field("wecom_configs", "WeCom's bots have no secret; the key is part of the url"));
  }
  return {};
}

Result<> AlertSettings::validate() const {
  std::set<std::string> names;
  for (const AlertReceiver& receiver : receivers) {
    if (!names.insert(receiver.name).second) {
      return fail(invalid_field("receivers", fmt::format("two are named \"{}\"", receiver.name)));
    }
  }
  if (max_alerts == 0) return fail(invalid_field("max_alerts", "expected at least 1"));
  if (max_concurrent_groups == 0) return fail(invalid_field("max_concurrent_groups", "expected at least 1"));
  if (!route.matchers.empty()) {
    return fail(invalid_field("route.matchers", "the top route takes every alert; put matchers under `routes`"));
  }
  if (route.receiver.empty() && receivers.size() > 1) {
    return fail(invalid_field("route.receiver", "name the default receiver, since there are several"));
  }
  for (const BurnRateWindow& window : generated_rules.windows) {
    if (window.short_ >= evaluation_interval || !generated_rules.enabled) continue;
    return fail(invalid_field("evaluation_interval", "expected at most the shortest of generated_rules.windows"));
  }
  return all_valid({check_alert_interval("evaluation_interval", evaluation_interval),
                    external_url.empty() ? Result<>() : check_receiver_url("external_url", external_url),
                    check_route_receivers(route, "route", names)});
}

}  // namespace skerry::platform::collector
