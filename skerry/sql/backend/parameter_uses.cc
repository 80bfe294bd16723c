// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/backend/parameter_uses.h"

#include <algorithm>

#include "skerry/base/internal/text.h"

namespace skerry::sql::internal {
namespace {

bool is_comparison(const Token& token) { return token.is({"=", "<", ">", "!"}); }
bool is_operator(const Token& token) { return std::string_view("+-*/%^|&#@~<>=![").contains(token.text[0]); }
bool starts_clause(const Token& token) {
  return token.is({"SELECT", "FROM", "JOIN", "ON", "WHERE", "SET", "VALUES", "UPDATE", "BY", "HAVING", "RETURNING"});
}
bool is_identifier(const Token& token) {
  return (token.is_name() || token.text[0] == '`') && !starts_clause(token) && !token.is({"END", "INTERVAL", "NULL"});
}

class UseFinder {
 public:
  explicit UseFinder(std::span<const Token> tokens) : tokens_(tokens) {
    std::vector<Context> open(1);
    for (int i = 0; i < std::ssize(tokens); ++i) {
      contexts_.push_back(open.back());
      Context& here = open.back();
      const Token& token = at(i);
      if (token.is({"SELECT"})) here.scope = i;
      if (token.is({"FROM", "JOIN", "UPDATE", "INTO"}) || (token.text == "," && at(here.clause).is({"FROM", "UPDATE"})))
        add_table(i + 1, here.scope);
      if (token.is({"(", "[", "CASE"})) {
        open.push_back({.opener = i, .scope = here.scope});
      } else if (token.is({")", "]", "END"}) && open.size() > 1) {
        contexts_[static_cast<std::size_t>(here.opener)].closer = i;
        open.pop_back();
      } else if (starts_clause(token)) {
        here.clause = i;
        here.item = 0;
        if (at(i - 1).is({"KEY"})) here.scope = -1;  // ON DUPLICATE KEY UPDATE
      } else if (token.text == ",") {
        ++here.item;
      }
    }
  }

  ParameterUse use_at(int i) const {
    ParameterUse use;
    use.place = locate(i, i, use);
    use.is_concatenated = at(i - 1).text == "|" || at(i + 1).text == "|";
    if (is_item(i, i)) use.function = upper_case(at(context(i).opener - 1).text);
    if (at(i - 1).is({"INTERVAL"})) use.unit = upper_case(at(i + 1).text);
    if (at(i - 2).is({"CAST"}) && at(i + 1).is({"AS"})) use.cast = upper_case(at(i + 2).text);
    const bool is_limit = at(i - 1).is({"LIMIT", "OFFSET"}) && !is_operator(at(i + 1));
    if (!use.cast.empty() || at(i + 1).text == ":" || is_limit) use.place = Place::kStored;
    return use;
  }

 private:
  using Place = ParameterUse::Place;
  static constexpr int kMaxNesting = 16;
  // The members are indexes of tokens, or -1.
  struct Context {
    int opener = -1;  // the enclosing parenthesis or CASE
    int closer = -1;  // if the token itself is one
    int clause = -1;  // within that
    int scope = -1;   // the nearest SELECT
    int item = 0;     // counts the commas before it
  };
  struct Table {
    std::string text, name, alias;
    int scope;
  };

  const Token& at(int i) const {
    static constexpr Token kNothing{" "};
    return i >= 0 && i < std::ssize(tokens_) ? tokens_[static_cast<std::size_t>(i)] : kNothing;
  }
  Context context(int i) const {
    return i >= 0 && i < std::ssize(contexts_) ? contexts_[static_cast<std::size_t>(i)] : Context();
  }
  bool is_item(int first, int last) const { return at(first - 1).is({"(", ","}) && at(last + 1).is({")", ","}); }

  void add_table(int i, int scope) {
    const bool is_target = at(i - 1).is({"INTO"}) && scope < 0;
    while (at(i).is({"IGNORE", "LOW_PRIORITY", "ONLY"})) ++i;
    if (!is_identifier(at(i)) || at(i + 1).text == "=") return;
    std::string text(at(i).text);
    for (; at(i + 1).text == "."; i += 2) text.append(".") += at(i + 2).text;
    tables_.push_back({text, at(i).name(), at(i + (at(i + 1).is({"AS"}) ? 2 : 1)).name(), scope});
    if (!is_target) return;
    target_ = std::move(text);
    target_columns_ = at(i + 1).text == "(" ? i + 2 : -1;
  }

  // Notes the operand whose last token is `i`. Returns whether it is a column.
  bool meet(int i, ParameterUse& use) const {
    if (at(i).text == ")") {
      const int opener = context(i).opener;
      use.other_function = upper_case(at(opener - 1).text);
      if (at(opener - 1).is({"MIN", "MAX", "COALESCE", "IFNULL"})) meet(end_of_name(opener + 1), use);
    }
    if (!is_identifier(at(i)) || at(i - 1).is({":", "@"})) return false;
    use.column = at(i).name();
    use.tables.clear();
    const std::string owner = at(i - 1).text == "." ? at(i - 2).name() : "";
    for (int scope = context(i).scope;; scope = context(context(scope).opener).scope) {
      for (const Table& table : tables_) {
        if (table.scope == scope && (owner.empty() || owner == table.name || owner == table.alias))
          use.tables.push_back(table.text);
      }
      if (scope < 0) return true;
    }
  }

