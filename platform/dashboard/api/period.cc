// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/api/period.h"

#include <utility>

#include "skerry/base/clock.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/internal/quantity.h"
#include "skerry/base/internal/rfc3339.h"
#include "skerry/base/json.h"

namespace skerry::platform::dashboard {
namespace {

Result<std::chrono::sys_seconds> parse_bound(std::string_view name, const std::string& text) {
  const std::optional<Rfc3339Time> time = parse_rfc3339(text);
  if (time && time->whole >= std::chrono::sys_seconds() && time->year < 2200) return time->whole;
  return fail(invalid_field(std::string(name), "expected a time such as 2026-03-01T14:03:00Z"));
}

Result<std::chrono::seconds> length_in(const PeriodQuery& query, std::chrono::seconds fallback) {
  if (const std::string since = query.text("since"); !since.empty()) return parse_length("since", since);
  if (!query.parameters.get("minutes")) return fallback;
  const Result<std::size_t> minutes = query.count("minutes", 0, static_cast<std::size_t>(kMaxPeriodMinutes.count()));
  if (!minutes) return fail(minutes.error());
  return std::chrono::minutes(*minutes);
}

}  // namespace

Result<std::chrono::seconds> parse_length(std::string_view name, std::string_view text) {
  const double seconds = parse_go_nanoseconds(text).value_or(0) / 1e9;
  if (seconds >= 1 && seconds <= std::chrono::duration<double>(kMaxPeriod).count()) {
    return std::chrono::seconds(static_cast<std::int64_t>(seconds));
  }
  return fail(invalid_field(std::string(name),
                            fmt::format("expected a duration such as 15m, from 1s to {}d", kMaxPeriod.count())));
}

std::string Period::query() const {
  return fmt::format("from={}&to={}", format_rfc3339<std::chrono::seconds>(from),
                     format_rfc3339<std::chrono::seconds>(to));
}

Result<PeriodQuery> PeriodQuery::parse(std::string_view query, std::chrono::seconds fallback,
                                       std::chrono::system_clock::time_point now) {
  Result<http::Query> parameters = http::Query::parse(query);
  if (!parameters) return fail(std::move(parameters));
  const auto present = std::chrono::ceil<std::chrono::seconds>(now);
  PeriodQuery read{*std::move(parameters), {}};
  const std::string from_text = read.text("from");
  const std::string to_text = read.text("to");
  if (!from_text.empty() && !read.text("since").empty()) {
    return fail(invalid_field("since", "expected no value together with from"));
  }
  const Result<std::chrono::seconds> length = length_in(read, fallback);
  if (!length) return fail(length.error());
  const Result<std::chrono::sys_seconds> to = to_text.empty() ? present : parse_bound("to", to_text);
  if (!to) return fail(to.error());
  const Result<std::chrono::sys_seconds> from = from_text.empty() ? *to - *length : parse_bound("from", from_text);
  if (!from) return fail(from.error());
  if (*from >= *to) return fail(invalid_field("to", "expected a time at least a second after from"));
  read.period = Period{*from, *from < present ? std::min(*to, present) : *to}.last(kMaxPeriod);
  read.period.from = std::max(read.period.from, std::chrono::sys_seconds());
  return read;
}

Result<PeriodQuery> PeriodQuery::of(const http::Request& request, std::chrono::seconds fallback) {
  return parse(request.query(), fallback, system_now());
}

Result<std::size_t> PeriodQuery::count(std::string_view name, std::size_t fallback, std::size_t max) const {
  if (!parameters.get(name)) return fallback;
  const std::size_t value = parse_number<std::size_t>(text(name)).value_or(0);
  if (value >= 1 && value <= max) return value;
  return fail(invalid_field(std::string(name), fmt::format("expected 1 to {}", max)));
}

}  // namespace skerry::platform::dashboard
