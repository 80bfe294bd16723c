// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/cache/structured_dictionary.h"

#include <algorithm>

#include "skerry/http/internal/characters.h"

namespace skerry::platform::gateway {
namespace {

/// Each function consumes one production of the grammar, and returns false if the text does not start with one.
class DictionaryReader {
 public:
  explicit DictionaryReader(std::string_view text) : rest_(trim(text)) {}

  bool members(StructuredDictionary& dictionary) {
    if (rest_.empty()) return true;
    do {
      rest_ = trim(rest_);
      const std::string_view name = key();
      std::string_view value = "?1";
      if (take('=')) {
        value = rest_;
        if (!(take('(') ? inner_list() : bare_item())) return false;
        value.remove_suffix(rest_.size());
      }
      if (name.empty() || !parameters()) return false;
      dictionary[name] = value;
      rest_ = trim(rest_);
    } while (take(','));
    return rest_.empty();
  }

 private:
  static constexpr std::size_t kMaxIntegerDigits = 15;
  static constexpr std::size_t kMaxWholeDigits = 12;
  static constexpr std::size_t kMaxFractionDigits = 3;

  static bool is_small_letter(char c) { return c >= 'a' && c <= 'z'; }
  static bool is_alphanumeric(char c) { return is_small_letter(to_lower(c)) || http::internal::is_digit(c); }

  char peek() const { return rest_.empty() ? '\0' : rest_.front(); }

  bool take(char expected) {
    if (!rest_.starts_with(expected)) return false;
    rest_.remove_prefix(1);
    return true;
  }

  std::string_view take_while(bool (*accepts)(char)) {
    const std::string_view taken(rest_.begin(), std::ranges::find_if_not(rest_, accepts));
    rest_.remove_prefix(taken.size());
    return taken;
  }

  /// Empty if there is none.
  std::string_view key() {
    if (!is_small_letter(peek()) && peek() != '*') return {};
    return take_while([](char c) {
      return is_small_letter(c) || http::internal::is_digit(c) || http::internal::contains("_-.*", c);
    });
  }

  bool parameters() {
    while (take(';')) {
      rest_ = trim_start(rest_, " ");
      if (key().empty() || (take('=') && !bare_item())) return false;
    }
    return true;
  }

  /// After its parenthesis.
  bool inner_list() {
    for (rest_ = trim_start(rest_, " "); !take(')'); rest_ = trim_start(rest_, " ")) {
      if (!bare_item() || !parameters() || (peek() != ' ' && peek() != ')')) return false;
    }
    return true;
  }

  bool bare_item() {
    if (take('"')) return quoted_text();
    if (take('?')) return take('0') || take('1');
    if (take(':')) {
      take_while([](char c) { return is_alphanumeric(c) || http::internal::contains("+/=", c); });
      return take(':');
    }
    if (!is_small_letter(to_lower(peek())) && peek() != '*') return number();
    take_while(
        [](char c) { return http::internal::has_class(c, http::internal::kTokenCharacter) || c == ':' || c == '/'; });
    return true;
  }

  /// After its quotation mark.
  bool quoted_text() {
    while (true) {
      take_while([](char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; });
      if (take('"')) return true;
      if (!take('\\') || !(take('"') || take('\\'))) return false;
    }
  }

  bool number() {
    take('-');
    const std::size_t whole = take_while(http::internal::is_digit).size();
    if (!take('.')) return whole > 0 && whole <= kMaxIntegerDigits;
    const std::size_t fraction = take_while(http::internal::is_digit).size();
    return whole > 0 && whole <= kMaxWholeDigits && fraction > 0 && fraction <= kMaxFractionDigits;
  }

  std::string_view rest_;
};

}  // namespace

std::optional<StructuredDictionary> structured_dictionary(const http::Headers& headers, std::string_view name) {
  StructuredDictionary dictionary;
  for (const auto [field, text] : headers) {
    if (field == name && !DictionaryReader(text).members(dictionary)) return std::nullopt;
  }
  return dictionary;
}

}  // namespace skerry::platform::gateway
