// SPDX-License-Identifier: Apache-2.0
#include "platform/data_move/database/table_copy.h"

#include <boost/describe/class.hpp>
#include <fmt/ranges.h>

#include <functional>
#include <utility>

#include "skerry/async/sleep.h"
#include "skerry/base/encoding.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::data_move {
namespace {

constexpr std::size_t kMaxShownKeyBytes = 80;

struct ServerForm {
  std::string form;
  bool is_exact = true;
};
BOOST_DESCRIBE_STRUCT(ServerForm, (), (form, is_exact))

std::string shown_key(const sql::Value& value) {
  if (const auto* number = std::get_if<std::int64_t>(&value)) return std::to_string(*number);
  if (const auto* real = std::get_if<double>(&value)) return fmt::format("{}", *real);
  if (const auto* blob = std::get_if<sql::Blob>(&value)) {
    return fmt::format("x'{}'", hex_encode(blob->bytes.substr(0, kMaxShownKeyBytes / 2)));
  }
  const auto* text = std::get_if<std::string>(&value);
  return text == nullptr ? "NULL" : fmt::format("{:?}", utf8_prefix(*text, kMaxShownKeyBytes));
}

// A cast rounds or cuts what does not fit, so its result is compared with that of a wider one.
std::string exactness_of(const TargetColumn& column) {
  if (column.base == "date") return "cast(v as date) = cast(v as timestamp)";
  if (column.base == "money") return "cast(cast(v as money) as numeric) = cast(v as numeric)";
  if (column.base == "name") return "cast(cast(v as name) as text) = v";
  std::string is_exact = "true";
  if (column.is_limited) is_exact = fmt::format("cast(v as {}) = cast(v as {})", column.type, column.base);
  // These drop an offset from UTC, and a date.
  if (column.base == "timestamp without time zone") is_exact += " and cast(v as timestamp) = cast(v as timestamptz)";
  if (column.base.starts_with("time with")) is_exact += " and v not like '____-__-__%'";
  return is_exact;
}

Task<std::vector<ServerForm>> server_forms(sql::Transaction& tx, TargetColumn column, std::vector<std::string> texts) {
  const std::string is_exact = exactness_of(column);
  const std::string query = fmt::format(
      "select cast(cast(v as {}) as text) as form, {} as is_exact "
      "from unnest(cast(? as text[])) with ordinality as given (v, n) order by n",
      column.type, is_exact);
  std::vector<ServerForm> forms;
  co_await tx.savepoint([&]() -> Task<> { forms = co_await tx.query<ServerForm>(query, std::move(texts)); });
  co_return forms;
}

bool is_about_data(const Error& error) {
  return error.detail("sqlstate").starts_with("22") || error.detail("sqlstate").starts_with("23");
}

}  // namespace

void TableCopy::Digest::add(const std::vector<sql::Value>& row) {
  std::string text;
  for (const sql::Value& value : row) {
    const auto* blob = std::get_if<sql::Blob>(&value);
    const std::string* bytes = blob != nullptr ? &blob->bytes : std::get_if<std::string>(&value);
    text += bytes == nullptr ? "null" : fmt::format("{}:{}", bytes->size(), *bytes);
  }
  ++rows;
  sum += std::hash<std::string>()(text);
}

TableCopy::TableCopy(const SqliteFile& file, TablePlan plan, const events::internal::MovedEvents* renumbered,
                     sql::Transaction& tx)
    : file_(file), plan_(std::move(plan)), renumbered_(renumbered), tx_(tx) {
  for (const TargetColumn& column : plan_.written) names_.push_back(column.name);
}

Error TableCopy::misfit(const Rows& batch, std::size_t row, std::size_t column, std::string_view reason) const {
  std::vector<std::string> key;
  for (std::size_t i = 0; i < plan_.read.size(); ++i) {
    if (plan_.read[i].is_key) key.push_back(fmt::format("{} = {}", plan_.read[i].name, shown_key(batch[row][i])));
  }
  const std::string place = key.empty() ? fmt::format("row {}", source_.rows + static_cast<std::int64_t>(row) + 1)
                                        : fmt::format("the row with {}", fmt::join(key, " and "));
  return Error::failed_precondition(
      "PostgreSQL's {} cannot hold {}.{} of {}: {}. Correct the value in SQLite, or the column's type in a migration",
      plan_.written[column].type, plan_.source, names_[column], place, reason);
}

