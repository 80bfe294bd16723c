// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/backend/parameter_uses.h"

#include <algorithm>

#include "skerry/base/internal/text.h"
#include "skerry/sql/backend/outline.h"

namespace skerry::sql::internal {
namespace {

// The microseconds in `second`, `secs`, `' seconds'`, `'1 second'` and so on, or zero.
std::int64_t unit_named(std::string_view text) {
  text = trim(text, "' ");
  if (text.starts_with('1')) text = trim(text.substr(1));
  if (text.size() > 2 && to_upper(text.back()) == 'S') text.remove_suffix(1);
  constexpr std::int64_t kSecond = 1'000'000, kDay = 86'400 * kSecond, kMonth = 2'629'746 * kSecond;
  const Token name{text};
  if (name.is({"MICROSECOND", "US"})) return 1;
  if (name.is({"MILLISECOND", "MS"})) return 1'000;
  if (name.is({"SECOND", "SEC", "S"})) return kSecond;
  if (name.is({"MINUTE", "MIN"})) return 60 * kSecond;
  if (name.is({"HOUR"})) return 3'600 * kSecond;
  if (name.is({"DAY"})) return kDay;
  if (name.is({"WEEK"})) return 7 * kDay;
  if (name.is({"MONTH"})) return kMonth;
  if (name.is({"QUARTER"})) return 3 * kMonth;
  return name.is({"YEAR"}) ? 12 * kMonth : 0;
}

bool picks_by_order(const Token& function) { return function.is({"GREATEST", "LEAST", "MIN", "MAX"}); }
bool picks_an_argument(const Token& function) {
  return picks_by_order(function) || function.is({"COALESCE", "IFNULL", "NULLIF", "IF", "IIF", "ANY", "ALL", "ARRAY"});
}
bool keeps_unit(const Token& function) { return function.is({"SUM", "AVG", "TOTAL", "ABS", "ROUND", "FLOOR", "CEIL"}); }

Operand result_of(const Token& function) {
  if (function.is({"TIMEDIFF", "TIME", "SEC_TO_TIME", "CURTIME", "MAKETIME", "ADDTIME", "SUBTIME"}))
    return Operand::kTime;
  if (function.is({"NOW", "UTC_TIMESTAMP", "SYSDATE", "CURDATE", "DATE", "DATETIME"})) return Operand::kDate;
  if (function.is({"COUNT", "LENGTH"})) return Operand::kNumber;
  return function.is({"UUID_TO_BIN", "UNHEX"}) ? Operand::kSixteenBytes : Operand::kUnknown;
}

// Follows one placeholder. The nearest evidence wins.
class UseFinder {
 public:
  explicit UseFinder(const Outline& text) : text_(text) {}

  ParameterUse find(int i) && {
    placeholder_ = at(i).text;
    for (Next value = Range{i, i}; value && --steps_left_ > 0; is_direct_ = false) {
      value = leave_operators(*value);
      if (!value || compare(*value)) break;
      value = leave_brackets(*value);
    }
    use_.is_offset = has_sum_ && may_meet_clock_;
    use_.is_cast = at(i + 1).text == "::" || (at(i - 2).is({"CAST"}) && at(i + 1).is({"AS"}));
    use_.is_in_division &= !use_.is_cast;
    if (use_.is_cast || (at(i - 1).is({"LIMIT", "OFFSET"}) && !text_.is_operator(i + 1))) use_.place = Place::kStored;
    for (const Outline::Table& table : text_.tables) {
      if (!use_.has_column() && table.select < 0 && --steps_left_ > 0) use_.tables.push_back(table.text);
    }
    return std::move(use_);
  }

 private:
  using Place = ParameterUse::Place;
  using Range = Outline::Range;
  // The larger expression that has the meaning of the value, if any.
  using Next = std::optional<Range>;

  const Token& at(int i) const { return text_.at(i); }
  bool is_settled() const { return use_.has_column() || use_.unit != 0 || use_.type > Operand::kNumber; }
  void note_place(Place place) { use_.place = is_direct_ ? place : Place::kComputed; }
  void note_type(Operand type) {
    if (!is_settled()) use_.type = type;
  }
  // A factor may be the program's own conversion, as in `interval ? / 1000 second`.
  void note_unit(std::string_view name) {
    if (use_.unit == 0 && !is_scaled_) use_.unit = unit_named(name);
  }
  // Returns whether the value keeps its meaning.
  bool note_cast(int type) {
    note_type(operand_of(at(type).text));
    return operand_of(at(type).text) == Operand::kNumber;
  }

