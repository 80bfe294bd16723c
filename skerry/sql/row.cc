// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/row.h"

#include <algorithm>
#include <array>
#include <span>

#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"
#include "skerry/sql/backend/text_format.h"

namespace skerry::sql {
namespace internal {
namespace {

constexpr std::size_t kAmbiguousColumn = std::numeric_limits<std::size_t>::max();

std::string ambiguous_column(std::string_view column) {
  return fmt::format("the result has several columns \"{}\"; select only one, or rename the others with AS", column);
}

std::string_view kind_of(const Value& value) {
  constexpr std::array<std::string_view, 5> kKinds{"NULL", "an integer", "a real", "text", "bytes"};
  return kKinds[value.index()];
}

Error type_error(std::string_view expected, const Value& value) {
  return Error::internal("expected {}, found {}", expected, kind_of(value));
}

}  // namespace

Result<std::int64_t> value_as_integer(const Value& value, std::int64_t min, std::int64_t max) {
  const auto* number = std::get_if<std::int64_t>(&value);
  // A bool in a JSON column.
  if (const auto* word = std::get_if<std::string>(&value); word != nullptr && max == 1) {
    if (*word == "true" || *word == "false") return *word == "true" ? 1 : 0;
  }
  if (number == nullptr) return fail(type_error("an integer", value));
  if (*number < min || *number > max) return fail(Error::internal("{} is out of range ({} to {})", *number, min, max));
  return *number;
}

Result<double> value_as_real(const Value& value) {
  if (const auto* real = std::get_if<double>(&value)) return *real;
  if (const auto* number = std::get_if<std::int64_t>(&value)) return static_cast<double>(*number);
  // A PostgreSQL numeric with a fraction, such as the result of avg(), is text so that it loses no digits.
  if (const auto* text = std::get_if<std::string>(&value)) {
    if (const auto real = parse_number<double>(*text)) return *real;
  }
  return fail(type_error("a real", value));
}

Result<std::string> value_as_text(const Value& value) {
  if (const auto* text = std::get_if<std::string>(&value)) return *text;
  return fail(type_error("text", value));
}

Result<Blob> value_as_blob(const Value& value) {
  if (const auto* blob = std::get_if<Blob>(&value)) return *blob;
  return fail(type_error("bytes", value));
}

Error in_column(std::string_view column, Error error) { return std::move(error).annotate(column).as_server_fault(); }

Error no_column(std::string_view column) {
  return Error::internal("the result has no column \"{}\"", column).as_server_fault();
}

Error not_one_column(std::size_t count) {
  return Error::internal("expected one column, got {}; use a struct or sql::Row to read several", count)
      .as_server_fault();
}

Error undecodable(const Error& error) { return {Code::kInternal, error.message()}; }

}  // namespace internal

std::size_t Row::position_of(std::string_view column) const {
  // PostgreSQL turns an unquoted name into lower case.
  for (const bool ignores_case : {false, true}) {
    const auto matches = [&](const std::string& name) {
      return ignores_case ? equals_ignoring_case(name, column) : name == column;
    };
    const std::span<const std::string> names(columns_->data(), values_.size());
    const auto found = std::ranges::find_if(names, matches);
    if (found == names.end()) continue;
    if (std::any_of(found + 1, names.end(), matches)) return internal::kAmbiguousColumn;
    return static_cast<std::size_t>(found - names.begin());
  }
  // The member namespace_ also reads the column "namespace".
  return column.ends_with('_') ? position_of(skerry::internal::json_key(column)) : values_.size();
}

const Value* Row::find(std::string_view column) const {
  const std::size_t position = position_of(column);
  return position < values_.size() ? &values_[position] : nullptr;
}

Error Row::not_found(std::string_view column) const {
  if (position_of(column) != internal::kAmbiguousColumn) return internal::no_column(column);
  return Error(Code::kInternal, internal::ambiguous_column(column)).as_server_fault();
}

bool Row::is_left_out(std::string_view column) const { return position_of(column) == values_.size(); }

std::string Row::nested_prefix(const std::string& prefix, std::string_view member) {
  return fmt::format("{}{}_", prefix, skerry::internal::json_key(member));
}

}  // namespace skerry::sql
