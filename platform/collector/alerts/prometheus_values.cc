// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/prometheus_values.h"

#include <algorithm>

#include "platform/collector/metrics/promql/literals.h"

namespace skerry::platform::collector::alerts {

double read_number(const SettingValue& field) {
  if (!field.is_set()) return 0;
  std::string value = field.text();
  // YAML's spellings, .inf and .nan.
  if (!value.empty() && std::string_view("fFnN").contains(value.back())) std::erase(value, '.');
  const std::optional<double> parsed = promql::parse_float(value);
  if (!parsed) field.refuse("expected a number");
  return parsed.value_or(0);
}

std::chrono::milliseconds read_duration(const SettingValue& field, std::chrono::milliseconds fallback) {
  return field.is_set() ? field.take(promql::parse_duration(field.text())).value_or(fallback) : fallback;
}

Timestamp read_time(const SettingValue& field, Timestamp fallback) {
  constexpr Timestamp kEndOfYear9999 = 253'402'300'799'999;
  if (!field.is_set()) return fallback;
  const std::optional<Timestamp> parsed = promql::parse_time(field.text());
  if (!parsed || *parsed > kEndOfYear9999) field.refuse("expected a time such as 2026-01-02T03:04:05Z");
  return parsed.value_or(0) > 0 ? std::min(*parsed, kEndOfYear9999) : fallback;
}

Labels read_labels(const SettingValue& field) {
  Labels all;
  for (const std::string& name : field.keys()) {
    if (name.empty()) field.refuse("a name is empty");
    all.set(name, field[name].text());
  }
  return all;
}

}  // namespace skerry::platform::collector::alerts