  bool meet_alias(const std::string& name, int scope) {
    const auto alias = std::ranges::find_if(text_.aliases, [&](int i) {
      return text_.context(i).scope == scope && equals_ignoring_case(at(i).name(), name);
    });
    if (alias == text_.aliases.end()) return false;
    is_direct_ = false;
    use_.tables.clear();
    meet(text_.expression_to(*alias - (at(*alias - 1).is({"AS"}) ? 2 : 1)));
    return true;
  }

  // Adds the tables that may own the column. Returns true if it is the alias of an expression instead.
  bool search_scope(const std::string& name, const std::string& owner, int scope) {
    for (const bool is_derived : {false, true}) {
      for (const Outline::Table& table : text_.tables) {
        if (table.scope != scope || (table.select >= 0) != is_derived || --steps_left_ <= 0) continue;
        if (!owner.empty() && !equals_ignoring_case(owner, table.name) && !equals_ignoring_case(owner, table.alias))
          continue;
        if (!is_derived) use_.tables.push_back(table.text);
        if (is_derived && (meet_alias(name, table.select) || search_scope(name, "", table.select))) return true;
      }
    }
    return false;
  }

  void meet_column(int i) {
    if (is_settled()) return;
    const std::string name = at(i).name();
    const std::string owner = at(i - 1).text == "." && !at(i - 2).is({"EXCLUDED"}) ? at(i - 2).name() : "";
    int scope = text_.context(i).scope;
    if (owner.empty() && at(text_.context(i).clause).is({"HAVING", "BY"}) && meet_alias(name, scope)) return;
    for (;; scope = text_.context(text_.context(scope).opener).scope) {
      if (search_scope(name, owner, scope)) return;
      if (scope < 0) break;
    }
    use_.column = name;
  }

  void meet_arguments(int opener) {
    const int first = at(opener - 1).is({"IF", "IIF"}) ? 1 : 0;
    for (const int index : {first, first + 1}) meet(text_.item(opener + 1, index));
  }

  void meet_call(int opener, int closer) {
    const Token &function = at(opener - 1), &first = at(opener + 1);
    const bool is_number = keeps_unit(function) || (function.is({"CAST"}) && note_cast(cast_type(opener, closer)));
    use_.is_arithmetic |= is_number;
    use_.meets_call = true;
    if (is_number || picks_an_argument(function)) return meet_arguments(opener);
    use_.meets_unknown = may_meet_clock_ = true;
    if (function.is({"TIMESTAMPDIFF"})) note_unit(first.text);
    if (function.is({"DATEDIFF", "JULIANDAY"})) note_unit("day");
    if (function.is({"UNIX_TIMESTAMP", "UNIXEPOCH", "TIME_TO_SEC"}) ||
        (function.is({"EXTRACT", "DATE_PART"}) && first.is({"EPOCH", "'EPOCH'"})) ||
        (function.is({"STRFTIME"}) && first.text == "'%s'"))
      note_unit("second");
    note_type(result_of(function));
  }

  int cast_type(int opener, int closer) const {
    while (closer > opener && !at(closer - 1).is({"AS"})) --closer;
    return closer;
  }

  void meet_branches(int opener) {
    for (int i = opener + 1; i < text_.context(opener).closer && i < opener + kMaxSteps / 4; ++i) {
      if (at(i).is({"THEN", "ELSE"}) && text_.context(i).opener == opener) meet(text_.expression_from(i + 1));
    }
  }