  // -1 unless a name starts at `i`.
  int end_of_name(int i) const {
    while (at(i + 1).text == ".") i += 2;
    return is_identifier(at(i)) ? i : -1;
  }

  Place store(int item, ParameterUse& use) const {
    use.tables = {target_};
    if (target_columns_ < 0) use.position = static_cast<std::size_t>(item);
    use.column = target_columns_ < 0 ? "" : at(target_columns_ + 2 * item).name();
    return Place::kStored;
  }

  Place compare(int operand, ParameterUse& use) const {
    return meet(at(operand).is({"NOT"}) ? operand - 1 : operand, use) ? Place::kCompared : Place::kComputed;
  }

  Place locate_operand(int first, int last, ParameterUse& use) const {
    int left = first - 1, right = last + 1;
    if (at(left).is({"+", "-"}) && !at(right).is({"*", "/"})) {
      use.is_added = true;
      meet(left - 1, use);
      return Place::kComputed;
    }
    while (is_comparison(at(left))) --left;
    while (is_comparison(at(right))) ++right;
    if (is_operator(at(left)) || is_operator(at(right))) return Place::kComputed;
    if (left == first - 1) {
      const int name = end_of_name(right);
      return compare(name >= 0 && at(name + 1).text == "(" ? context(name + 1).closer : name, use);
    }
    if (!meet(left, use)) return Place::kComputed;
    return at(context(first).clause).is({"SET", "UPDATE"}) ? Place::kStored : Place::kCompared;
  }

  // An item of a row, as in `(a, b) > (?, ?)` or `(a, b) in ((?, ?))`.
  Place locate_in_row(const Context& row, ParameterUse& use) const {
    int left = row.opener - 1;
    if (const int list = context(row.opener).opener; at(list - 1).is({"IN"}) && at(left).is({"(", ","}))
      left = list - 2;
    while (is_comparison(at(left)) || at(left).is({"NOT"})) --left;
    if (at(left).text != ")") return Place::kComputed;
    int name = end_of_name(context(left).opener + 1);
    for (int item = 0; item < row.item && name >= 0; ++item)
      name = at(name + 1).text == "," ? end_of_name(name + 2) : -1;
    const Place place = compare(name, use);
    return place == Place::kCompared && at(context(row.opener).clause).is({"SET"}) ? Place::kStored : place;
  }

  // Of the expression with these first and last tokens.
  Place locate(int first, int last, ParameterUse& use, int nesting = 0) const {
    if (last < 0 || nesting > kMaxNesting) return Place::kComputed;
    const Token& before = at(first - 1);
    if (is_operator(before) || is_operator(at(last + 1))) return locate_operand(first, last, use);
    if (before.is({"BETWEEN"})) return compare(first - 2, use);
    if (before.is({"AND"}) && at(first - 3).is({"BETWEEN"})) return compare(first - 4, use);
    const Context here = context(first), outer = context(here.opener);
    const Token& function = at(here.opener - 1);
    if (before.is({"SELECT", ","}) && at(here.clause).is({"SELECT"}) &&
        !at(last + 1).is({"IS", "IN", "NOT", "BETWEEN"})) {
      if (here.opener >= 0) return Place::kComputed;
      return target_.empty() ? Place::kSelected : store(here.item, use);
    }
    if (before.is({"WHEN"})) meet(at(here.opener + 1).is({"WHEN"}) ? -1 : end_of_name(here.opener + 1), use);
    if (before.is({"THEN", "ELSE"})) locate(here.opener, outer.closer, use, nesting + 1);
    if (!is_item(first, last)) return Place::kComputed;
    if (function.is({"IN"})) return compare(here.opener - 2, use);
    if (at(outer.clause).is({"VALUES"}) && outer.opener < 0 && !target_.empty()) return store(here.item, use);
    if (!function.is({"COALESCE", "IFNULL", "NULLIF", "GREATEST", "LEAST", "IF", "FIELD"}))
      return locate_in_row(here, use);
    if (function.is({"IF"}) || !meet(end_of_name(here.item == 0 ? last + 2 : here.opener + 1), use))
      locate(here.opener - 1, outer.closer, use, nesting + 1);
    return Place::kComputed;
  }

  std::span<const Token> tokens_;
  std::vector<Context> contexts_;
  std::vector<Table> tables_;
  // Of an INSERT.
  std::string target_;
  int target_columns_ = -1;
};

}  // namespace

std::vector<ParameterUse> find_parameter_uses(std::span<const Token> tokens, Engine engine) {
  const std::vector<Placeholder> placeholders = *find_placeholders(tokens, engine);
  const UseFinder finder(tokens);
  std::vector<ParameterUse> uses;
  for (const Placeholder& placeholder : placeholders) {
    if (placeholder.number == 0) continue;  // the server refuses it
    uses.push_back(finder.use_at(static_cast<int>(placeholder.token)));
    uses.back().argument = placeholder.number - 1;
  }
  return uses;
}

}  // namespace skerry::sql::internal
