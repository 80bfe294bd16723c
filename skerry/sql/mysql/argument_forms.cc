// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/mysql/argument_forms.h"

#include "skerry/sql/backend/typed_value.h"

namespace skerry::sql::internal::mysql {
namespace {

constexpr std::int64_t kSecond = 1'000'000, kHour = 3'600 * kSecond, kMaxTime = 839 * kHour - kSecond;

std::optional<Uuid> uuid_in(std::string_view text) {
  if (text.size() != 36 || text[8] != '-') return std::nullopt;
  const Result<Uuid> id = Uuid::parse(text);
  return id ? std::optional(*id) : std::nullopt;
}

Result<Value> duration_form(std::int64_t count, ArgumentType type, const ParameterUse& target) {
  const std::int64_t microseconds = microseconds_of(count, type), unit = target.unit;
  if (unit != 0 && microseconds % unit == 0) return microseconds / unit;
  if (unit == kSecond || (unit != 0 && !target.is_rounded))
    return with_type(count_in_unit(with_type(count, type), unit), {Kind::kDecimal});
  if (unit != 0)
    return fail(
        Error::invalid_argument("a duration is no whole number of its interval's unit; write `interval ? second`"));
  if (target.type == Operand::kDate || (target.type == Operand::kTime && target.is_arithmetic))
    return fail(
        Error::internal("MySQL would take a date or time beside a duration for a number; write `+ interval ? second`"));
  if (target.type != Operand::kTime) return count;
  if (std::abs(microseconds) > kMaxTime)
    return fail(Error::invalid_argument(
        "a duration exceeds the 838 hours of MySQL's time; use a bigint or `interval ? second`"));
  return with_type(count, type);
}

}  // namespace

Operand type_of_column(const ColumnType& column) {
  using enum FieldType;
  switch (column.type) {
    case kTime:
      return Operand::kTime;
    case kDate:
    case kDateTime:
    case kTimestamp:
      return Operand::kDate;
    default:
      if (column.type <= kBit || column.type == kDecimal) return Operand::kNumber;
      return column.is_binary && column.width == sizeof(Uuid::bytes) ? Operand::kSixteenBytes : Operand::kText;
  }
}

std::string_view hazard_of(const Value& argument, const ParameterUse& target) {
  if (target.is_indifferent()) return {};
  const Kind kind = type_of(argument).kind;
  if (kind == Kind::kUuid && target.type == Operand::kUnknown && target.place != ParameterUse::Place::kStored &&
      !target.meets_unknown && !target.is_concatenated)
    return "is a UUID that may meet text or binary(16); pass `.to_string()`, and write `unhex(replace(?, '-', ''))` "
           "for bytes";
  const bool is_count = target.takes_count() &&
                        (target.type == Operand::kNumber || (target.type == Operand::kText && !target.is_arithmetic));
  return kind == Kind::kDuration && target.unit == 0 && target.type != Operand::kTime && !is_count && !target.is_cast
             ? kUnknownUnit
             : "";
}

bool fits_target(const Value& argument, const ParameterUse& target) {
  if (std::holds_alternative<std::monostate>(argument)) return true;
  if (target.is_cast || target.meets_unknown) return false;
  const Kind kind = type_of(argument).kind;
  const Value plain = plain_value(argument);
  const auto* text = std::get_if<std::string>(&plain);
  if (std::holds_alternative<std::int64_t>(plain) || std::holds_alternative<double>(plain) || kind == Kind::kDecimal)
    return target.type == Operand::kNumber ||
           (target.is_arithmetic && (target.meets_call || target.place == ParameterUse::Place::kCompared));
  if (!target.has_column() || target.is_arithmetic) return false;
  if (target.type == Operand::kDate) return kind == Kind::kDate || (text != nullptr && has_timestamp_form(*text));
  return target.type == Operand::kText || target.type == Operand::kSixteenBytes;
}

bool depends_on_target(const Value& argument) {
  const auto* text = std::get_if<std::string>(&argument);
  if (text == nullptr) return false;
  const Kind kind = type_of(argument).kind;
  if (kind == Kind::kPlain) return has_timestamp_form(*text) || uuid_in(*text);
  return kind == Kind::kDuration || kind == Kind::kDecimal || kind == Kind::kUuid;
}

Result<Value> form_for(const Value& argument, const ParameterUse& target) {
  const ArgumentType type = type_of(argument);
  Value plain = plain_value(argument);
  if (type.kind == Kind::kDuration) return duration_form(std::get<std::int64_t>(plain), type, target);
  auto* text = std::get_if<std::string>(&plain);
  if (text == nullptr) return plain;
  // A text column keeps the digits as they are written, and finds them so.
  if (type.kind == Kind::kDecimal && is_plain_decimal(*text) &&
      (target.type != Operand::kText || !target.has_column() || target.is_arithmetic || target.is_ordered))
    return argument;
  if (const auto id = target.type == Operand::kSixteenBytes ? uuid_in(*text) : std::nullopt)
    return Blob{std::string(id->bytes.begin(), id->bytes.end())};
  // As Django stores it.
  if (type.kind == Kind::kUuid && target.meets_32_characters) std::erase(*text, '-');
  if (!has_timestamp_form(*text)) return plain;
  if (type.kind == Kind::kPlain && target.type != Operand::kDate && target.type != Operand::kTime) return plain;
  // The servers refuse the Z in a time.
  text->pop_back();
  return plain;
}

}  // namespace skerry::sql::internal::mysql
