// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/cache/cache_control.h"

#include <algorithm>
#include <string>
#include <utility>

#include "platform/gateway/cache/structured_dictionary.h"
#include "skerry/http/conditional.h"
#include "skerry/http/internal/characters.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::pair<std::string_view, bool CacheControl::*> kFlagDirectives[] = {
    {"no-store", &CacheControl::no_store},
    {"no-cache", &CacheControl::no_cache},
    {"private", &CacheControl::is_private},
    {"public", &CacheControl::is_public},
    {"must-revalidate", &CacheControl::must_revalidate},
    {"proxy-revalidate", &CacheControl::must_revalidate},
    {"must-understand", &CacheControl::must_understand},
    {"only-if-cached", &CacheControl::only_if_cached},
};

constexpr std::pair<std::string_view, CacheControl::Duration CacheControl::*> kDurationDirectives[] = {
    {"max-age", &CacheControl::max_age},
    {"s-maxage", &CacheControl::s_maxage},
    {"min-fresh", &CacheControl::min_fresh},
    {"max-stale", &CacheControl::max_stale},
    {"stale-while-revalidate", &CacheControl::stale_while_revalidate},
    {"stale-if-error", &CacheControl::stale_if_error},
};

/// The formats of RFC 9110 section 5.6.7, with "a" for a letter and "0" for a digit.
constexpr std::string_view kDateShapes[] = {"aaa, 00 aaa 0000 00:00:00 aaa", "aaa aaa 00 00:00:00 0000",
                                            "aaa aaa  0 00:00:00 0000"};
/// RFC 850's, which starts with the whole name of the weekday.
constexpr std::string_view kOldDateShapeEnd = "aaaaaa, 00-aaa-00 00:00:00 aaa";

void apply_directive(std::string_view directive, CacheControl& control) {
  using http::internal::equals_ignoring_case;
  using http::internal::is_token;
  const std::string_view name = directive.substr(0, directive.find('='));
  const bool has_value = name.size() < directive.size();
  std::string_view value = directive.substr(name.size() + (has_value ? 1 : 0));
  const bool is_quoted = value.size() >= 2 && value.starts_with('"') && value.ends_with('"');
  if (is_quoted) value = value.substr(1, value.size() - 2);
  if (!is_token(name) || (has_value && !is_quoted && !is_token(value))) control.no_store = control.is_malformed = true;
  for (const auto& [known, flag] : kFlagDirectives) {
    if (equals_ignoring_case(name, known)) control.*flag = true;
  }
  for (const auto& [known, duration] : kDurationDirectives) {
    if (!equals_ignoring_case(name, known)) continue;
    const std::chrono::seconds given =
        known == "max-stale" && !has_value ? kMaxDeltaSeconds : parse_delta_seconds(value);
    control.*duration = std::min(given, (control.*duration).value_or(given));
  }
}

}  // namespace

CacheControl CacheControl::of(const http::Headers& headers) {
  CacheControl control;
  for (const std::string_view directive : list_members(headers, "cache-control")) apply_directive(directive, control);
  if (headers.get("pragma") == "no-cache" && !headers.contains("cache-control")) control.no_cache = true;
  return control;
}

CacheControl CacheControl::targeted(const http::Headers& response) {
  CacheControl control;
  for (const std::string_view name : {"cdn-cache-control", "surrogate-control"}) {
    // Here a directive may have parameters.
    for (const std::string_view member : list_members(response, name))
      apply_directive(member.substr(0, member.find_first_of("=;")), control);
  }
  return control;
}

std::optional<CacheControl> CacheControl::for_cdn(const http::Headers& response) {
  const std::optional<StructuredDictionary> directives = structured_dictionary(response, "cdn-cache-control");
  if (!directives || directives->empty()) return std::nullopt;
  CacheControl control;
  for (const auto& [name, flag] : kFlagDirectives) {
    const auto found = directives->find(name);
    if (found == directives->end() || found->second == "?0") continue;
    // Only an exact `public` widens the audience.
    if (name != "public" || found->second == "?1") control.*flag = true;
  }
  for (const auto& [name, duration] : kDurationDirectives) {
    const auto found = directives->find(name);
    if (found == directives->end()) continue;
    if (!std::ranges::all_of(found->second, http::internal::is_digit)) return std::nullopt;
    control.*duration = parse_delta_seconds(found->second);
  }
  return control;
}

std::vector<std::string_view> list_members(const http::Headers& headers, std::string_view name) {
  std::vector<std::string_view> members;
  for (auto [field, list] : headers) {
    while (field == name && !list.empty()) {
      const std::string_view member = http::internal::take_list_member(list);
      if (!member.empty()) members.push_back(member);
    }
  }
  return members;
}

std::chrono::seconds parse_delta_seconds(std::string_view text) {
  std::chrono::seconds value{0};
  for (const char digit : text) {
    if (!http::internal::is_digit(digit)) return std::chrono::seconds(0);
    value = std::min(value * 10 + std::chrono::seconds(digit - '0'), kMaxDeltaSeconds);
  }
  return value;
}

std::optional<std::chrono::sys_seconds> parse_expires(std::string_view text) {
  std::string shape;
  std::string capitalized;
  for (const char character : text) {
    const bool is_letter = to_lower(character) != to_upper(character);
    capitalized.push_back(shape.ends_with('a') ? to_lower(character) : to_upper(character));
    const char other = http::internal::is_digit(character) ? '0' : character;
    shape.push_back(is_letter ? 'a' : other);
  }
  if (std::ranges::count(kDateShapes, shape) == 0 && !shape.ends_with(kOldDateShapeEnd)) return std::nullopt;
  if (capitalized.ends_with(" Gmt")) capitalized.replace(capitalized.size() - 2, 2, "MT");
  return http::parse_http_date(capitalized);
}

}  // namespace skerry::platform::gateway