  void meet_operand(int first, int last) {
    if (at(first).text[0] == '?' || at(first).is_native_placeholder())
      may_meet_clock_ |= placeholder_ == "?" || placeholder_ != at(first).text;
    use_.meets_day |= at(first).is({"CURRENT_DATE"}) || (at(first).is({"DATE"}) && last > first);
    if (at(first).is({"CURRENT_TIMESTAMP", "CURRENT_DATE", "LOCALTIMESTAMP"})) return note_type(Operand::kDate);
    if (text_.is_identifier(last)) return meet_column(last);
    if (at(first).is_number()) return note_type(Operand::kNumber);
    is_direct_ = false;
    if (at(first).is({"CASE"})) return meet_branches(first);
    if (at(first).text == "(") return meet(text_.item(first + (at(first + 1).is({"SELECT"}) ? 2 : 1), 0));
    if (at(first + 1).text == "(" && last > first) last = text_.context(first + 1).closer;  // without FILTER and OVER
    if (at(last).text == ")") return meet_call(text_.context(last).opener, last);
    use_.meets_unknown |= at(last).text.ends_with('\'');
  }

  // Notes an expression that has the same meaning as the value.
  void meet(Range other) {
    if (other.first < 0 || (other.first <= value_.first && value_.last <= other.last)) return;
    for (int i = other.first; i <= other.last && --steps_left_ > 0;) {
      for (; at(i).is({"-", "+"}); ++i) use_.is_arithmetic = true;
      const int last = text_.operand_end(i);
      int next = last + 1;
      use_.is_collated |= at(next).is({"COLLATE"});
      if (at(next).is({"COLLATE"}) || (at(next).text == "::" && note_cast(next + 1)))
        next = text_.operand_end(next + 1) + 1;
      if (i > other.last) return;
      if (text_.is_operator(i) || (next <= other.last && !at(next).is({"+", "-", "*", "/", "%"}))) {
        use_.meets_unknown = may_meet_clock_ = true;
        return;
      }
      use_.is_arithmetic |= next <= other.last;
      has_sum_ |= next <= other.last && at(next).is({"+", "-"});
      use_.meets_difference |= next < other.last && at(next).text == "-" && text_.is_identifier(next + 1);
      const bool is_factor = at(i - 1).is({"*", "/"}) || at(next).is({"*", "/"});
      const bool was_scaled = std::exchange(is_scaled_, is_scaled_ || is_factor);
      meet_operand(i, last);
      is_scaled_ = was_scaled;
      i = next + 1;
    }
  }

  Next leave_operators(Range value) {
    const Range whole = text_.widen(value);
    is_direct_ &= whole.first == value.first && whole.last == value.last;
    auto& [first, last] = value;
    use_.is_collated |= at(last + 1).is({"COLLATE"});
    const bool is_converted = at(last + 1).text == "::" && !note_cast(last + 2);
    if (at(last + 1).is({"::", "COLLATE"})) last = text_.operand_end(last + 2);
    use_.may_be_key |= at(first - 1).is({"->", "->>", "-"});
    use_.is_concatenated = at(first - 1).text == "||" || at(last + 1).text == "||";
    if (at(last + 1).text == "||" && at(last + 2).text.starts_with("' ")) note_unit(at(last + 2).text);
    if (is_converted || use_.is_concatenated) return std::nullopt;
    const Range bare = value;
    use_.is_in_division |= at(first - 1).text == "/";
    while (first > whole.first && at(first - 1).is({"*", "/", "%"})) first = text_.operand_start(first - 2);
    for (; last < whole.last && at(last + 1).is({"*", "/", "%"}); last = text_.operand_end(last + 2))
      use_.is_in_division |= at(last + 1).text == "/";
    const int added = last - first - (bare.last - bare.first);
    const Token& factor = at(last > bare.last ? last : bare.first - 2);
    if (added > 0 && factor.text[0] == '\'') {  // ? * interval '1 second'
      if (added <= 3 && factor.text.starts_with("'1")) note_unit(factor.text);
      return std::nullopt;
    }
    if ((first > whole.first && !at(first - 1).is({"+", "-"})) || (last < whole.last && !at(last + 1).is({"+", "-"}))) {
      use_.meets_unknown = true;
      return std::nullopt;
    }
    is_scaled_ |= added > 0;
    use_.is_operand |= whole.first < bare.first || whole.last > bare.last;
    use_.is_arithmetic |= use_.is_operand;
    has_sum_ |= whole.first < first || whole.last > last;
    value_ = value;
    meet({whole.first, first - 2});
    meet({last + 2, whole.last});
    return value_ = whole;
  }

