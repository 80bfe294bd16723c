// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/mysql/stored_times.h"

#include <array>

#include "skerry/sql/backend/typed_value.h"

namespace skerry::sql::internal::mysql {
namespace {

using skerry::internal::TimeZone;

const TimeZone::Period& period_of(const TimeZone& zone, Timestamp time) {
  return zone.period_at(std::chrono::floor<std::chrono::seconds>(time).time_since_epoch().count());
}

// A local time that occurs twice is the first, and one that the clocks skip has the offset from before.
Timestamp to_utc(const TimeZone& zone, Timestamp local) {
  const TimeZone::Period& before = period_of(zone, local - std::chrono::days(1));
  const Timestamp early = local - std::chrono::seconds(before.offset);
  const std::int64_t next_offset = period_of(zone, early).offset;
  const Timestamp late = local - std::chrono::seconds(next_offset);
  return period_of(zone, late).offset == next_offset ? late : early;
}

bool occurs_twice(const TimeZone& zone, Timestamp time) {
  const std::int64_t offset = period_of(zone, time).offset;
  return std::ranges::any_of(std::array{-1, 1}, [&](int days) {
    const std::int64_t other = period_of(zone, time + std::chrono::days(days)).offset;
    return other != offset && period_of(zone, time + std::chrono::seconds(offset - other)).offset == other;
  });
}

}  // namespace

void StoredTimes::convert_row(std::span<Value> row, std::span<const ColumnType> columns) const {
  for (std::size_t i = 0; (zone || reads_zero_as_null) && i < row.size(); ++i) {
    const FieldType type = columns[i].type;
    const bool has_time = type == FieldType::kDateTime || type == FieldType::kTimestamp;
    const auto* text = std::get_if<std::string>(&row[i]);
    if (text == nullptr || (!has_time && type != FieldType::kDate)) continue;
    if (reads_zero_as_null && text->starts_with("0000-00-00")) {
      row[i] = Value();
    } else if (zone && has_time) {
      // An invalid date stays as it is, and fails where it is read as a Timestamp.
      const Result<Timestamp> local = Codec<Timestamp>::decode(row[i]);
      if (local) row[i] = Codec<Timestamp>::encode(to_utc(*zone, *local));
    }
  }
}

bool StoredTimes::may_convert(const Value& argument) const {
  const auto* text = zone ? std::get_if<std::string>(&argument) : nullptr;
  return text != nullptr && has_timestamp_form(without_type(*text));
}

Result<Value> StoredTimes::convert_argument(const Value& argument, Value form, const ParameterUse& target,
                                            std::string_view& warning) const {
  if (!zone || !may_convert(argument)) return form;
  const bool is_typed = type_of(argument).kind == Kind::kTimestamp;
  const auto& text = std::get<std::string>(form);
  // Text is read as UTC, and a date as its midnight in UTC.
  if (text.ends_with('Z') || (target.has_column() && target.type == Operand::kText) ||
      (!is_typed && target.is_indifferent()) || (target.meets_day && text.ends_with(" 00:00:00.000000")))
    return form;
  const Result<Timestamp> time = Codec<Timestamp>::decode(form);
  if (!time) return form;
  const Timestamp local = *time + std::chrono::seconds(period_of(*zone, *time).offset);
  std::string written = std::get<std::string>(Codec<Timestamp>::encode(local));
  if (!has_timestamp_form(written))
    return fail(Error::invalid_argument("in the URL's time-zone, a Timestamp is outside MySQL's years 0 to 9999"));
  if (occurs_twice(*zone, *time))
    warning = "the clocks go back in the URL's time-zone, so this local time may be taken for the other one";
  written.pop_back();
  // As text, it would make text of `coalesce(?, c)`, which is then read as UTC.
  return is_typed ? with_type(std::move(written), {Kind::kTimestamp}) : Value(std::move(written));
}

}  // namespace skerry::sql::internal::mysql
