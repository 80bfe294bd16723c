// SPDX-License-Identifier: Apache-2.0
#include "platform/project/combinations/unused_keys.h"

#include "platform/settings/objection.h"

namespace skerry::platform {
namespace {

SettingValue value_at(SettingValue value, std::initializer_list<std::string_view> path) {
  for (const std::string_view key : path) value = member_of(value, key);
  return value;
}

bool is_word(const SettingValue& value, std::string_view word) { return value.is_text() && value.text() == word; }

bool names_server(const SettingValue& value) {
  return value.is_list() || (value.is_text() && !value.text().empty() && !value.text().contains("${"));
}

void check_unused_service_keys(const SettingValue& service, const SettingValue& alerts) {
  require_beside(member_of(service, "slo"), {"latency_target"}, "latency");
  if (member_of(service, "once").as_switch() == true)
    object_if_on(service, {"slo", "start_timeout"}, "with once; remove it");
  if (value_at(alerts, {"generated_rules", "enabled"}).as_switch() == false)
    object_if_on(service, {"slo"}, "without telemetry.alerts.generated_rules; enable them, or remove this key");
  const SettingValue check = member_of(service, "health_check");
  for (const char* key : {"unresponsive_timeout", "start_timeout"}) {
    if (is_word(check, "none") && !is_turned_on(service["sidecar"]) && !is_word(service[key], "0"))
      object_if_on(service, {key}, "with `health_check: none`; add a check, or remove this key");
  }
  if (is_word(member_of(check, "kind"), "tcp"))
    object_if_on(check, {"path"}, "in a tcp check; write `kind: http`, or remove this key");
}

// As in Alertmanager, a receiver with only a name drops its alerts. That makes sense only beside another.
void warn_if_nobody_receives(const SettingValue& alerts) {
  const std::vector<SettingValue> receivers = entries_of(member_of(alerts, "receivers"));
  for (const SettingValue& receiver : receivers) {
    for (const std::string kind : {"webhook", "email", "slack", "pagerduty", "dingtalk", "feishu", "wecom"}) {
      if (is_turned_on(member_of(receiver, kind + "_configs"))) return;
    }
  }
  if (receivers.empty() || is_turned_on(member_of(alerts, "alertmanagers"))) return;
  alerts["receivers"].warn("no receiver has a destination, so nobody gets an alert; add one, such as webhook_configs");
}

}  // namespace

void object_to_unused_project_keys(const SettingValue& root, bool has_other_collector) {
  // A key that depends on a variable may have its effect on another machine.
  const SettingValue written = root.with(References::kVerbatim);
  for (const char* key : {"policies", "backup"}) {
    if (const SettingValue value = member_of(written, key); value.is_written() && !value.is_set())
      object_to(value, "the key has no value; give it one or remove it");
  }
  const SettingValue platform = member_of(written, "platform");
  if (names_server(member_of(platform, "kafka")) || names_server(value_at(platform, {"kafka", "brokers"})))
    object_if_on(platform, {"broker"}, "with platform.kafka, which replaces the embedded broker; remove it");
  const SettingValue kubernetes = member_of(written, "kubernetes");
  if (member_of(kubernetes, "network_policies").as_switch() == false)
    require_beside(kubernetes, {"trusted_namespaces"}, "network_policies");
  const SettingValue alerts = value_at(written, {"telemetry", "alerts"});
  warn_if_nobody_receives(alerts);
  bool expects_alerts = is_turned_on(member_of(alerts, "receivers"));
  for (const SettingValue& service : entries_of(member_of(written, "services"))) {
    check_unused_service_keys(service, alerts);
    expects_alerts = expects_alerts || member_of(service, "slo").is_set();
  }
  // Only a warning, because that collector may be Skerry's, with this file.
  if (expects_alerts && (has_other_collector || names_server(member_of(platform, "otlp"))) &&
      !value_at(kubernetes, {"dashboard", "collector"}).is_set())
    platform["otlp"].warn(
        "no collector starts here, so slo and telemetry.alerts apply only if `skerry collector` runs with this file");
}

}  // namespace skerry::platform
