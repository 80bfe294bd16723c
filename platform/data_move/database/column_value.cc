// SPDX-License-Identifier: Apache-2.0
#include "platform/data_move/database/column_value.h"

#include <cmath>
#include <cstdint>
#include <optional>

#include "skerry/base/encoding.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/utf8.h"

namespace skerry::platform::data_move {
namespace {

constexpr std::size_t kUuidBytes = 16;

// 0 for any other type.
std::int64_t largest_integer_of(std::string_view type) {
  if (type == "smallint") return INT16_MAX;
  if (type == "integer") return INT32_MAX;
  return type == "bigint" ? INT64_MAX : 0;
}

const std::string* bytes_in(const sql::Value& value) {
  const auto* blob = std::get_if<sql::Blob>(&value);
  return blob != nullptr ? &blob->bytes : std::get_if<std::string>(&value);
}

std::optional<std::int64_t> integer_in(const sql::Value& value) {
  if (const auto* number = std::get_if<std::int64_t>(&value)) return *number;
  if (const auto* text = std::get_if<std::string>(&value)) return parse_number<std::int64_t>(*text);
  const auto* real = std::get_if<double>(&value);
  if (real == nullptr || *real != std::trunc(*real) || std::abs(*real) >= 0x1p63) return std::nullopt;
  return static_cast<std::int64_t>(*real);
}

}  // namespace

bool is_postgres_text(std::string_view text) { return !text.contains('\0') && is_utf8(text); }

Result<sql::Value> value_for(const TargetColumn& column, const sql::Value& value) {
  const auto refuse = [](const char* reason) { return fail(Error::failed_precondition("{}", reason)); };
  if (std::holds_alternative<std::monostate>(value)) {
    if (column.is_required) return refuse("it is NULL");
    return value;
  }
  if (const std::int64_t largest = largest_integer_of(column.base); largest > 0) {
    const std::optional<std::int64_t> number = integer_in(value);
    if (!number) return refuse("it is not a whole number");
    if (*number > largest || *number < -largest - 1) return refuse("it is out of range");
    return sql::Value(std::to_string(*number));
  }
  const std::string* bytes = bytes_in(value);
  if (bytes == nullptr) {
    // The server would read 20240115 as a date, although it may be a count of seconds.
    if (column.base == "bytea" || column.base == "date" || column.base.starts_with("timestamp with") ||
        column.base.starts_with("time with")) {
      return refuse("it is a number");
    }
    const auto* real = std::get_if<double>(&value);
    if (real == nullptr && column.base == "double precision") {
      const std::int64_t number = std::get<std::int64_t>(value);
      if (integer_in(sql::Value(static_cast<double>(number))) != number) return refuse("it would be rounded");
    }
    return sql::Value(real != nullptr ? fmt::format("{}", *real) : std::to_string(std::get<std::int64_t>(value)));
  }
  if (column.base == "bytea") return sql::Value(sql::Blob{*bytes});
  if (column.base == "uuid" && std::holds_alternative<sql::Blob>(value) && bytes->size() == kUuidBytes) {
    return sql::Value(hex_encode(*bytes));
  }
  if (!is_postgres_text(*bytes)) return refuse(bytes->contains('\0') ? "it has a NUL byte" : "it is not valid UTF-8");
  return sql::Value(*bytes);
}

bool needs_server(const TargetColumn& column) {
  if (column.base == "bytea") return false;
  return column.type != "text" && column.type != "character varying" && largest_integer_of(column.type) == 0;
}

}  // namespace skerry::platform::data_move
