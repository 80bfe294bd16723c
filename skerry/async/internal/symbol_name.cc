// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/symbol_name.h"

#include <algorithm>

namespace skerry::internal {
namespace {

constexpr std::string_view kAnonymous = "_GLOBAL__N_1";

bool is_digit(char c) { return c >= '0' && c <= '9'; }
bool is_lower(char c) { return c >= 'a' && c <= 'z'; }

// Parses just enough of the grammar to skip the omitted parts.
class SymbolReader {
 public:
  SymbolReader(std::string_view rest, std::span<char> out) : rest_(rest), out_(out) {}

  std::string_view written() const { return {out_.data(), size_}; }

  /// <name>
  bool read_name() {
    if (take("N")) return read_nested();
    if (take("Z")) return read_local();
    if (peek() == 'S' && !read_component()) return false;
    return read_component() && (peek() != 'I' || read_component());
  }

 private:
  char peek() const { return rest_.empty() ? '\0' : rest_.front(); }
  bool take(std::string_view prefix) {
    if (!rest_.starts_with(prefix)) return false;
    rest_.remove_prefix(prefix.size());
    return true;
  }
  char next() {
    const char c = peek();
    if (!rest_.empty()) rest_.remove_prefix(1);
    return c;
  }

  void write(std::string_view part) {
    last_ = part;
    if (size_ > 0) append("::");
    append(part);
  }
  void append(std::string_view text) {
    const std::size_t count = std::min(text.size(), out_.size() - size_);
    std::copy_n(text.begin(), count, out_.begin() + static_cast<std::ptrdiff_t>(size_));
    size_ += count;
  }

  bool read_nested() {
    while (take("r") || take("V") || take("K") || take("R") || take("O")) continue;
    while (!take("E")) {
      if (!read_component()) return false;
    }
    return true;
  }

  // The enclosing function's name, its parameters, then the local name.
  bool read_local() {
    if (!read_name() || !skip_to_end()) return false;
    return take("s") || read_name();
  }

  bool read_component() {
    const char c = peek();
    if (is_digit(c)) return read_identifier();
    if (is_lower(c)) return read_operator();
    next();
    switch (c) {
      case 'L':  // internal linkage
        return read_component();
      case 'I':
        return skip_to_end();
      case 'B':  // an ABI tag
        return !skip_identifier().empty();
      case 'S':
        if (peek() == 't') write("std");
        return skip_substitution();
      case 'C':
      case 'D':
        next();
        append(c == 'C' ? "::" : "::~");
        append(last_);
        return true;
      case 'U':
        return read_unnamed();
      default:
        return false;
    }
  }

  bool read_identifier() {
    const std::string_view identifier = skip_identifier();
    if (identifier.empty()) return false;
    // Clang's name for a lambda that is not visible outside its file.
    const bool is_lambda = identifier.starts_with("$_");
    write(is_lambda ? "lambda" : identifier == kAnonymous ? "(anonymous namespace)" : identifier);
    return true;
  }

  // A lambda's call operator adds no information.
  bool read_operator() {
    const bool is_call = take("cl");
    if (!is_call) rest_.remove_prefix(std::min<std::size_t>(rest_.size(), 2));
    if (!is_call || last_ != "lambda") write(is_call ? "operator()" : "operator");
    return true;
  }

  bool read_unnamed() {
    if (next() == 'l' && !skip_to_end()) return false;
    write("lambda");
    return skip_past('_');
  }

  std::string_view skip_identifier() {
    std::size_t length = 0;
    while (is_digit(peek()) && length < rest_.size()) length = length * 10 + static_cast<std::size_t>(next() - '0');
    if (length > rest_.size()) return {};
    const std::string_view identifier = rest_.substr(0, length);
    rest_.remove_prefix(length);
    return identifier;
  }

  bool skip_past(char last) {
    const std::size_t found = rest_.find(last);
    if (found == std::string_view::npos) return false;
    rest_.remove_prefix(found + 1);
    return true;
  }

  // St, Sa and similar, or S_, S0_ and so on.
  bool skip_substitution() { return is_lower(peek()) ? next() != '\0' : skip_past('_'); }

  // Skips template arguments, parameters and so on, up to the matching E.
  bool skip_to_end() {
    for (int depth = 1; depth > 0;) {
      if (rest_.empty()) return false;
      if (is_digit(peek())) {
        if (skip_identifier().empty()) return false;
        continue;
      }
      switch (next()) {
        case 'E':
          --depth;
          break;
        case 'N':
        case 'I':
        case 'X':
        case 'J':
        case 'F':
        case 'Z':
          ++depth;
          break;
        case 'L':
          if (!skip_literal()) return false;
          break;
        case 'S':
          if (!skip_substitution()) return false;
          break;
        case 'T':
        case 'A':
          if (!skip_past('_')) return false;
          break;
        case 'D':
          if (const char kind = next(); kind == 't' || kind == 'T') ++depth;
          break;
        case 'U':
          if (next() == 'l' && !skip_to_end()) return false;
          if (!skip_past('_')) return false;
          break;
        default:
          break;
      }
    }
    return true;
  }

  // A non-type template argument: type, digits, E. Or a symbol, which has its own terminator.
  bool skip_literal() {
    if (take("_Z")) return skip_to_end();
    if (is_digit(peek())) {
      if (skip_identifier().empty()) return false;
    } else if (take("N")) {
      if (!skip_to_end()) return false;
    } else if (take("S")) {
      if (!skip_substitution()) return false;
    }
    return skip_past('E');
  }

  std::string_view rest_;
  std::span<char> out_;
  std::size_t size_ = 0;
  std::string_view last_;
};

}  // namespace

std::string_view readable_symbol(std::string_view symbol, std::span<char, kMaxSymbolName> buffer) {
  if (symbol.starts_with("_Z")) {
    SymbolReader reader(symbol.substr(2), buffer);
    if (reader.read_name()) return reader.written();
  }
  // The parts that a function was split into are called .cold, .resume, .actor and so on.
  return symbol.substr(0, symbol.find('.'));
}

}  // namespace skerry::internal
