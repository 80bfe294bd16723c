// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs/log_line.h"

#include <array>
#include <utility>

#include "skerry/base/clock.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::collector {
namespace {

constexpr std::array<std::string_view, 7> kSeverityNames{"unknown", "trace", "debug", "info",
                                                         "warning", "error", "fatal"};
constexpr std::array<std::pair<std::string_view, Severity>, 14> kSeverityAliases{{
    {"finest", Severity::kTrace},
    {"finer", Severity::kTrace},
    {"verbose", Severity::kTrace},
    {"fine", Severity::kDebug},
    {"information", Severity::kInfo},
    {"notice", Severity::kInfo},
    {"warn", Severity::kWarning},
    {"err", Severity::kError},
    {"severe", Severity::kError},
    {"crit", Severity::kFatal},
    {"critical", Severity::kFatal},
    {"emerg", Severity::kFatal},
    {"emergency", Severity::kFatal},
    {"panic", Severity::kFatal},
}};
constexpr std::size_t kLineOverheadBytes = 48;
constexpr std::size_t kFieldOverheadBytes = 8;

}  // namespace

std::string_view severity_name(Severity severity) { return kSeverityNames[static_cast<std::size_t>(severity)]; }

std::optional<Severity> parse_severity(std::string_view name) {
  for (std::size_t i = 0; i < kSeverityNames.size(); ++i) {
    if (equals_ignoring_case(name, kSeverityNames[i])) return static_cast<Severity>(i);
  }
  for (const auto& [alias, severity] : kSeverityAliases) {
    if (equals_ignoring_case(name, alias)) return severity;
  }
  return std::nullopt;
}

const LogField* LogLine::find(std::string_view key) const {
  for (const std::vector<LogField>* list : {&fields, &source->attributes}) {
    for (const LogField& field : *list) {
      if (field.key == key) return &field;
    }
  }
  return nullptr;
}

std::size_t LogLine::bytes() const { return kLineOverheadBytes + message.size() + bytes_of(fields); }

std::int64_t log_clock_now() { return std::chrono::nanoseconds(system_now().time_since_epoch()).count(); }

std::size_t bytes_of(const std::vector<LogField>& fields) {
  std::size_t bytes = 0;
  for (const LogField& field : fields) bytes += kFieldOverheadBytes + field.key.size() + field.value.size();
  return bytes;
}

}  // namespace skerry::platform::collector