  // The comparison at `i` may have several words.
  Range left_of(int i) const {
    while (at(i - 1).is({"NOT", "IS", "DISTINCT"})) --i;
    return text_.expression_to(i - 1);
  }

  bool compare_with(Range other, int sign) {
    meet(other);
    const bool assigns = at(sign).text == "=" && at(text_.context(sign).clause).is({"SET", "UPDATE"});
    use_.is_compared |= !assigns;
    use_.is_ordered |= at(sign).is({"<", ">", "<=", ">=", "BETWEEN"});
    if (use_.has_column() && !use_.meets_unknown) note_place(assigns ? Place::kStored : Place::kCompared);
    return true;
  }

  // Returns whether the value ends in a comparison or an assignment.
  bool compare(Range value) {
    const int left = value.first - 1, right = value.last + (at(value.last + 1).is({"NOT"}) ? 2 : 1);
    if (at(left).is({">=", "<", "BETWEEN"}) || at(right).is({"<=", ">"})) use_.bound = ParameterUse::Bound::kStart;
    if (at(left).is({"<=", ">"}) || at(right).is({">=", "<"})) use_.bound = ParameterUse::Bound::kEnd;
    if (text_.is_comparison(left) || at(left).is({"BETWEEN", "IS"}) || at(left - 1).is({"IS"}) ||
        (at(left).is({"FROM"}) && at(left - 1).is({"DISTINCT"})))
      return compare_with(left_of(left), left);
    if (at(left).is({"AND"})) {
      const int between = text_.expression_to(left - 1).first - 1;
      if (at(between).is({"BETWEEN"})) {
        use_.bound = ParameterUse::Bound::kEnd;
        return compare_with(left_of(between), between);
      }
    }
    if (text_.is_comparison(right) || at(right).is({"IN", "BETWEEN"})) {
      const Range other = text_.expression_from(right + 1);
      is_direct_ &= text_.is_comparison(right);
      if (at(right).is({"BETWEEN"})) meet(text_.expression_from(other.last + 2));
      return compare_with(other, right);
    }
    if (const int subject = text_.context(left).opener + 1; at(left).is({"WHEN"}) && !at(subject).is({"WHEN"})) {
      is_direct_ = false;
      return compare_with(text_.expression_from(subject), left);
    }
    use_.is_null_test = at(right).is({"IS"}) && (at(right + 1).is({"NULL"}) || at(right + 2).is({"NULL"}));
    return at(right).is({"IS", "LIKE"});
  }

  void store(int item) {
    if (!at(0).is({"CALL"})) note_place(Place::kStored);
    if (is_settled()) return;
    use_.tables = {text_.target};
    if (text_.target_columns < 0)
      use_.position = static_cast<std::size_t>(item);
    else
      use_.column = at(text_.target_columns + 2 * item).name();
  }

  Next leave_brackets(Range value) {
    const Token &before = at(value.first - 1), &after = at(value.last + 1);
    const Outline::Context here = text_.context(value.first), outer = text_.context(here.opener);
    const Range group{text_.operand_start(outer.closer), outer.closer};
    const bool is_inserted = !text_.target.empty() && (outer.opener < 0 || at(outer.opener + 1).is({"INSERT"}));
    if (before.is({"INTERVAL"})) {
      note_unit(after.text);
      use_.is_rounded = true;
    } else if (before.is({"=>", ":="}) && at(here.opener - 1).is({"MAKE_INTERVAL"})) {
      note_unit(at(value.first - 2).text);
    } else if (before.is({"THEN", "ELSE"})) {
      meet_branches(here.opener);
      return group;
    } else if (before.is({"SELECT", "DISTINCT", ","}) && at(here.clause).is({"SELECT"})) {
      const bool is_with = at(here.opener - 1).is({"AS"}) && !at(here.opener + 1).is({"INSERT"});
      if (is_inserted && outer.clause < 0 && !is_with)
        store(here.item);
      else if (here.opener < 0)
        note_place(Place::kSelected);
      else if (at(here.opener - 1).is({"IN"}))
        compare_in_row(here);
      else
        return group;
    } else if (at(here.opener - 1).is({"CAST"}) && after.is({"AS"})) {
      if (note_cast(value.last + 2)) return group;
    } else if (before.is({"(", "[", ","}) && after.is({")", "]", ","}) && here.opener >= 0) {
      if (is_inserted && (at(outer.clause).is({"VALUES", "VALUE"}) || at(0).is({"CALL"})))
        store(here.item);
      else if (group.first < here.opener && !at(group.first).is({"ROW"}))
        return leave_call(here, group);
      else if (before.text == "(" && after.text == ")" && !at(here.opener - 1).is({"IN"}))
        return group;
      else
        compare_in_row(here);
    }
    return std::nullopt;
  }

