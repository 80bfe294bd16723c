// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/backend/outline.h"

#include <algorithm>

#include "skerry/base/internal/text.h"

namespace skerry::sql::internal {
namespace {

constexpr int kMaxOperands = 32;

bool starts_clause(const Token& token) {
  return token.is({"SELECT", "FROM", "JOIN", "ON", "WHERE", "SET", "VALUES", "UPDATE", "BY", "HAVING", "RETURNING"});
}

bool continues_token(std::string_view text, std::string_view next) {
  if (text.data() + text.size() != next.data()) return false;
  if (Token{text}.is_number()) return Token{next}.is_number() || next == ".";
  return (std::string_view("<>=!@#&|~:-").contains(text.back()) && Token{next}.is({"<", ">", "=", "&", "|", ":"})) ||
         (text == "<" && next == "@");
}

}  // namespace

Outline::Outline(std::span<const Token> parts) {
  for (const Token& part : parts) {
    if (tokens.empty() || !continues_token(tokens.back().text, part.text)) {
      tokens.push_back(part);
    } else {
      tokens.back().text = {tokens.back().text.data(), tokens.back().text.size() + part.text.size()};
    }
  }
  std::vector<Context> open(1);
  for (int i = 0; i < std::ssize(tokens); ++i) {
    contexts_.push_back(open.back());
    Context& here = open.back();
    if (at(i).is({"SELECT"})) here.scope = i;
    if (at(i).is({"(", "[", "CASE"})) {
      open.push_back({.opener = i, .scope = here.scope});
    } else if (open.size() > 1 && (at(here.opener).is({"CASE"}) ? at(i).is({"END"}) : at(i).is({")", "]"}))) {
      contexts_[static_cast<std::size_t>(here.opener)].closer = i;
      open.pop_back();
    } else if ((starts_clause(at(i)) && !at(i - 1).is({"DISTINCT"}) && !is_comparison(i - 1) && !is_operator(i - 1)) ||
               (at(i).is({"FROM"}) && at(i - 1).text == "*") || (at(i).is({"VALUE"}) && at(i + 1).text == "(")) {
      here.clause = i;
      here.item = 0;
      if (at(i - 1).is({"KEY", "DO"})) here.scope = -1;  // the UPDATE of an upsert
    } else if (at(i).text == ",") {
      ++here.item;
    }
  }
  for (int i = 0; i < std::ssize(tokens); ++i) find_names(i);
}

void Outline::find_names(int i) {
  const Context here = context(i);
  if (at(i).is({"INSERT", "REPLACE", "MERGE", "CALL"}) && at(i + 1).text != "(" && here.clause < 0) {
    add_table(i + 1, true);
  } else if (at(i).is({"JOIN", "STRAIGHT_JOIN", "UPDATE"}) ||
             (at(i).is({"FROM"}) && (here.clause >= 0 || here.opener < 0)) ||
             (at(i).text == "," && at(here.clause).is({"FROM", "JOIN", "ON", "UPDATE"}))) {
    add_table(i + 1, false);
  } else if (at(i + 1).is({"AS"}) && at(i + 2).text == "(" && at(i + 3).is({"SELECT"})) {
    with_names_.push_back(i);
  } else if (at(here.clause).is({"SELECT"}) && (at(i - 1).is({"AS"}) || ends_operand(i - 1)) && is_identifier(i)) {
    aliases.push_back(i);
  }
}

void Outline::add_table(int i, bool is_target) {
  Table table;
  table.scope = context(i).scope;
  while (at(i).is({"IGNORE", "LOW_PRIORITY", "ONLY", "INTO", "("}) || at(i).is({"OR"}) || at(i - 1).is({"OR"})) ++i;
  if (at(i).is({"SELECT"})) {
    table.select = i;
    i = context(i - 1).closer;
  } else {
    if (!is_identifier(i) || at(i + 1).text == "=") return;
    for (table.text = at(i).text; at(i + 1).text == "."; i += 2) table.text.append(".") += at(i + 2).text;
    table.name = at(i).name();
    for (const int name : with_names_) {
      if (equals_ignoring_case(at(name).text, table.text)) table.select = name + 3;
    }
  }
  i += at(i + 1).is({"AS"}) ? 2 : 1;
  table.alias = at(i).name();
  if (is_target) {
    if (at(i - 1).is({"AS"})) ++i;
    target = table.text;
    target_columns = at(i).text == "(" && is_identifier(i + 1) && !at(0).is({"CALL"}) ? i + 1 : -1;
  }
  tables.push_back(std::move(table));
}

const Token& Outline::at(int i) const {
  static constexpr Token kNothing{" "};
  return i >= 0 && i < std::ssize(tokens) ? tokens[static_cast<std::size_t>(i)] : kNothing;
}

Outline::Context Outline::context(int i) const {
  return i >= 0 && i < std::ssize(contexts_) ? contexts_[static_cast<std::size_t>(i)] : Context();
}

bool Outline::is_identifier(int i) const {
  if (at(i).is({"END"})) return context(context(i).opener).closer != i;
  if (at(i).is({"INTERVAL"})) return is_comparison(i + 1) || at(i + 1).is({",", ")"});
  return (at(i).is_name() || at(i).text[0] == '`' || (at(i).text[0] == '[' && at(i).text.size() > 1)) &&
         !starts_clause(at(i)) &&
         !at(i).is(
             {"NULL", "AND", "OR", "NOT", "IS", "IN", "BETWEEN", "CASE", "WHEN", "THEN", "ELSE", "AS", "DISTINCT"});
}

bool Outline::is_comparison(int i) const { return at(i).is({"=", "<", ">", "<=", ">=", "<>", "!=", "==", "<=>"}); }

bool Outline::is_operator(int i) const {
  return (std::string_view("+-*/%^|&#~<>").contains(at(i).text[0]) && !is_comparison(i)) ||
         at(i).is({"::", "@>", "@", "COLLATE", "DIV"});
}

bool Outline::ends_operand(int i) const {
  if (at(i).is_word()) return is_identifier(i) || at(i).is({"END", "NULL"}) || at(i - 1).text == "::";
  return !is_operator(i) && !is_comparison(i) && !at(i).is({"(", "[", ",", ".", " ", "=>", ":="});
}

int Outline::operand_end(int first) const {
  int i = first;
  while (at(i).is({"-", "+"})) ++i;
  if (at(i).is_word() && !at(i).is({"CASE"}) && at(i + 1).text[0] == '\'') return i + 1;
  while (at(i + 1).text == ".") i += 2;
  if (is_identifier(i) && at(i + 1).is({"(", "["})) ++i;
  while (at(context(i).closer + 1).is({"FILTER", "OVER"}) && context(i).closer > i &&
         at(context(i).closer + 2).text == "(")
    i = context(i).closer + 2;
  return std::max(i, context(i).closer);
}

int Outline::operand_start(int last) const {
  int i = last >= 0 && context(context(last).opener).closer == last ? context(last).opener : last;
  while (at(i).text == "(" && at(i - 1).is({"FILTER", "OVER"}) && at(i - 2).text == ")") i = context(i - 2).opener;
  if (at(i).is_word() && at(i - 2).is({"INTERVAL"}) && !is_identifier(i - 2) && ends_operand(i - 1)) return i - 2;
  if ((at(i).is({"(", "["}) && is_identifier(i - 1)) ||
      (at(i).text[0] == '\'' && at(i - 1).is({"INTERVAL", "DATE", "TIME", "TIMESTAMP"})))
    --i;
  while (at(i - 1).text == ".") i -= 2;
  return i;
}

Outline::Range Outline::widen(Range range) const {
  for (int n = 0; n < kMaxOperands && is_operator(range.first - 1); ++n)
    range.first = ends_operand(range.first - 2) ? operand_start(range.first - 2) : range.first - 1;
  for (int n = 0; n < kMaxOperands && is_operator(range.last + 1); ++n) range.last = operand_end(range.last + 2);
  return range;
}

Outline::Range Outline::item(int first, int index) const {
  for (; index > 0; first = std::max(first, context(first).closer) + 1) {
    if (at(first).is({")", " "})) return {-1, -1};
    if (at(first).text == ",") --index;
  }
  return expression_from(at(first).is({"DISTINCT"}) ? first + 1 : first);
}

}  // namespace skerry::sql::internal
