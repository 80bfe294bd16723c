// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs/log_parameters.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>

#include "platform/collector/logs/log_searcher.h"
#include "platform/collector/logs/log_time.h"

namespace skerry::platform::collector {

std::optional<std::int64_t> parse_log_count(std::string_view text) {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size() || number < 0) return std::nullopt;
  return number;
}

LogParameters::LogParameters(std::string_view text) {
  Result<http::Query> query = http::Query::parse(text);
  if (query) {
    query_ = *std::move(query);
  } else {
    error_ = std::move(query).error();
  }
}

std::vector<std::string> LogParameters::all(std::string_view name) const {
  std::vector<std::string> values;
  for (const std::string_view value : query_.get_all(name)) {
    if (!value.empty()) values.emplace_back(value);
  }
  return values;
}

std::int64_t LogParameters::time(std::string_view name, std::int64_t otherwise) {
  if (text(name).empty()) return otherwise;
  const std::optional<std::int64_t> parsed = parse_log_time(text(name));
  if (!parsed) refuse(name, "a time such as 2026-01-02T15:04:05Z, or Unix seconds or nanoseconds");
  return parsed.value_or(otherwise);
}

std::int64_t LogParameters::duration(std::string_view name, std::int64_t otherwise) {
  if (text(name).empty()) return otherwise;
  const std::optional<std::int64_t> parsed = parse_log_duration(text(name));
  if (!parsed) refuse(name, "a duration such as 30s, 15m or 2d");
  return parsed.value_or(otherwise);
}

std::size_t LogParameters::limit(std::size_t otherwise) {
  if (text("limit").empty()) return otherwise;
  const auto number = static_cast<std::size_t>(parse_log_count(text("limit")).value_or(0));
  if (number >= 1 && number <= kMaxLogPageLines) return number;
  refuse("limit", fmt::format("1 to {}", kMaxLogPageLines));
  return otherwise;
}

void LogParameters::allow_only(const std::vector<std::string_view>& names) {
  for (const auto& [name, value] : query_.parameters()) {
    if (error_ || std::ranges::find(names, name) != names.end()) continue;
    error_ = Error::invalid_argument("unknown parameter '{}'; choose from: {}", name, fmt::join(names, ", "));
  }
}

void LogParameters::refuse(std::string_view name, std::string_view expected) {
  if (!error_) error_ = Error::invalid_argument("parameter '{}': expected {}, got '{}'", name, expected, text(name));
}

}  // namespace skerry::platform::collector
