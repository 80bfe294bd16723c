// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/alert.h"

#include <fmt/format.h>

#include <chrono>

#include "skerry/base/clock.h"
#include "skerry/base/internal/rfc3339.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/utf8.h"

namespace skerry::platform::collector::alerts {

std::string fingerprint_of(const Labels& labels) {
  // FNV-1a, with a separator that UTF-8 never contains.
  std::uint64_t hash = 14695981039346656037U;
  for (const Label& label : labels) {
    for (const char byte : label.name + '\xff' + label.value + '\xff') {
      hash = (hash ^ static_cast<unsigned char>(byte)) * 1099511628211U;
    }
  }
  return fmt::format("{:016x}", hash);
}

std::string_view service_named_by(const Labels& labels) {
  for (const std::string_view name : {"service", "service_name", "job"}) {
    if (const std::string_view value = labels.get(name); !value.empty()) return value;
  }
  return {};
}

Timestamp current_timestamp() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(system_now().time_since_epoch()).count();
}

std::tm utc_calendar(std::time_t seconds) {
  std::tm calendar{};
  ::gmtime_r(&seconds, &calendar);
  return calendar;
}

std::string rfc3339(Timestamp time) {
  if (time <= 0) return "0001-01-01T00:00:00Z";
  return format_rfc3339<std::chrono::milliseconds>(time);
}

void write_labels(JsonWriter& json, std::string_view key, const Labels& labels) {
  json.key(key).begin_object();
  for (const Label& label : labels) json.key(label.name).value(label.value);
  json.end_object();
}

std::string shortened(std::string_view text, std::size_t max_bytes) {
  constexpr std::string_view kEllipsis = "...";
  std::string valid;
  append_valid_utf8(valid, text);
  if (valid.size() <= max_bytes) return valid;
  return std::string(utf8_prefix(valid, max_bytes - kEllipsis.size())).append(kEllipsis);
}

}  // namespace skerry::platform::collector::alerts
