// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/sqlite/argument_forms.h"

#include <sqlite3.h>

#include <algorithm>
#include <map>
#include <memory>

#include "skerry/base/internal/text.h"
#include "skerry/sql/backend/text_format.h"
#include "skerry/sql/backend/typed_value.h"

namespace skerry::sql::internal {
namespace {

using TableShapes = std::map<std::string, std::shared_ptr<sqlite3_stmt>>;

void look_up_column(sqlite3* connection, TableShapes& shapes, ParameterUse& use) {
  use.type = Operand::kUnknown;
  for (const std::string& table : use.tables) {
    sqlite3_stmt* shape = shapes[table].get();
    if (shape == nullptr) {
      sqlite3_prepare_v2(connection, ("select * from " + table).c_str(), -1, &shape, nullptr);
      shapes[table].reset(shape, sqlite3_finalize);
    }
    for (int i = 0; i < sqlite3_column_count(shape); ++i) {
      const char* name = sqlite3_column_name(shape, i);
      if (use.position != static_cast<std::size_t>(i) && !equals_ignoring_case(name, use.column)) continue;
      const char *type = sqlite3_column_decltype(shape, i), *collation = nullptr;
      sqlite3_table_column_metadata(connection, nullptr, Token{table}.name().c_str(), name, nullptr, &collation,
                                    nullptr, nullptr, nullptr);
      // Only a column that a view computes has neither.
      if (type != nullptr || collation != nullptr) use.type = operand_of(type != nullptr ? type : "");
      use.meets_day = type != nullptr && equals_ignoring_case(type, "date");
      // A function's result does not inherit the collation of a column.
      use.is_collated |= !use.meets_call && collation != nullptr && equals_ignoring_case(collation, "decimal");
      return;
    }
  }
}

Value as_sqlite_number(const Value& decimal, bool is_real) {
  const std::string_view text = without_type(std::get<std::string>(decimal));
  const Value whole = parse_text(text, TextKind::kInteger);
  return is_real || !std::holds_alternative<std::int64_t>(whole) ? parse_text(text, TextKind::kReal) : whole;
}

// A date column may hold a day as a Date or as a midnight. The first text sorts just before the second, so a bound
// can suit both.
std::optional<Value> midnight_form(const Value& argument, const ParameterUse& use) {
  using enum ParameterUse::Bound;
  if (!use.meets_day || !use.is_compared || use.is_ranked || use.bound == kEnd) return plain_value(argument);
  if (use.bound == kNeither && use.has_column()) return std::nullopt;
  const auto& text = std::get<std::string>(argument);
  return text.substr(0, text.find(' '));
}

std::string_view problem_with(Kind kind, const ParameterUse& use) {
  if (kind == Kind::kDuration) return kUnknownUnit;
  if (kind == Kind::kDecimal && use.is_operand)
    return "is a Decimal, which SQLite would round to a double to compute with it; compute in C++, store integer "
           "cents, or pass `.to_double()`";
  if (kind == Kind::kTimestamp)
    return "is a time, which never equals a Date on SQLite; store and pass a Date, or compare with `date(column)`";
  return "is a Decimal that SQLite would treat as text; cast both sides `as numeric`, or keep all digits with "
         "`cast(other as text) collate decimal`";
}

// Nothing if the argument would lose its meaning.
std::optional<Value> sqlite_form(const Value& argument, const ParameterUse& use) {
  if (type_of(argument).kind == Kind::kDuration) {
    const bool is_text = use.type == Operand::kDate || (use.type > Operand::kNumber && use.is_arithmetic);
    if (is_text || (use.unit == 0 && !use.takes_count())) return std::nullopt;
    return use.unit == 0 ? plain_value(argument) : as_sqlite_number(count_in_unit(argument, use.unit), false);
  }
  if (is_midnight(argument)) return midnight_form(argument, use);
  if (use.is_operand && type_of(argument).kind == Kind::kDecimal) return std::nullopt;
  if (use.is_in_division) return as_sqlite_number(argument, true);
  if (!use.is_compared || use.place == ParameterUse::Place::kStored) return plain_value(argument);
  const bool is_alone = !use.has_column() && !use.meets_unknown, is_misordered = use.is_ordered && !use.is_collated;
  if (use.is_arithmetic || use.type == Operand::kNumber || (is_misordered && is_alone))
    return as_sqlite_number(argument, false);
  // No collation makes text equal to a number.
  return is_misordered || (use.type == Operand::kUnknown && !is_alone) ? std::nullopt
                                                                       : std::optional(plain_value(argument));
}

}  // namespace

std::vector<Value> ArgumentForms::choose(sqlite3_stmt* statement, std::span<const Value> arguments,
                                         std::string& hazard) {
  const auto is_open = [](const Value& value) { return type_of(value).kind != Kind::kPlain; };
  if (std::ranges::none_of(arguments, is_open)) return {};
  const std::string_view sql = sqlite3_sql(statement);
  if (const int now = sqlite3_stmt_status(statement, SQLITE_STMTSTATUS_REPREPARE, 0);
      std::exchange(version_, now) != now) {
    uses_ = find_parameter_uses(tokenize(sql, Engine::kSqlite), Engine::kSqlite);
    TableShapes shapes;
    for (ParameterUse& use : uses_) {
      if (use.has_column()) look_up_column(sqlite3_db_handle(statement), shapes, use);
    }
  }
  std::vector<Value> forms = without_types({arguments.begin(), arguments.end()});
  std::vector<bool> is_chosen(forms.size());
  for (const ParameterUse& use : uses_) {
    const std::size_t i = use.argument;
    if (i >= forms.size() || use.is_indifferent()) continue;
    const Kind kind = type_of(arguments[i]).kind;
    // A numeric column and arithmetic convert the text of a decimal themselves.
    const bool takes_both = use.is_compared ? use.place == ParameterUse::Place::kCompared && !use.is_arithmetic &&
                                                  use.type == Operand::kNumber
                                            : use.is_arithmetic || use.type == Operand::kNumber;
    if (kind == Kind::kPlain || (kind == Kind::kDecimal && takes_both && !use.is_operand && !use.is_in_division))
      continue;
    std::optional<Value> form = sqlite_form(arguments[i], use);
    if (!form || (is_chosen[i] && *form != forms[i])) {
      hazard = argument_problem(i, problem_with(kind, use), sql);
      // Without `strict`, the statement still runs. SQLite divides whole numbers without a fraction.
      form = kind == Kind::kDecimal && use.is_operand ? as_sqlite_number(arguments[i], use.is_in_division)
                                                      : plain_value(arguments[i]);
    }
    forms[i] = *std::move(form);
    is_chosen[i] = true;
  }
  return forms;
}

}  // namespace skerry::sql::internal
