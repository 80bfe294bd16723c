// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/url.h"

#include <algorithm>
#include <charconv>
#include <cstddef>

#include "skerry/base/internal/text.h"

namespace skerry {
namespace {

constexpr std::string_view kSchemeMark = "://";
constexpr std::string_view kParameterBlanks = " \t\r\n";

// The position of the "@" in what follows the scheme.
std::size_t end_of_login(std::string_view scheme, std::string_view rest) {
  if (scheme == "postgres" || scheme == "postgresql") return rest.substr(0, rest.find('/')).find('@');
  return rest.substr(0, rest.find_first_of("/?")).rfind('@');
}

bool starts_with_parameter(std::string_view text) {
  constexpr std::string_view kName = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.%-";
  const std::string_view rest = trim_start(text, kName);
  return rest.size() < text.size() && rest.starts_with('=');
}

// A value may hold an unencoded separator, so only the next parameter ends it.
std::string_view value_until(char separator, std::string_view text) {
  std::size_t end = text.find(separator);
  while (end != std::string_view::npos && !starts_with_parameter(text.substr(end + 1)))
    end = text.find(separator, end + 1);
  return text.substr(0, end);
}

// As in libpq's form "host=db password = 'a b'", which has quotes and backslashes.
std::string_view value_until_blank(std::string_view text) {
  char quote = 0;
  for (std::size_t at = text.find_first_not_of(kParameterBlanks); at < text.size(); ++at) {
    const char c = text[at];
    if (c == '\\') {
      ++at;
    } else if (quote != 0) {
      if (c == quote) quote = 0;
    } else if (c == '\'' || c == '"') {
      quote = c;
    } else if (kParameterBlanks.contains(c) && starts_with_parameter(text.substr(at + 1))) {
      return text.substr(0, at);
    }
  }
  return text;
}

std::vector<std::string_view> values_of_password_parameters(std::string_view text) {
  std::vector<std::string_view> values;
  while (text.contains('=')) {
    const std::string_view before = trim_end(take_until(text, '='), kParameterBlanks);
    const std::size_t mark = before.find_last_of("?&; \t\r\n");
    if (!is_password_parameter(before.substr(mark + 1))) continue;
    const char separator = mark == std::string_view::npos ? ' ' : before[mark];
    values.push_back(kParameterBlanks.contains(separator) ? value_until_blank(text)
                                                          : value_until(separator == ';' ? ';' : '&', text));
    text.remove_prefix(values.back().size());
  }
  return values;
}

}  // namespace

Url::Url(std::string_view url) : Url(url, false) {}

Url Url::unencoded(std::string_view url) { return {url, true}; }

Url::Url(std::string_view url, bool is_unencoded) : text(url) {
  if (const std::size_t mark = url.find(kSchemeMark); mark != std::string_view::npos) {
    scheme = url.substr(0, mark);
    url.remove_prefix(mark + kSchemeMark.size());
  }
  location = url;
  if (const std::size_t at = is_unencoded ? url.rfind('@') : end_of_login(scheme, url); at != std::string_view::npos) {
    login = password = url.substr(0, at);
    location.remove_prefix(at + 1);
    const bool is_redis = scheme.starts_with("redis") || scheme.starts_with("valkey") || scheme == "unix";
    // A colon after an "@" may be that of the port.
    const bool has_user = password.substr(0, is_unencoded ? password.find('@') : at).contains(':');
    if (has_user || !is_redis) user = take_until(password, ':');
  }
  query = location;
  path = take_until(query, '?');
  hosts = take_until(path, '/');
  authority = url.substr(0, url.size() - location.size() + hosts.size());
}

std::vector<std::string_view> Url::passwords() const {
  std::vector<std::string_view> found = values_of_password_parameters(text);
  if (!scheme.empty()) found.insert(found.end(), {Url(text).password, unencoded(text).password});
  std::erase(found, std::string_view());
  return found;
}

std::string Url::redacted() const {
  std::vector<std::string_view> hidden = passwords();
  if (const std::string_view bare = unencoded(text).password; !bare.empty()) hidden.push_back(bare);
  std::ranges::sort(hidden, {}, [](std::string_view part) { return part.data(); });
  std::string shown;
  std::size_t done = 0;
  for (const std::string_view part : hidden) {
    const auto start = static_cast<std::size_t>(part.data() - text.data());
    if (start > done || shown.empty()) shown.append(text, done, start - done).append("***");
    done = std::max(done, start + part.size());
  }
  return shown.append(text, done);
}

bool is_password_parameter(std::string_view name) {
  std::string plain;
  for (std::size_t at = 0; at < name.size(); ++at) {
    char c = name[at];
    if (c == '%' && at + 2 < name.size()) {
      std::from_chars(&name[at + 1], &name[at + 2] + 1, c, 16);
      at += 2;
    }
    if (c != '-' && c != '_') plain += to_lower(c);
  }
  return plain.ends_with("password");
}

}  // namespace skerry