Result<Rows> TableCopy::convert(const Rows& batch) const {
  Rows rows = batch;
  for (std::size_t i = 0; i < rows.size(); ++i) {
    std::vector<sql::Value>& row = rows[i];
    Result<> adapted;
    if (renumbered_ != nullptr) adapted = renumbered_->move(plan_.source, names_, row);
    if (adapted && row.size() < names_.size()) adapted = events::internal::add_outbox_columns(names_, row);
    if (!adapted) return fail(misfit(batch, i, 0, adapted.error().message()));
    for (std::size_t column = 0; column < row.size(); ++column) {
      Result<sql::Value> value = value_for(plan_.written[column], row[column]);
      if (!value) return fail(misfit(batch, i, column, value.error().message()));
      row[column] = *std::move(value);
    }
  }
  return rows;
}

Task<> TableCopy::ask_server(std::size_t column, Rows& rows, Rows& batch) {
  std::vector<std::size_t> places;
  std::vector<std::string> texts;
  for (std::size_t i = 0; i < rows.size(); ++i) {
    const auto* text = std::get_if<std::string>(&rows[i][column]);
    if (text == nullptr) continue;
    places.push_back(i);
    texts.push_back(*text);
  }
  if (texts.empty()) co_return;
  Result<std::vector<ServerForm>> forms = co_await server_forms(tx_, plan_.written[column], texts).result();
  // The server does not say which value it has rejected.
  for (std::size_t i = 0; !forms && is_about_data(forms.error()) && i < texts.size(); ++i) {
    const auto alone = co_await server_forms(tx_, plan_.written[column], std::vector(1, texts[i])).result();
    if (!alone && is_about_data(alone.error())) co_await misfit(batch, places[i], column, alone.error().message());
  }
  if (!forms) co_await forms.error();
  for (std::size_t i = 0; i < places.size(); ++i) {
    ServerForm& found = forms->at(i);
    if (!found.is_exact) co_await misfit(batch, places[i], column, "it would be rounded or cut");
    rows[places[i]][column] = std::move(found.form);
  }
}

Task<> TableCopy::read_source(bool writes) {
  std::vector<std::string> columns;
  for (const SourceColumn& column : plan_.read) columns.push_back(sql_name(column.name));
  // In the order of the row ids, which a serial column that only PostgreSQL has then keeps.
  SqliteFile::Cursor cursor = co_await file_.read(fmt::format(
      "select {} from {} not indexed where {}", fmt::join(columns, ", "), sql_name(plan_.source), plan_.condition));
  for (;;) {
    co_await yield();
    Rows batch = co_await cursor.next();
    if (batch.empty()) co_return;
    Rows rows = co_await convert(batch);
    Rows forms = rows;
    for (std::size_t column = 0; column < plan_.written.size(); ++column) {
      if (needs_server(plan_.written[column])) co_await ask_server(column, forms, batch);
    }
    for (const std::vector<sql::Value>& row : forms) source_.add(row);
    if (!writes) continue;
    const Result<std::int64_t> copied = co_await tx_.copy_rows(plan_.target, names_, std::move(rows)).result();
    if (copied) continue;
    if (!is_about_data(copied.error())) co_await Error(copied.error()).annotate("cannot write " + plan_.target);
    co_await Error::failed_precondition(
        "PostgreSQL rejects a row of {}: {}. Correct the row in SQLite, or the constraint in a migration", plan_.source,
        copied.error().message());
  }
}

Task<> TableCopy::compare() {
  std::vector<std::string> columns;
  for (const TargetColumn& column : plan_.written) {
    columns.push_back(fmt::format("cast({} as {})", sql_name(column.name), column.base == "bytea" ? "bytea" : "text"));
  }
  Digest target;
  const std::string query =
      fmt::format("select {} from {} where {}", fmt::join(columns, ", "), sql_name(plan_.target), plan_.condition);
  co_await tx_.stream(query, [&target](sql::Row row) -> Task<> {
    target.add(row.values());
    co_return;
  });
  if (target == source_) co_return;
  if (target.rows == source_.rows)
    co_await Error::failed_precondition("{} has other values than in SQLite", plan_.target);
  co_await Error::failed_precondition("{} has {} rows, and {} in SQLite", plan_.target, target.rows, source_.rows);
}

}  // namespace skerry::platform::data_move
