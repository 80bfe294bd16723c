// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/conditional.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "skerry/http/http1_serializer.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/characters.h"

namespace skerry::http {
namespace {

using std::chrono::sys_seconds;

/// Under strong comparison, two ETags match only if neither is weak.
enum class Comparison : std::uint8_t { kWeak, kStrong };

bool same_tag(std::string_view a, std::string_view b, Comparison comparison) {
  const bool any_weak = a.starts_with("W/") || b.starts_with("W/");
  if (comparison == Comparison::kStrong && any_weak) return false;
  if (a.starts_with("W/")) a.remove_prefix(2);
  if (b.starts_with("W/")) b.remove_prefix(2);
  return !a.empty() && a == b;
}

/// Whether the list contains the ETag. A quoted ETag may contain commas.
bool names_tag(std::string_view list, std::string_view tag, Comparison comparison) {
  while (!list.empty()) {
    const std::size_t open = list.find('"');
    if (open == std::string_view::npos) return false;
    const std::size_t close = list.find('"', open + 1);
    if (close == std::string_view::npos) return false;
    const std::size_t begin = open >= 2 && list.substr(open - 2, 2) == "W/" ? open - 2 : open;
    if (same_tag(list.substr(begin, close + 1 - begin), tag, comparison)) return true;
    list.remove_prefix(close + 1);
  }
  return false;
}

bool any_names_tag(const Headers& headers, std::string_view name, std::string_view tag, Comparison comparison) {
  return std::ranges::any_of(headers.get_all(name), [&](std::string_view value) {
    return internal::trim(value) == "*" || names_tag(value, tag, comparison);
  });
}

std::optional<sys_seconds> date_of(const Headers& headers, std::string_view name) {
  const std::optional<std::string_view> value = headers.get(name);
  return value ? parse_http_date(*value) : std::nullopt;
}

Response not_modified(const Validators& current) {
  Response response(304);
  current.add_to(response.headers);
  return response;
}

Response precondition_failed() {
  return error_response(with_status(
      Error::failed_precondition(
          "precondition failed: the current version of the resource does not satisfy the request's conditions"),
      412));
}

/// Consumes leading digits. Returns -1 if there are none.
int take_number(std::string_view& text, std::size_t max_digits) {
  int number = -1;
  const std::size_t end = std::min(std::min(text.find_first_not_of("0123456789"), text.size()), max_digits);
  const std::string_view digits = text.substr(0, end);
  std::from_chars(digits.data(), digits.data() + digits.size(), number);
  text.remove_prefix(end);
  return number;
}

bool take(std::string_view& text, std::string_view expected) {
  if (!text.starts_with(expected)) return false;
  text.remove_prefix(expected.size());
  return true;
}

unsigned take_month(std::string_view& text) {
  constexpr std::array<std::string_view, 12> kMonths{"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                                     "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  const auto* const found = std::ranges::find(kMonths, text.substr(0, 3));
  if (found == kMonths.end()) return 0;
  text.remove_prefix(3);
  return static_cast<unsigned>(found - kMonths.begin()) + 1;
}

struct DateParts {
  int year = -1;
  unsigned month = 0;
  int day = -1;
  int hour = -1;
  int minute = -1;
  int second = -1;
};

bool take_clock(std::string_view& text, DateParts& date) {
  date.hour = take_number(text, 2);
  if (!take(text, ":")) return false;
  date.minute = take_number(text, 2);
  if (!take(text, ":")) return false;
  date.second = take_number(text, 2);
  return true;
}

/// " 06 Nov 1994 08:49:37 GMT", or with '-' between the parts of the day and two digits for the year.
bool take_day_first(std::string_view text, DateParts& date) {
  if (!take(text, " ")) return false;
  date.day = take_number(text, 2);
  const std::string_view separator = text.starts_with('-') ? "-" : " ";
  if (!take(text, separator)) return false;
  date.month = take_month(text);
  if (!take(text, separator)) return false;
  date.year = take_number(text, 4);
  // A year of two digits is never more than 50 years ahead; this holds until 2050.
  if (separator == "-" && date.year >= 0 && date.year < 100) date.year += date.year < 70 ? 2000 : 1900;
  return take(text, " ") && take_clock(text, date) && text == " GMT";
}

/// " Nov  6 08:49:37 1994": what asctime() writes.
bool take_month_first(std::string_view text, DateParts& date) {
  if (!take(text, " ")) return false;
  date.month = take_month(text);
  if (!take(text, " ")) return false;
  take(text, " ");
  date.day = take_number(text, 2);
  if (!take(text, " ") || !take_clock(text, date) || !take(text, " ")) return false;
  date.year = take_number(text, 4);
  return text.empty();
}

}  // namespace

void Validators::add_to(Headers& headers) const {
  if (!entity_tag.empty()) (void)headers.set("etag", entity_tag);
  if (last_modified) (void)headers.set("last-modified", http_date(last_modified->time_since_epoch().count()));
}

// Follows the evaluation order of RFC 9110 section 13.2.2.
std::optional<Response> check_conditions(const RequestHead& request, const Validators& current) {
  const Headers& headers = request.headers;
  if (headers.contains("if-match")) {
    if (!any_names_tag(headers, "if-match", current.entity_tag, Comparison::kStrong)) return precondition_failed();
  } else if (const auto since = date_of(headers, "if-unmodified-since"); since && current.last_modified) {
    if (*current.last_modified > *since) return precondition_failed();
  }
  const bool reads = request.method == "GET" || request.method == "HEAD";
  if (headers.contains("if-none-match")) {
    if (!any_names_tag(headers, "if-none-match", current.entity_tag, Comparison::kWeak)) return std::nullopt;
    return reads ? not_modified(current) : precondition_failed();
  }
  const std::optional<sys_seconds> since = date_of(headers, "if-modified-since");
  if (reads && since && current.last_modified && *current.last_modified <= *since) return not_modified(current);
  return std::nullopt;
}

bool range_applies(const Headers& headers, const Validators& current) {
  const std::optional<std::string_view> condition = headers.get("if-range");
  if (!condition) return true;
  if (condition->find('"') != std::string_view::npos) {
    return same_tag(internal::trim(*condition), current.entity_tag, Comparison::kStrong);
  }
  const std::optional<sys_seconds> date = parse_http_date(*condition);
  return date && current.last_modified && *date == *current.last_modified;
}

std::optional<sys_seconds> parse_http_date(std::string_view text) {
  const std::size_t comma = text.find(',');
  DateParts date;
  const bool read = comma == std::string_view::npos ? text.size() > 3 && take_month_first(text.substr(3), date)
                                                    : take_day_first(text.substr(comma + 1), date);
  const std::chrono::year_month_day day{std::chrono::year(date.year), std::chrono::month(date.month),
                                        std::chrono::day(static_cast<unsigned>(date.day))};
  // 60 is a leap second.
  const bool in_range = date.hour >= 0 && date.hour < 24 && date.minute >= 0 && date.minute < 60 && date.second >= 0 &&
                        date.second <= 60 && date.year >= 0 && date.day > 0;
  if (!read || !in_range || !day.ok()) return std::nullopt;
  return std::chrono::sys_days(day) + std::chrono::hours(date.hour) + std::chrono::minutes(date.minute) +
         std::chrono::seconds(date.second);
}

}  // namespace skerry::http
