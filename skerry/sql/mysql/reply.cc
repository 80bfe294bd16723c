// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/mysql/reply.h"

#include "skerry/base/internal/fixed_limit.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"
#include "skerry/sql/backend/tokens.h"
#include "skerry/sql/mysql/error.h"

namespace skerry::sql::internal::mysql {
namespace {

constexpr std::uint64_t kMoreResults = 0x08, kCursorExists = 0x40, kLastRowSent = 0x80, kOutValues = 0x1000;
constexpr std::uint64_t kMaxColumns = 0xffff;
// A longer packet with the same first byte is a row.
constexpr std::size_t kMaxEofBytes = 8;

// MariaDB flags the columns that have digits, but also those of window functions. MySQL has digits for four functions.
BitForm bit_form_of(const ColumnType& column, const KnownStatement& statement) {
  if (column.type != FieldType::kBit || column.has_database) return BitForm::kBytes;
  const auto mentions = [&](std::initializer_list<std::string_view> words) {
    return std::ranges::any_of(tokenize(statement.text.sql, Engine::kMysql),
                               [&](const Token& token) { return token.is(words); });
  };
  if (!statement.is_on_mariadb)
    return column.has_table || mentions({"COALESCE", "IFNULL", "GREATEST", "LEAST", "CALL"}) ? BitForm::kUnknown
                                                                                             : BitForm::kBytes;
  if (!column.has_binary_flag) return BitForm::kBytes;
  return mentions({"OVER", "CALL"}) ? BitForm::kUnknown : BitForm::kDigits;
}

// Before it has the arguments, the server only guesses the type of a computed column.
ResultColumn read_result_column(FieldReader& fields) {
  using enum FieldType;
  ColumnType column;
  std::string name(read_column(fields, column));
  const FieldType type = column.type;
  if (!column.has_database || type == kNull || type == kJson) return {std::move(name)};
  if (type == kFloat || type == kDouble) return {std::move(name), ColumnSort::kReal};
  if (type == kDecimal) return {std::move(name), ColumnSort::kNumeric};
  const Operand operand = type_of_column(column);
  if (operand == Operand::kNumber) return {std::move(name), ColumnSort::kInteger};
  if (operand == Operand::kDate) return {std::move(name), ColumnSort::kMoment};
  if (operand == Operand::kTime) return {std::move(name), ColumnSort::kSpan};
  return {std::move(name), column.is_binary ? ColumnSort::kBytes : ColumnSort::kText};
}

}  // namespace

Result<> Reply::take(std::string_view packet) {
  FieldReader fields(packet);
  const bool is_eof = packet.starts_with(kEofPacket) && packet.size() <= kMaxEofBytes;
  if (packet.starts_with(kErrorPacket)) {
    error_ = server_error(packet);
    if (ends_connection(*error_)) return fail(*error_);
    expected_ = Part::kNothing;
  } else if (is_eof && (expected_ == Part::kRow || expected_ == Part::kEndOfColumns)) {
    take_eof(fields);
  } else if (expected_ == Part::kRow) {
    return take_row(fields);
  } else if (expected_ == Part::kColumn) {
    take_column(fields);
  } else if (expected_ == Part::kPreparedDefinition) {
    if (next_parameter_ < statement_->parameters.size()) {
      read_column(fields, statement_->parameters[next_parameter_++]);
    } else if (statement_->shape && !is_eof) {
      statement_->shape->push_back(read_result_column(fields));
    }
    if (--definitions_left_ == 0) expected_ = Part::kNothing;
  } else if (expected_ != Part::kStart) {
    return fail(malformed_reply());
  } else if (command_ == Command::kPrepare) {
    take_preparation(fields);
  } else if (packet.starts_with(kOkPacket)) {
    take_ok(fields);
  } else {
    // A request for a local file is no valid length.
    definitions_left_ = fields.length();
    if (definitions_left_ == 0 || definitions_left_ > kMaxColumns) return fail(malformed_reply());
    statement_->types.resize(definitions_left_);
    new_names_.reset();
    if (std::exchange(has_result_set_, true) && keeps_rows_) {
      if (result_.result_sets.size() > max_rows_)
        return fail(skerry::internal::limit_exceeded(
            "the procedure returns too many results; raise DatabaseOptions::max_rows"));
      if (result_.result_sets.empty()) result_.result_sets.push_back(result_.rows);
      result_.result_sets.emplace_back();
    }
    expected_ = Part::kColumn;
  }
  if (fields.failed()) return fail(malformed_reply());
  return {};
}

void Reply::take_preparation(FieldReader& fields) {
  fields.bytes(1);
  statement_->id = static_cast<std::uint32_t>(fields.integer(4));
  const std::uint64_t columns = fields.integer(2), parameters = fields.integer(2);
  statement_->parameters.resize(parameters);
  for (const std::uint64_t count : {columns, parameters}) definitions_left_ += count > 0 ? count + 1 : 0;
  expected_ = definitions_left_ > 0 ? Part::kPreparedDefinition : Part::kNothing;
}

// The other engines count the rows that an UPDATE matches. CLIENT_FOUND_ROWS would do so too, but an upsert could then
// no longer tell a new row from an old one.
void Reply::take_ok(FieldReader& fields) {
  constexpr std::string_view kMatched = "Rows matched: ";
  fields.bytes(1);
  result_.changes = static_cast<std::int64_t>(fields.length());
  generated_key_ = fields.length();
  if ((fields.integer(2) & kMoreResults) == 0) expected_ = Part::kNothing;
  has_warnings_ |= fields.integer(2) != 0;
  if (const std::size_t at = fields.rest().find(kMatched); at != std::string_view::npos) {
    std::string_view rest = fields.rest().substr(at + kMatched.size());
    result_.changes = parse_number(take_until(rest, ' ')).value_or(result_.changes);
  }
}

// Every result describes its columns, so a changed table needs no new preparation.
void Reply::take_column(FieldReader& fields) {
  const std::size_t count = statement_->types.size(), index = count - definitions_left_;
  const std::string_view name = read_column(fields, statement_->types[index]);
  statement_->types[index].bit_form = bit_form_of(statement_->types[index], *statement_);
  Columns& names = statement_->names;
  if (!new_names_ && (!names || names->size() != count || (*names)[index] != name)) {
    new_names_ = std::make_shared<std::vector<std::string>>(names ? *names : std::vector<std::string>());
    new_names_->resize(count);
    names = new_names_;
  }
  if (new_names_) (*new_names_)[index] = name;
  if (--definitions_left_ == 0) expected_ = Part::kEndOfColumns;
}

void Reply::take_eof(FieldReader& fields) {
  fields.bytes(1);
  has_warnings_ |= fields.integer(2) != 0;
  const std::uint64_t status = fields.integer(2);
  // The flag may also stem from a cursor inside a procedure.
  statement_->has_open_cursor &= (status & (kCursorExists | kLastRowSent)) == kCursorExists;
  if (expected_ == Part::kEndOfColumns) {
    has_out_values_ = (status & kOutValues) != 0;
    expected_ = statement_->has_open_cursor ? Part::kNothing : Part::kRow;
    return;
  }
  if (statement_->text.kind == StatementKind::kWrite) result_.changes = std::ssize(result_.rows);  // RETURNING
  // MySQL does not announce the OK that follows the OUT values of a procedure.
  expected_ = has_out_values_ || (status & kMoreResults) != 0 ? Part::kStart : Part::kNothing;
}

Result<> Reply::take_row(FieldReader& fields) {
  if (!keeps_rows_) return {};
  if (result_.rows.size() == max_rows_) {
    return fail(skerry::internal::limit_exceeded(
        "the result exceeds {} rows; add a LIMIT or raise DatabaseOptions::max_rows", max_rows_));
  }
  std::vector<Value> row = (command_ == Command::kQuery ? read_text_row : read_binary_row)(fields, statement_->types);
  if (fields.failed()) return fail(malformed_reply());
  for (std::size_t i = 0; i < row.size() && !error_; ++i) {
    if (statement_->types[i].type != FieldType::kBit || !std::holds_alternative<Blob>(row[i])) continue;
    error_ =
        Error::internal("the server sends the computed bit column {} in an ambiguous form; add `+ 0` to it", i + 1);
  }
  if (statement_->stored_times != nullptr) statement_->stored_times->convert_row(row, statement_->types);
  result_.rows.emplace_back(statement_->names, std::move(row));
  if (!result_.result_sets.empty()) result_.result_sets.back().push_back(result_.rows.back());
  return {};
}

}  // namespace skerry::sql::internal::mysql
