// SPDX-License-Identifier: Apache-2.0
//
// The time range of a request to the API: `since=15m`, or `from` and `to` in RFC 3339.
#pragma once

#include <algorithm>
#include <chrono>
#include <string>
#include <string_view>

#include "skerry/http/message.h"
#include "skerry/http/uri.h"

namespace skerry::platform::dashboard {

inline constexpr std::chrono::days kMaxPeriod{3650};
/// The limit of the parameter `minutes`, which is another form of `since`.
inline constexpr std::chrono::minutes kMaxPeriodMinutes{7 * 24 * 60};

struct Period {
  std::chrono::sys_seconds from;
  std::chrono::sys_seconds to;

  std::chrono::seconds length() const { return to - from; }
  /// Its last part, of at most this length.
  Period last(std::chrono::seconds longest) const { return {std::max(from, to - longest), to}; }
  /// "from=...&to=...", for the log search and for links.
  std::string query() const;
};

/// The query of a request, with the period that it names.
struct PeriodQuery {
  http::Query parameters;
  Period period;

  /// Without a start, the period has the length `fallback`. It ends at `now` at the latest, unless it starts later.
  static Result<PeriodQuery> parse(std::string_view query, std::chrono::seconds fallback,
                                   std::chrono::system_clock::time_point now);
  static Result<PeriodQuery> of(const http::Request& request, std::chrono::seconds fallback);

  /// Empty if the parameter is missing.
  std::string text(std::string_view name) const { return std::string(parameters.get(name).value_or("")); }
  Result<std::size_t> count(std::string_view name, std::size_t fallback, std::size_t max) const;
};

/// Reads "15m", "1h30m" or "7d". `name` is the field, for the error.
Result<std::chrono::seconds> parse_length(std::string_view name, std::string_view text);

}  // namespace skerry::platform::dashboard
