// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/analysis/parameters.h"

#include <fmt/format.h>

#include <charconv>

#include "platform/collector/metrics/promql/literals.h"

namespace skerry::platform::collector {

std::string Parameters::required(std::string_view name) {
  std::string value = text(name);
  if (value.empty()) reject(name, "a value");
  return value;
}

std::optional<std::int64_t> Parameters::number(std::string_view name, std::int64_t min, std::int64_t max) {
  const std::string value = text(name);
  if (value.empty()) return std::nullopt;
  std::int64_t parsed = 0;
  const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), parsed);
  if (error == std::errc() && end == value.data() + value.size() && parsed >= min && parsed <= max) return parsed;
  reject(name, fmt::format("an integer from {} to {}", min, max));
  return std::nullopt;
}

std::optional<Timestamp> Parameters::time(std::string_view name) {
  const std::string value = text(name);
  if (value.empty()) return std::nullopt;
  const std::optional<Timestamp> parsed = promql::parse_time(value);
  if (parsed && *parsed >= 0 && *parsed <= kMaxAnalysisTime) return parsed;
  reject(name, "Unix seconds or an RFC 3339 time");
  return std::nullopt;
}

std::optional<std::chrono::milliseconds> Parameters::duration(std::string_view name) {
  const std::string value = text(name);
  if (value.empty()) return std::nullopt;
  const Result<std::chrono::milliseconds> parsed = promql::parse_duration(value);
  if (parsed && parsed->count() > 0 && *parsed <= std::chrono::years(1)) return *parsed;
  reject(name, "a duration such as 90s or 5m, up to 1y");
  return std::nullopt;
}

void Parameters::reject(std::string_view name, std::string_view expected) {
  if (status_)
    status_ = fail(Error::invalid_argument("parameter '{}': expected {}, got '{}'", name, expected, text(name)));
}

std::string promql_string(std::string_view text) {
  std::string quoted = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\' || c == '\n') quoted += '\\';
    quoted += c == '\n' ? 'n' : c;
  }
  return quoted + '"';
}

}  // namespace skerry::platform::collector
