// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/routing/path.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "skerry/base/internal/text.h"
#include "skerry/http/uri.h"

namespace skerry::platform::gateway {
namespace {

bool begins_with_one_of(std::string_view canonical, std::initializer_list<std::string_view> segments) {
  std::string_view first = canonical.substr(1);
  first = first.substr(0, first.find_first_of("/;"));
  return std::ranges::any_of(segments, [&](std::string_view name) { return equals_ignoring_case(first, name); });
}

constexpr std::string_view kUpperDigits = "0123456789ABCDEF";

int digit_value(char digit) {
  if (digit >= '0' && digit <= '9') return digit - '0';
  const char lower = to_lower(digit);
  return lower >= 'a' && lower <= 'f' ? lower - 'a' + 10 : -1;
}

bool is_unreserved(unsigned char character) {
  const bool alphanumeric = (character >= 'a' && character <= 'z') || (character >= 'A' && character <= 'Z') ||
                            (character >= '0' && character <= '9');
  return alphanumeric || character == '-' || character == '.' || character == '_' || character == '~';
}

bool is_control(unsigned char character) { return character < 0x20 || character == 0x7f; }

/// Decodes the percent-escape at the start of `text`.
std::optional<unsigned char> escaped_octet(std::string_view text) {
  if (text.size() < 3) return std::nullopt;
  const int high = digit_value(text[1]);
  const int low = digit_value(text[2]);
  if (high < 0 || low < 0) return std::nullopt;
  return static_cast<unsigned char>(high * 16 + low);
}

Error ambiguous(std::string_view what) { return Error::invalid_argument("the path contains {}", what); }

Result<> append_escape(std::string& segment, std::string_view rest) {
  const std::optional<unsigned char> octet = escaped_octet(rest);
  if (!octet) return fail(ambiguous("a malformed escape"));
  if (*octet == '/' || *octet == '\\') return fail(ambiguous("an encoded slash or backslash"));
  if (is_control(*octet)) return fail(ambiguous("an encoded control character"));
  if (is_unreserved(*octet)) {
    segment.push_back(static_cast<char>(*octet));
  } else {
    segment.append({'%', kUpperDigits[*octet >> 4], kUpperDigits[*octet & 0xf]});
  }
  return {};
}

Result<std::string> canonical_segment(std::string_view raw) {
  std::string segment;
  segment.reserve(raw.size());
  for (std::size_t i = 0; i < raw.size(); ++i) {
    if (raw[i] == '\\') return fail(ambiguous("a backslash"));
    if (is_control(static_cast<unsigned char>(raw[i]))) return fail(ambiguous("a control character"));
    if (raw[i] != '%') {
      segment.push_back(raw[i]);
      continue;
    }
    if (Result<> appended = append_escape(segment, raw.substr(i)); !appended) return fail(std::move(appended));
    i += 2;
  }
  // Some servers strip everything after ';' before resolving dot segments.
  const std::string_view name = std::string_view(segment).substr(0, segment.find(';'));
  if (name == "." || name == "..") return fail(ambiguous("a dot segment"));
  return segment;
}

Result<> check_request_path(std::string_view path) {
  if (!path.starts_with('/')) return fail(Error::invalid_argument("the path must begin with '/'"));
  if (path.starts_with("//")) return fail(ambiguous("two leading slashes, which some servers read as a host name"));
  if (path.contains('\\')) return fail(ambiguous("a backslash"));
  for (std::size_t at = path.find('%'); at != std::string_view::npos; at = path.find('%', at + 1)) {
    const std::optional<unsigned char> octet = escaped_octet(path.substr(at));
    if (!octet) return fail(ambiguous("a malformed escape; write a percent sign as %25"));
    if (*octet == 0) return fail(ambiguous("an encoded NUL"));
  }
  return {};
}

/// One of `other_readings`. A path parameter ends at a slash, and at the escapes listed in `parameter_ends`.
std::string lenient_reading(std::string_view key, std::string_view parameter_ends) {
  std::string reading;
  bool in_parameter = false;
  while (!key.empty()) {
    const std::string_view token = key.substr(0, key.front() == '%' ? 3 : 1);
    key.remove_prefix(token.size());
    const bool is_encoded_separator = token == "%2F" || token == "%5C";
    if (token == "/" || (is_encoded_separator && (!in_parameter || parameter_ends.contains(token)))) {
      in_parameter = false;
      if (!reading.ends_with('/')) reading.push_back('/');
    } else if (token == ";") {
      in_parameter = true;
    } else if (!in_parameter && !is_control(static_cast<unsigned char>(token.front()))) {
      reading.append(token);
    }
  }
  return reading;
}

}  // namespace

std::string routing_key(std::string_view path) {
  if (!path.contains('%')) return std::string(path);
  std::string key;
  for (std::size_t i = 0; i < path.size(); ++i) {
    const std::optional<unsigned char> octet = path[i] == '%' ? escaped_octet(path.substr(i)) : std::nullopt;
    if (!octet) {
      key.push_back(path[i]);
      continue;
    }
    if (std::string_view("/\\;%").contains(static_cast<char>(*octet))) {
      key.append({'%', kUpperDigits[*octet >> 4], kUpperDigits[*octet & 0xf]});
    } else {
      key.push_back(static_cast<char>(*octet));
    }
    i += 2;
  }
  return key;
}

Result<std::vector<std::string>> other_readings(std::string_view path) {
  if (Result<> checked = check_request_path(path); !checked) return fail(std::move(checked));
  std::vector<std::string> readings;
  const auto is_special = [](unsigned char c) { return c == '%' || c == ';' || is_control(c); };
  if (std::ranges::none_of(path, is_special) && !path.contains("//") && !path.contains("/.")) return readings;
  const std::string key = routing_key(path);
  // Servers drop path parameters either before or after they decode separators.
  for (const std::string_view parameter_ends : {"", "%2F", "%5C", "%2F%5C"}) {
    std::string reading = lenient_reading(key, parameter_ends);
    if (reading.contains("/./") || reading.contains("/../") || reading.ends_with("/.") || reading.ends_with("/..")) {
      return fail(ambiguous("a dot segment"));
    }
    if (reading != key) readings.push_back(std::move(reading));
    if (!key.contains(';')) break;
  }
  return readings;
}

bool has_partial_readings(std::string_view key) {
  const std::array features{key.contains("%2F"), key.contains("%5C"), key.contains("//"), key.contains(';'),
                            std::ranges::any_of(key, is_control)};
  return std::ranges::count(features, true) > 1;
}

std::vector<std::string> lenient_query_names(std::string_view query) {
  std::vector<std::string> names;
  while (!query.empty()) {
    const std::string_view pair = query.substr(0, query.find_first_of("&;"));
    query.remove_prefix(std::min(pair.size() + 1, query.size()));
    std::string name;
    for (std::string_view rest = pair.substr(0, pair.find('=')); !rest.empty();) {
      const auto escaped = rest.starts_with('%') ? http::percent_decode(rest.substr(0, 3)) : std::nullopt;
      name += escaped ? escaped->front() : rest.front();
      rest.remove_prefix(escaped ? 3 : 1);
    }
    name = std::string(trim_start(name, " +"));
    name.resize(std::min(name.find('\0'), name.size()));
    if (name.contains(']')) name.resize(std::min(name.find('['), name.size()));
    if (!name.empty()) names.push_back(std::move(name));
  }
  return names;
}

std::string_view host_name(std::string_view authority) {
  if (!authority.ends_with(']')) authority = authority.substr(0, authority.rfind(':'));
  if (authority.ends_with('.')) authority.remove_suffix(1);
  return authority;
}

Result<std::string> canonical_path(std::string_view path) {
  if (!path.starts_with('/')) return fail(Error::invalid_argument("the path must begin with '/'"));
  std::string canonical;
  canonical.reserve(path.size());
  for (std::string_view rest = path.substr(1);;) {
    const std::size_t slash = rest.find('/');
    const bool is_last = slash == std::string_view::npos;
    Result<std::string> segment = canonical_segment(rest.substr(0, slash));
    if (!segment) return segment;
    // Some servers read "//x" as "/x".
    const std::string_view name = std::string_view(*segment).substr(0, segment->find(';'));
    if (name.empty() && !(is_last && segment->empty())) return fail(ambiguous("an empty segment"));
    canonical.append("/").append(*segment);
    if (is_last) return canonical;
    rest = rest.substr(slash + 1);
  }
}

bool is_internal_path(std::string_view canonical) {
  return begins_with_one_of(canonical, {"metrics", "health", "ready", "debug"});
}

bool is_health_path(std::string_view canonical) { return begins_with_one_of(canonical, {"health", "ready"}); }

}  // namespace skerry::platform::gateway
