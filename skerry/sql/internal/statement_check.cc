// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/internal/statement_check.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <initializer_list>
#include <memory>
#include <utility>
#include <variant>

#include "skerry/base/internal/text.h"
#include "skerry/sql/backend/binding.h"
#include "skerry/sql/backend/parameter_uses.h"
#include "skerry/sql/backend/statement_shape.h"
#include "skerry/sql/backend/tokens.h"
#include "skerry/sql/backend/transaction_turn.h"
#include "skerry/sql/backend/typed_value.h"

namespace skerry::sql::internal {
namespace {

struct SampleType {
  std::string_view name;
  /// The columns that it fits; all if empty.
  std::vector<ColumnSort> sorts;
};

SampleType type_of_sample(const Value& sample) {
  using enum ColumnSort;
  switch (type_of(sample).kind) {
    case ArgumentType::Kind::kBool:
      return {"a bool", {kInteger, kNumeric}};
    case ArgumentType::Kind::kDecimal:
      return {"a Decimal", {kInteger, kReal, kNumeric, kText}};
    case ArgumentType::Kind::kUuid:
      return {"a Uuid", {kUuid, kText, kBytes}};
    case ArgumentType::Kind::kTimestamp:
    case ArgumentType::Kind::kDate:
      return {"a time or a date", {kMoment, kText}};
    case ArgumentType::Kind::kDuration:
      return {"a duration", {kInteger, kReal, kNumeric, kSpan, kText}};
    case ArgumentType::Kind::kPlain:
    case ArgumentType::Kind::kEscapedList:
      break;
  }
  if (const auto* integer = std::get_if<std::int64_t>(&sample))
    return {"an integer", {kInteger, kReal, kNumeric, *integer == kUnsignedSample ? kText : kInteger}};
  if (std::holds_alternative<double>(sample)) return {"a floating-point number", {kInteger, kReal, kNumeric}};
  if (std::holds_alternative<Blob>(sample)) return {"a Blob", {kBytes}};
  if (std::holds_alternative<std::string>(sample)) return {"text", {kNumeric, kText, kBytes, kUuid, kMoment, kSpan}};
  return {};
}

/// Returns "an integer, but ... holds text", or nothing if the two may fit.
std::optional<std::string> misfit(const Value& sample, const ResultColumn& column) {
  // Indexed by ColumnSort.
  constexpr std::array<std::string_view, 9> kContents{
      "",      "integers or bools", "floating-point numbers", "decimals", "text", "bytes",
      "UUIDs", "times or dates",    "spans of time"};
  const auto* text = std::get_if<std::string>(&sample);
  const SampleType type = type_of_sample(sample);
  if (text != nullptr && text->starts_with('{')) return std::nullopt;  // a list
  if (column.sort == ColumnSort::kUnknown || type.sorts.empty() || std::ranges::count(type.sorts, column.sort) > 0)
    return std::nullopt;
  return fmt::format("{}, but the column {} holds {}", type.name, column.name,
                     kContents[std::to_underlying(column.sort)]);
}

struct Preparation {
  Result<StatementShape> shape;
};

/// Fails only if the database cannot be asked.
Task<Preparation> try_to_prepare(Database* database, Call call) {
  std::optional<Preparation> tried;
  Task<> asking = database->transaction([&](Transaction& tx) -> Task<> {
    tried = Preparation{co_await TransactionTurn::prepare_in(tx, call.sql, call.arguments).result()};
    if (!tried->shape) co_await tried->shape.error();
  });
  const Result<> asked = co_await asking.result();
  if (!asked && (!tried || asked.error().code() == Code::kUnavailable)) co_await asked.error();
  co_return *std::move(tried);
}

/// Gives the statement a NULL for each of its parameters.
void pass_nulls(Engine engine, Call& call) {
  const std::vector<Token> tokens = tokenize(call.sql, engine);
  for (const Token& token : tokens) {
    if (const std::string_view name = named_parameter_at(call.sql, token); !name.empty())
      call.names.push_back({std::string(name.substr(1)), Value(), true});
  }
  if (!call.names.empty()) {
    call.arguments.resize(static_cast<std::size_t>(std::ranges::count(tokens, "?", &Token::text)));
    return;
  }
  for (const Placeholder& mark : find_placeholders(tokens, engine).value_or(std::vector<Placeholder>()))
    call.arguments.resize(std::max(call.arguments.size(), mark.number));
}

bool meets_column_as_it_is(const ParameterUse& use) {
  return use.has_column() && !use.is_arithmetic && !use.is_concatenated && !use.is_cast && !use.meets_call &&
         !use.meets_unknown && !use.is_in_json && !use.may_be_key && use.unit == 0;
}

Task<std::optional<ResultColumn>> column_met(Database* database, ParameterUse use) {
  for (const std::string& table : use.tables) {
    const Result<StatementShape> columns = (co_await try_to_prepare(database, {"select * from " + table})).shape;
    // A WITH clause or a subquery, which may have the column.
    if (!columns) break;
    for (std::size_t i = 0; i < columns->size(); ++i) {
      if (use.position == i || equals_ignoring_case((*columns)[i].name, use.column)) co_return (*columns)[i];
    }
  }
  co_return std::nullopt;
}

void check_columns(const std::vector<ReadColumn>& wanted, const StatementShape& shape,
                   std::vector<std::string>& mistakes) {
  // A row of positions, so that columns are found as they are at run time.
  auto names = std::make_shared<std::vector<std::string>>();
  std::vector<Value> positions;
  for (const ResultColumn& column : shape) {
    positions.emplace_back(std::ssize(*names));
    names->push_back(column.name);
  }
  const Row row(std::move(names), std::move(positions));
  for (const ReadColumn& read : wanted) {
    const Result<std::int64_t> position = read.name.empty() ? row.as<std::int64_t>() : row.get<std::int64_t>(read.name);
    if (!position) {
      const bool is_absent = position.error().message() == no_column(read.name).message();
      if (!is_absent || !read.may_be_absent) mistakes.push_back(position.error().message());
    } else if (const auto problem = misfit(read.sample, shape[static_cast<std::size_t>(*position)])) {
      mistakes.push_back(
          fmt::format("{} is {}", read.name.empty() ? "the result" : "the member " + read.name, *problem));
    }
  }
}

Task<std::optional<std::string>> key_mistake(Database* database, std::string sql, std::string column) {
  const std::vector<Token> tokens = tokenize(sql, database->engine());
  const std::string table(inserted_table(tokens));
  if (table.empty() || std::ranges::any_of(tokens, [](const Token& token) { return token.is({"RETURNING"}); }))
    co_return "insert_returning() needs an INSERT INTO without RETURNING";
  const Call select{fmt::format("select {} from {}", column, table)};
  const Result<StatementShape> key = (co_await try_to_prepare(database, select)).shape;
  if (!key) co_return key.error().message();
  if (const auto problem = misfit(std::int64_t{0}, key->front())) co_return "the key is " + *problem;
  if (database->engine() != Engine::kMysql) co_return std::nullopt;
  const std::vector<Row> generated = co_await database->query(
      fmt::format("show columns from {} where field = '{}' and extra like '%auto_increment%'", table, column));
  if (generated.empty()) co_return fmt::format("the key {} is not AUTO_INCREMENT", column);
  co_return std::nullopt;
}

}  // namespace

Task<std::vector<std::string>> check_statement(Database* database, TypedStatement statement) {
  const Engine engine = database->engine();
  const std::vector<Value> samples = statement.arguments.value_or(std::vector<Value>());
  Call call{statement.sql, samples};
  if (!statement.arguments) pass_nulls(engine, call);
  if (const Result<> bound = bind_call(engine, call); !bound) co_return std::vector{bound.error().message()};
  if (!statement.key_column.empty()) {
    const std::optional<std::string> mistake = co_await key_mistake(database, statement.sql, statement.key_column);
    if (mistake) co_return std::vector{*mistake};
  }
  const Result<StatementShape> shape = (co_await try_to_prepare(database, call)).shape;
  if (!shape) co_return std::vector{shape.error().message()};

  std::vector<std::string> mistakes;
  const std::vector<Token> tokens = tokenize(statement.sql, engine);
  for (const ParameterUse& use : find_parameter_uses(tokens, engine)) {
    if (!meets_column_as_it_is(use) || use.argument >= samples.size()) continue;
    const std::optional<ResultColumn> column = co_await column_met(database, use);
    if (const auto problem = column ? misfit(samples[use.argument], *column) : std::nullopt)
      mistakes.push_back(fmt::format("argument {} is {}", use.argument + 1, *problem));
  }
  // MySQL and MariaDB name these columns only when the statement runs.
  const auto hides_columns = [](const Token& token) { return token.is({"CALL", "RETURNING", "SHOW"}); };
  if (!shape->empty()) {
    check_columns(statement.columns, *shape, mistakes);
  } else if (!statement.columns.empty() && std::ranges::none_of(tokens, hides_columns)) {
    mistakes.emplace_back("the statement returns no rows; add RETURNING, or use execute()");
  }
  co_return mistakes;
}

}  // namespace skerry::sql::internal
