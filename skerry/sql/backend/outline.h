// SPDX-License-Identifier: Apache-2.0
//
// The rough structure of a statement in any dialect: its brackets, clauses, tables and operands. It accepts any text.
// Positions are indexes of tokens, and -1 stands for none. Pure.
#pragma once

#include "skerry/sql/backend/tokens.h"

namespace skerry::sql::internal {

class Outline {
 public:
  struct Range {
    int first, last;
  };
  struct Context {
    int opener = -1;  // the enclosing parenthesis or CASE
    int closer = -1;  // if the token itself is one
    int clause = -1;  // within that
    int scope = -1;   // the nearest SELECT
    int item = 0;     // counts the commas before it
  };
  struct Table {
    std::string text, name, alias;
    int scope = -1;
    int select = -1;  // of a subquery or a WITH
  };

  /// Joins the characters of each number and operator into one token.
  explicit Outline(std::span<const Token> parts);

  const Token& at(int i) const;
  Context context(int i) const;
  bool is_identifier(int i) const;
  bool is_comparison(int i) const;
  /// Any other operator.
  bool is_operator(int i) const;
  /// An operand is a name, a literal, a call or something in brackets.
  int operand_end(int first) const;
  int operand_start(int last) const;
  /// Adds the operators and operands on both sides, up to a comparison.
  Range widen(Range range) const;
  Range expression_from(int first) const { return widen({first, operand_end(first)}); }
  Range expression_to(int last) const { return widen({operand_start(last), last}); }
  /// Of the list that starts at `first`.
  Range item(int first, int index) const;

  std::vector<Token> tokens;
  std::vector<Table> tables;
  /// The names that a SELECT gives to its expressions.
  std::vector<int> aliases;
  /// Of an INSERT or a CALL: the table or procedure, and the first name of a column.
  std::string target;
  int target_columns = -1;

 private:
  bool ends_operand(int i) const;
  void find_names(int i);
  void add_table(int i, bool is_target);

  std::vector<Context> contexts_;
  std::vector<int> with_names_;
};

}  // namespace skerry::sql::internal
