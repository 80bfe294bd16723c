// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/promql/lexer.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <utility>

#include "platform/collector/metrics/promql/literals.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/utf8.h"

namespace skerry::platform::collector::promql {
namespace {

constexpr std::array<std::string_view, 26> kSymbols = {"=~", "!~", "==", "!=", "<=", ">=", "</", ">/", "+",
                                                       "-",  "*",  "/",  "%",  "^",  "<",  ">",  "=",  "(",
                                                       ")",  "{",  "}",  "[",  "]",  ",",  ":",  "@"};

bool is_digit(char c) { return c >= '0' && c <= '9'; }
bool is_word_character(char c) { return is_digit(c) || c == '_' || (to_lower(c) >= 'a' && to_lower(c) <= 'z'); }

std::optional<std::uint64_t> parse_unsigned(std::string_view digits, int base) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number, base);
  if (error != std::errc() || end != digits.data() + digits.size()) return std::nullopt;
  return number;
}

std::optional<double> number_value(std::string text) {
  if (text.ends_with('_') || text.contains("__")) return std::nullopt;
  std::erase(text, '_');
  if (text.size() > 1 && text.front() == '0') {
    const bool hexadecimal = to_lower(text[1]) == 'x';
    const auto integer = parse_unsigned(std::string_view(text).substr(hexadecimal ? 2 : 1), hexadecimal ? 16 : 8);
    if (integer) return static_cast<double>(*integer);
  }
  if (const std::optional<double> number = parse_float(text)) return number;
  const Result<std::chrono::milliseconds> duration = parse_duration(text);
  if (!duration) return std::nullopt;
  return static_cast<double>(duration->count()) / 1000;
}

Result<Token> read_number(std::string_view rest) {
  const bool hexadecimal = rest.starts_with("0x") || rest.starts_with("0X");
  std::size_t length = 1;
  for (; length < rest.size(); ++length) {
    const char c = rest[length];
    const bool exponent_sign = (c == '+' || c == '-') && !hexadecimal && to_lower(rest[length - 1]) == 'e';
    if (!is_word_character(c) && c != '.' && !exponent_sign) break;
  }
  const std::string_view text = rest.substr(0, length);
  const std::optional<double> number = number_value(std::string(text));
  if (!number) return fail(Error::invalid_argument("invalid number or duration '{}'", text));
  return Token{.kind = Token::Kind::kNumber, .text = text, .number = *number};
}

// Decodes the escape sequence whose backslash precedes `rest`. Returns its length, or 0 if it is invalid.
std::size_t append_escaped(std::string& out, std::string_view rest, char quote) {
  constexpr std::string_view kLetters = "abfnrtv\\";
  constexpr std::string_view kMeanings = "\a\b\f\n\r\t\v\\";
  if (rest.empty()) return 0;
  const char first = rest.front();
  if (first == quote || kLetters.contains(first)) {
    out += first == quote ? quote : kMeanings[kLetters.find(first)];
    return 1;
  }
  const bool octal = is_digit(first);
  const bool byte = octal || first == 'x';
  if (!byte && to_lower(first) != 'u') return 0;
  const std::size_t length = byte ? 3 : (first == 'u' ? 5 : 9);
  if (rest.size() < length) return 0;
  const auto code = octal ? parse_unsigned(rest.substr(0, length), 8) : parse_unsigned(rest.substr(1, length - 1), 16);
  if (!code || *code > (byte ? 0xffU : 0x10ffffU) || (*code >= 0xd800 && *code < 0xe000)) return 0;
  if (byte) {
    out += static_cast<char>(*code);
  } else {
    append_code_point(out, *code);
  }
  return length;
}

Result<Token> read_string(std::string_view rest) {
  const char quote = rest.front();
  const bool raw = quote == '`';
  std::string value;
  for (std::size_t at = 1; at < rest.size() && (raw || rest[at] != '\n'); ++at) {
    if (rest[at] == quote) {
      if (!is_utf8(rest.substr(0, at))) return fail(Error::invalid_argument("invalid UTF-8 in a string"));
      return Token{.kind = Token::Kind::kString, .text = rest.substr(0, at + 1), .value = std::move(value)};
    }
    if (raw || rest[at] != '\\') {
      value += rest[at];
      continue;
    }
    const std::size_t length = append_escaped(value, rest.substr(at + 1), quote);
    if (length == 0) {
      return fail(Error::invalid_argument("invalid escape sequence '{}'; double the backslash, or use backticks",
                                          rest.substr(at, 2)));
    }
    at += length;
  }
  return fail(Error::invalid_argument("unterminated string"));
}

// Metric names may contain colons, but between brackets a colon separates the range from the step.
Result<Token> read_token(std::string_view rest, bool in_brackets) {
  const char first = rest.front();
  if (is_digit(first) || (first == '.' && rest.size() > 1 && is_digit(rest[1]))) return read_number(rest);
  if (first == '"' || first == '\'' || first == '`') return read_string(rest);
  std::string word;
  for (const char c : rest) {
    if (!is_word_character(c) && (c != ':' || in_brackets)) break;
    word += to_lower(c);
  }
  if (!word.empty()) return Token{.kind = Token::Kind::kIdentifier, .text = rest.substr(0, word.size()), .value = word};
  for (const std::string_view symbol : kSymbols) {
    if (!rest.starts_with(symbol)) continue;
    return Token{.kind = Token::Kind::kSymbol, .text = symbol, .value = std::string(symbol)};
  }
  const std::size_t length = std::max<std::size_t>(utf8_sequence_bytes(rest), 1);
  return fail(Error::invalid_argument("unexpected character '{}'", rest.substr(0, length)));
}

}  // namespace

Result<std::vector<Token>> tokenize(std::string_view expression) {
  std::vector<Token> tokens;
  bool in_brackets = false;
  std::size_t at = 0;
  while ((at = expression.find_first_not_of(" \t\r\n", at)) != std::string_view::npos) {
    if (expression[at] == '#') {
      at = expression.find_first_of("\r\n", at);
      continue;
    }
    Result<Token> token = read_token(expression.substr(at), in_brackets);
    if (!token) return fail(parse_error(expression, at, token.error().message()));
    if (token->text == "[" || token->text == "]") in_brackets = token->text == "[";
    token->position = at;
    at += token->text.size();
    tokens.push_back(*std::move(token));
  }
  tokens.push_back({.kind = Token::Kind::kEnd, .position = expression.size()});
  return tokens;
}

Error parse_error(std::string_view expression, std::size_t position, std::string_view message) {
  const std::string_view before = expression.substr(0, position);
  const std::size_t newline = before.rfind('\n');
  const std::size_t column = newline == std::string_view::npos ? position + 1 : position - newline;
  return Error::invalid_argument("{}:{}: parse error: {}", std::ranges::count(before, '\n') + 1, column, message);
}

}  // namespace skerry::platform::collector::promql