  // As in `a in (?, ?)`, `(a, b) > (?, ?)` or `(a, b) in ((?, ?))`.
  void compare_in_row(const Outline::Context& row) {
    is_direct_ &= row.clause < 0;
    int sign = row.opener - 1;
    if (at(sign).is({"(", ","})) sign = text_.context(row.opener).opener - 1;
    if (!text_.is_comparison(sign) && !at(sign).is({"IN"})) return;
    const Range left = left_of(sign);
    const bool is_row = at(left.first).text == "(" && text_.context(left.last).item > 0;
    compare_with(is_row ? text_.item(left.first + 1, row.item) : left, sign);
  }

  Next leave_call(const Outline::Context& here, Range call) {
    const Token& function = at(here.opener - 1);
    if (picks_an_argument(function) || function.is({"FIELD"}) || (keeps_unit(function) && here.item == 0)) {
      use_.is_ranked |= picks_by_order(function);
      use_.is_ordered |= use_.is_ranked;
      use_.is_compared |= use_.is_ordered || function.is({"NULLIF", "FIELD"});
      meet_arguments(here.opener);
      return call;
    }
    use_.meets_unknown = true;
    if (function.is({"SEC_TO_TIME", "SLEEP", "PG_SLEEP", "FROM_UNIXTIME", "TO_TIMESTAMP"})) note_unit("second");
    use_.is_in_json = upper_case(function.text).starts_with("JSON_");
    use_.is_rounded = function.is({"TIMESTAMPADD", "ADDDATE", "SUBDATE"});
    if (function.is({"TIMESTAMPADD"}) && here.item == 1) note_unit(at(here.opener + 1).text);
    if (function.is({"ADDDATE", "SUBDATE"}) && here.item == 1) note_unit("day");
    if (function.is({"BIN_TO_UUID"})) note_type(Operand::kSixteenBytes);
    if (function.is({"ADDTIME", "SUBTIME", "TIMEDIFF", "TIME", "TIME_TO_SEC", "TIME_FORMAT", "TIMESTAMP", "HOUR",
                     "MINUTE", "SECOND"}))
      note_type(Operand::kTime);
    return std::nullopt;
  }

  static constexpr int kMaxSteps = 200;
  const Outline& text_;
  std::string_view placeholder_;
  ParameterUse use_;
  Range value_{-1, -1};
  int steps_left_ = kMaxSteps;
  // Nothing stands between the placeholder and its column.
  bool is_direct_ = true;
  bool is_scaled_ = false;
  bool has_sum_ = false;
  bool may_meet_clock_ = false;
};

}  // namespace

Operand operand_of(std::string_view type) {
  const std::string name = upper_case(type);
  if (name.starts_with("DATE") || name.starts_with("TIMESTAMP")) return Operand::kDate;
  if (name.starts_with("TIME")) return Operand::kTime;
  if (name.ends_with("BINARY(16)")) return Operand::kSixteenBytes;
  for (const char* part : {"INT", "NUM", "DEC", "REAL", "FLOA", "DOUB", "SIGNED", "MONEY"}) {
    if (name.contains(part)) return Operand::kNumber;
  }
  return Operand::kText;
}

std::vector<ParameterUse> find_parameter_uses(std::span<const Token> tokens, Engine engine) {
  const Outline outline(tokens);
  std::vector<ParameterUse> uses;
  for (const Placeholder& placeholder :
       find_placeholders(outline.tokens, engine).value_or(std::vector<Placeholder>())) {
    if (placeholder.number == 0) continue;  // the server refuses it
    uses.push_back(UseFinder(outline).find(static_cast<int>(placeholder.token)));
    uses.back().argument = placeholder.number - 1;
  }
  return uses;
}

}  // namespace skerry::sql::internal
