// SPDX-License-Identifier: Apache-2.0
#include "platform/deploy/manifest_text.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>

#include "skerry/auth/internal/crypto.h"
#include "skerry/base/check.h"
#include "skerry/base/encoding.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/json.h"
#include "skerry/config/yaml.h"

namespace skerry::platform::deploy {
namespace {

bool is_left_out(const json::value& value) {
  return value.is_null() || (value.is_array() && value.get_array().empty());
}

json::value filled(const json::value& pattern, std::span<const json::value> values) {
  if (const json::string* text = pattern.if_string(); text != nullptr && text->size() == 2 && text->front() == '$') {
    const auto index = static_cast<std::size_t>(text->back() - '0');
    SKERRY_CHECK(index < values.size(), "a manifest pattern has more placeholders than values");
    return values[index];
  }
  if (pattern.is_object()) {
    json::object members;
    for (const auto& member : pattern.get_object()) {
      if (json::value value = filled(member.value(), values); !is_left_out(value)) {
        members[member.key()] = std::move(value);
      }
    }
    return members;
  }
  if (!pattern.is_array()) return pattern;
  json::array elements;
  for (const json::value& element : pattern.get_array()) {
    if (json::value value = filled(element, values); !is_left_out(value)) elements.push_back(std::move(value));
  }
  return elements;
}

bool is_plain_scalar(std::string_view text) {
  const std::string lower = lower_case(text);
  static constexpr std::array<std::string_view, 9> kWords{"y", "n", "yes", "no", "on", "off", "true", "false", "null"};
  return !lower.empty() && (lower[0] == '/' || (lower[0] >= 'a' && lower[0] <= 'z')) &&
         lower.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789./_-") == std::string::npos &&
         std::ranges::find(kWords, lower) == kWords.end();
}

// Lines that a literal block keeps as they are.
bool is_literal_block(std::string_view text) {
  return text.size() > 1 && text.ends_with('\n') && !text.ends_with("\n\n") && text[0] != ' ' && text[0] != '\n' &&
         std::ranges::all_of(text, [](char c) { return c == '\n' || (c >= ' ' && c <= '~'); });
}

bool is_nested(const json::value& value) {
  return (value.is_object() && !value.get_object().empty()) || (value.is_array() && !value.get_array().empty());
}

std::string scalar_text(std::string_view text) {
  if (is_plain_scalar(text)) return std::string(text);
  // JSON leaves these as they are, but YAML refuses them, or reads them as line breaks.
  static const RE2 kUnprintable(R"(([\x{7f}-\x{9f}\x{2028}\x{2029}\x{fffe}\x{ffff}]))");
  std::string quoted = json_text(json::string(text));
  for (std::string found; RE2::PartialMatch(quoted, kUnprintable, &found);) {
    unsigned code =
        static_cast<unsigned char>(found.front()) & (found.size() == 1 ? 0x7fU : 0x1fU >> (found.size() - 2));
    for (const unsigned char byte : found.substr(1)) code = code << 6U | (byte & 0x3fU);
    RE2::GlobalReplace(&quoted, found, fmt::format(R"(\\u{:04x})", code));
  }
  return quoted;
}

// The caller has written the first line's indentation.
void write_yaml(const json::value& value, const std::string& indent, std::string& out) {
  const char* separator = "";
  if (!is_nested(value)) {
    const std::string_view text = value.is_string() ? std::string_view(value.get_string()) : "";
    if (!is_literal_block(text)) {
      out += (value.is_string() ? scalar_text(text) : json_text(value)) + "\n";
      return;
    }
    out += "|\n";
    for (const char c : text) {
      if (out.back() == '\n' && c != '\n') out += indent;
      out += c;
    }
  } else if (value.is_array()) {
    for (const json::value& element : value.get_array()) {
      out.append(std::exchange(separator, indent.c_str())).append("- ");
      write_yaml(element, indent + "  ", out);
    }
  } else {
    for (const auto& member : value.get_object()) {
      out.append(std::exchange(separator, indent.c_str())).append(scalar_text(member.key()));
      out += is_nested(member.value()) ? ":\n  " + indent : ": ";
      write_yaml(member.value(), indent + "  ", out);
    }
  }
}

}  // namespace

json::value fill_pattern(std::string_view pattern, std::span<const json::value> values) {
  const Result<json::value> parsed = config::parse_yaml(pattern);
  SKERRY_CHECK(parsed, "a manifest pattern is not YAML");
  return filled(*parsed, values);
}

json::value mapping_of(const std::map<std::string, std::string>& pairs) {
  if (pairs.empty()) return nullptr;
  json::object mapping;
  for (const auto& [name, value] : pairs) mapping[name] = value;
  return mapping;
}

std::string digest_of(const json::value& value) {
  return hex_encode(auth::internal::sha256(json_text(value))).substr(0, kDigestLength);
}

std::string yaml_text(const json::value& document) {
  std::string out;
  write_yaml(document, "", out);
  return out;
}

}  // namespace skerry::platform::deploy
