// SPDX-License-Identifier: Apache-2.0
//
// Splits SQL text into tokens and finds its placeholders. It knows each engine's quotes and comments, but not its
// grammar: the engine reports syntax errors. Pure.
#pragma once

#include <cstddef>
#include <initializer_list>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/sql/options.h"

namespace skerry::sql::internal {

bool continues_word(char c);

struct Token {
  /// Never empty.
  std::string_view text;
  int depth = 0;  // of parentheses

  /// The keywords are in upper case.
  bool is(std::initializer_list<std::string_view> keywords) const;
  bool is_word() const;
  bool is_number() const { return text[0] >= '0' && text[0] <= '9'; }
  bool is_name() const { return is_word() || text[0] == '"'; }
  /// The text, without the quotes of a name.
  std::string name() const;
  bool is_write() const { return is({"INSERT", "UPDATE", "DELETE", "MERGE"}); }
  /// $1, $2 and so on.
  bool is_native_placeholder() const;
};

/// Leaves out white space and comments. The tokens point into `sql`.
std::vector<Token> tokenize(std::string_view sql, Engine engine);
/// Removes and returns the next token, comment or white space. Precondition: `sql` is not empty.
std::string_view take_token(std::string_view& sql, Engine engine);
bool is_space_or_comment(std::string_view text, Engine engine);
/// Whether the first token is this keyword, in upper case. It does not read the rest.
bool starts_with_keyword(std::string_view sql, Engine engine, std::string_view keyword);

/// The name behind the first INTO, as it is written, with its schema. Empty if there is none.
std::string_view inserted_table(std::span<const Token> tokens);

/// Copies a text with some of its tokens replaced.
class Rewriter {
 public:
  explicit Rewriter(std::string_view sql) : rest_(sql) {}
  /// Precondition: the token follows those that were replaced before.
  void replace(const Token& token, std::string_view replacement);
  std::string finish() &&;

 private:
  std::string_view rest_;
  std::string done_;
};

struct Placeholder {
  /// The index of its token.
  std::size_t token = 0;
  /// The argument that it stands for, counted from 1.
  std::size_t number = 0;
};

/// A bare `?` has the number after the highest one so far, and so has a new name such as `:id` on SQLite. Fails if a
/// statement for SQLite mixes `$N` with other forms, so that the number of an argument is in doubt.
Result<std::vector<Placeholder>> find_placeholders(std::span<const Token> tokens, Engine engine);

}  // namespace skerry::sql::internal
