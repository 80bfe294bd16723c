// SPDX-License-Identifier: Apache-2.0
//
// Small operations on text. None depends on the locale, and only ASCII letters have a case.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace skerry {

constexpr char to_lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }
constexpr char to_upper(char c) { return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c; }

inline void make_lower_case(std::string& text) {
  for (char& c : text) c = to_lower(c);
}

[[nodiscard]] inline std::string lower_case(std::string_view text) {
  std::string lower(text);
  make_lower_case(lower);
  return lower;
}

[[nodiscard]] inline std::string upper_case(std::string_view text) {
  std::string upper(text);
  for (char& c : upper) c = to_upper(c);
  return upper;
}

constexpr bool equals_ignoring_case(std::string_view a, std::string_view b) {
  if (a.size() != b.size()) return false;
  for (std::size_t i = 0; i < a.size(); ++i) {
    if (to_lower(a[i]) != to_lower(b[i])) return false;
  }
  return true;
}

/// Removes any of `characters` from the start of `text`.
[[nodiscard]] constexpr std::string_view trim_start(std::string_view text, std::string_view characters) {
  while (!text.empty() && characters.contains(text.front())) text.remove_prefix(1);
  return text;
}

[[nodiscard]] constexpr std::string_view trim_end(std::string_view text, std::string_view characters) {
  while (!text.empty() && characters.contains(text.back())) text.remove_suffix(1);
  return text;
}

[[nodiscard]] constexpr std::string_view trim(std::string_view text, std::string_view characters) {
  return trim_end(trim_start(text, characters), characters);
}

/// Removes spaces and tabs, the optional whitespace of HTTP. It runs for every header, so it does not search a set.
[[nodiscard]] constexpr std::string_view trim(std::string_view text) {
  while (!text.empty() && (text.front() == ' ' || text.front() == '\t')) text.remove_prefix(1);
  while (!text.empty() && (text.back() == ' ' || text.back() == '\t')) text.remove_suffix(1);
  return text;
}

/// The longest prefix of at most `max_bytes` that does not split a UTF-8 character. It does not validate the text.
[[nodiscard]] constexpr std::string_view utf8_prefix(std::string_view text, std::size_t max_bytes) {
  if (text.size() <= max_bytes) return text;
  // 10xxxxxx continues a character.
  while (max_bytes > 0 && (static_cast<unsigned char>(text[max_bytes]) & 0xc0U) == 0x80U) --max_bytes;
  return text.substr(0, max_bytes);
}

/// Removes the text up to and including the first separator, or all of it, and returns it without the separator.
constexpr std::string_view take_until(std::string_view& text, char separator) {
  const std::string_view head = text.substr(0, text.find(separator));
  text.remove_prefix(head.size() < text.size() ? head.size() + 1 : head.size());
  return head;
}

}  // namespace skerry
