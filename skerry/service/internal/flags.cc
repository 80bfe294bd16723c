// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/internal/flags.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <charconv>
#include <cmath>
#include <utility>

#include "skerry/base/internal/quantity.h"

namespace skerry::internal {
namespace {

/// Parses a number at the start of `text`, and returns what follows it.
template <class T>
std::optional<std::string_view> parse_leading(std::string_view text, T& number) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc()) return std::nullopt;
  return std::string_view(end, text.data() + text.size());
}

}  // namespace

Flags::Flags(std::vector<std::string> arguments, ReadEnvironment environment)
    : arguments_(std::move(arguments)), environment_(std::move(environment)) {}

std::optional<std::string> Flags::take(const Flag& flag, std::string_view kind, std::string_view usual) {
  if (!flag.name.starts_with("--") || flag.name.size() == 2 || flag.name.find_first_of("= ") != std::string::npos) {
    refuse(Error::invalid_argument("invalid flag name '{}': write it like --max-items", flag.name));
  } else if (is_standard_option(flag.name) || !declared_.insert(flag.name).second) {
    refuse(Error::invalid_argument("the flag {} already exists; choose another name", flag.name));
  }
  const std::string usage = fmt::format("{} {}{}", flag.name, kind, usual.empty() ? "" : fmt::format(" [{}]", usual));
  help_ += fmt::format("  {:<27} {}{}\n", usage, flag.help, flag.variable.empty() ? "" : " [" + flag.variable + "]");

  std::optional<std::string> value;
  if (!flag.variable.empty() && environment_) value = environment_(flag.variable);
  if (value == "") value.reset();
  // The last occurrence wins.
  for (auto at = arguments_.begin(); at != arguments_.end();) {
    const bool has_value = at->starts_with(flag.name + "=");
    if (!has_value && *at != flag.name) {
      ++at;
      continue;
    }
    const std::string argument = std::move(*at);
    at = arguments_.erase(at);
    if (has_value) {
      value = argument.substr(flag.name.size() + 1);
    } else if (kind.empty()) {
      value = "true";
    } else if (at == arguments_.end() || at->starts_with("--")) {
      refuse(Error::invalid_argument("{} needs a value (see --help)", flag.name));
    } else {
      value = std::move(*at);
      at = arguments_.erase(at);
    }
  }
  return value;
}

std::string Flags::text(const Flag& flag, const std::string& usual) {
  return take(flag, "TEXT", usual).value_or(usual);
}

bool Flags::boolean(const Flag& flag, bool usual) {
  const std::optional<std::string> value = take(flag, "", usual ? "true" : "");
  if (value == "true" || value == "1") return true;
  if (value == "false" || value == "0") return false;
  if (value) refuse_value(flag, "true or false", *value);
  return usual;
}

std::int64_t Flags::integer(const Flag& flag, std::int64_t usual, std::int64_t min, std::int64_t max) {
  const std::optional<std::string> value = take(flag, "INT", std::to_string(usual));
  if (!value) return usual;
  std::int64_t parsed = 0;
  if (parse_leading(*value, parsed) == "" && parsed >= min && parsed <= max) return parsed;
  refuse_value(flag, fmt::format("an integer from {} to {}", min, max), *value);
  return usual;
}

double Flags::number(const Flag& flag, double usual) {
  const std::optional<std::string> value = take(flag, "NUMBER", fmt::format("{}", usual));
  if (!value) return usual;
  double parsed = 0;
  if (parse_leading(*value, parsed) == "" && std::isfinite(parsed)) return parsed;
  refuse_value(flag, "a number", *value);
  return usual;
}

std::chrono::milliseconds Flags::duration(const Flag& flag, std::chrono::milliseconds usual) {
  using std::chrono::milliseconds;
  constexpr std::pair<std::string_view, milliseconds> kUnits[] = {{"h", std::chrono::hours(1)},
                                                                  {"m", std::chrono::minutes(1)},
                                                                  {"s", std::chrono::seconds(1)},
                                                                  {"ms", milliseconds(1)}};
  std::string shown;
  for (const auto& [name, unit] : kUnits) {
    if (shown.empty() && usual % unit == milliseconds(0)) shown = fmt::format("{}{}", usual / unit, name);
  }
  const std::optional<std::string> value = take(flag, "DURATION", shown);
  if (!value) return usual;
  if (const std::optional<milliseconds> parsed = parse_flag_duration(*value)) return *parsed;
  refuse_value(flag, "a duration such as 500ms, 5s, 10m or 2h", *value);
  return usual;
}

std::string Flags::help() const { return help_.empty() ? "" : "Options of this service:\n" + help_; }

Result<> Flags::check() const {
  if (refusal_) return fail(Error(*refusal_));
  if (arguments_.empty()) return {};
  return fail(Error::invalid_argument("The following {} not expected: {} (see --help)",
                                      arguments_.size() == 1 ? "argument was" : "arguments were",
                                      fmt::format("{}", fmt::join(arguments_, " "))));
}

void Flags::refuse(Error error) {
  if (!refusal_) refusal_ = std::move(error);
}

void Flags::refuse_value(const Flag& flag, std::string_view expected, std::string_view value) {
  // A variable may hold a secret.
  refuse(flag.variable.empty() ? Error::invalid_argument("{}: expected {}, got '{}'", flag.name, expected, value)
                               : Error::invalid_argument("{} or {}: expected {}", flag.name, flag.variable, expected));
}

}  // namespace skerry::internal
