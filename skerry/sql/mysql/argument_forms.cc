// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/mysql/argument_forms.h"

#include <array>

#include "skerry/base/internal/edition.h"
#include "skerry/sql/backend/typed_value.h"

namespace skerry::sql::internal::mysql {
namespace {

using Type = Target::Type;

constexpr std::int64_t kSecond = 1'000'000, kHour = 3'600 * kSecond, kMaxTime = 839 * kHour - kSecond;
constexpr auto kUnits = std::to_array<std::pair<std::string_view, std::int64_t>>({{"MICROSECOND", 1},
                                                                                  {"SECOND", kSecond},
                                                                                  {"MINUTE", 60 * kSecond},
                                                                                  {"HOUR", kHour},
                                                                                  {"DAY", 24 * kHour},
                                                                                  {"WEEK", 168 * kHour},
                                                                                  {"MONTH", 2'629'746 * kSecond},
                                                                                  {"QUARTER", 7'889'238 * kSecond},
                                                                                  {"YEAR", 31'556'952 * kSecond}});

Type type_of_column(const ColumnType& column) {
  using enum FieldType;
  switch (column.type) {
    case kTime:
      return Type::kTime;
    case kDate:
    case kDateTime:
    case kTimestamp:
      return Type::kDate;
    default:
      if (column.type <= kBit || column.type == kDecimal) return Type::kNumber;
      return column.is_binary && column.width == sizeof(Uuid::bytes) ? Type::kSixteenBytes : Type::kText;
  }
}

std::optional<Uuid> uuid_in(std::string_view text) {
  if (text.size() != 36 || text[8] != '-') return std::nullopt;
  const Result<Uuid> id = Uuid::parse(text);
  return id ? std::optional(*id) : std::nullopt;
}

Result<Value> duration_form(std::int64_t count, ArgumentType type, const Target& target) {
  const std::int64_t microseconds = microseconds_of(count, type), unit = target.unit_microseconds;
  if (unit != 0 && microseconds % unit == 0) return microseconds / unit;
  if (unit == kSecond) {
    return with_type(fmt::format("{}{}.{:06}", microseconds < 0 ? "-" : "", std::abs(microseconds / unit),
                                 std::abs(microseconds % unit)),
                     {Kind::kDecimal});
  }
  if (unit != 0)
    return fail(
        Error::invalid_argument("a duration is no whole number of its interval's unit; write `interval ? second`"));
  if (target.type == Type::kDate || (target.type == Type::kTime && target.is_added))
    return fail(
        Error::internal("MySQL would take a date or time beside a duration for a number; write `+ interval ? second`"));
  if (target.type != Type::kTime) return count;
  if (std::abs(microseconds) > kMaxTime)
    return fail(Error::invalid_argument(
        "a duration exceeds the 838 hours of MySQL's time; use a bigint or `interval ? second`"));
  return with_type(count, type);
}

}  // namespace

Target target_of(const ParameterUse& use, const ColumnType* column, FieldType inferred) {
  Target target{.is_added = use.is_added};
  for (const auto& [name, microseconds] : kUnits) {
    if (use.unit == name) target.unit_microseconds = microseconds;
  }
  if (use.function == "SEC_TO_TIME") target.unit_microseconds = kSecond;
  const Token function{use.function}, other{use.other_function.empty() ? use.column : use.other_function};
  if (column != nullptr) {
    target.type = type_of_column(*column);
  } else if (inferred == FieldType::kTime || use.cast == "TIME" ||
             function.is({"ADDTIME", "SUBTIME", "TIMEDIFF", "TIME", "TIME_TO_SEC", "TIME_FORMAT", "TIMESTAMP", "HOUR",
                          "MINUTE", "SECOND"}) ||
             (!use.other_function.empty() &&
              other.is({"TIMEDIFF", "TIME", "SEC_TO_TIME", "CURTIME", "MAKETIME", "ADDTIME", "SUBTIME"}))) {
    target.type = Type::kTime;
  } else if (type_of_column({inferred}) == Type::kDate || use.cast.starts_with("DATE") ||
             other.is({"NOW", "CURRENT_TIMESTAMP", "UTC_TIMESTAMP", "SYSDATE", "CURDATE", "CURRENT_DATE"})) {
    target.type = Type::kDate;
  } else if (use.function == "BIN_TO_UUID" || use.other_function == "UUID_TO_BIN") {
    target.type = Type::kSixteenBytes;
  }
  return target;
}

bool depends_on_target(const Value& argument) {
  const auto* text = std::get_if<std::string>(&argument);
  if (text == nullptr) return false;
  const Kind kind = type_of(argument).kind;
  if (kind == Kind::kPlain) return has_timestamp_form(*text) || uuid_in(*text);
  return kind == Kind::kDuration || kind == Kind::kDecimal || kind == Kind::kUuid;
}

Result<Value> form_for(const Value& argument, const Target& target, std::string_view& warning) {
  const ArgumentType type = type_of(argument);
  Value plain = plain_value(argument);
  if (type.kind == Kind::kDuration) return duration_form(std::get<std::int64_t>(plain), type, target);
  auto* text = std::get_if<std::string>(&plain);
  if (text == nullptr) return plain;
  // A text column keeps and compares the digits as they are written.
  if (type.kind == Kind::kDecimal && is_plain_decimal(*text) && (target.type != Type::kText || target.is_added))
    return argument;
  if (const auto id = target.type == Type::kSixteenBytes ? uuid_in(*text) : std::nullopt)
    return Blob{std::string(id->bytes.begin(), id->bytes.end())};
  if (!has_timestamp_form(*text)) return plain;
  // The servers refuse the Z in a time. Outside the edition, plain text may be a Timestamp that came through values().
  if (type.kind == Kind::kPlain && target.type != Type::kDate && target.type != Type::kTime) {
    if (edition::has("sql.typed_values")) return plain;
    warning = "text in the form of a Timestamp loses its Z; edition 2027 keeps it";
  }
  text->pop_back();
  return plain;
}

}  // namespace skerry::sql::internal::mysql
