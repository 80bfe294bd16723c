// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/mysql/columns.h"

#include <bit>
#include <utility>

#include "skerry/base/internal/number.h"
#include "skerry/sql/backend/text_format.h"

namespace skerry::sql::internal::mysql {
namespace {

constexpr std::uint64_t kBinaryCharacterSet = 63, kUnsignedFlag = 32, kBinaryFlag = 128;

// Like a decimal, a number beyond int64 is text.
Value unsigned_value(std::uint64_t number) {
  if (std::in_range<std::int64_t>(number)) return static_cast<std::int64_t>(number);
  return std::to_string(number);
}

Value read_integer(FieldReader& fields, std::size_t size, bool is_unsigned) {
  const std::uint64_t bits = fields.integer(size);
  if (is_unsigned) return unsigned_value(bits);
  const std::size_t unused = 64 - 8 * size;
  return static_cast<std::int64_t>(bits << unused) >> unused;
}

// The server leaves out the last fields of a time if they are zero.
std::string clock_text(FieldReader& time, std::uint64_t days) {
  const std::uint64_t hours = time.integer(1), minutes = time.integer(1), seconds = time.integer(1),
                      fraction = time.integer(4);
  std::string text = fmt::format("{:02}:{:02}:{:02}", days * 24 + hours, minutes, seconds);
  if (fraction != 0) text += fmt::format(".{:06}", fraction);
  return text;
}

std::string time_text(FieldReader time, FieldType type) {
  if (type == FieldType::kTime) {
    const char* sign = time.integer(1) != 0 ? "-" : "";
    return sign + clock_text(time, time.integer(4));
  }
  const std::uint64_t year = time.integer(2), month = time.integer(1), day = time.integer(1);
  std::string text = fmt::format("{:04}-{:02}-{:02}", year, month, day);
  if (type != FieldType::kDate) text.append(" ") += clock_text(time, 0);
  return text;
}

Value value_of_bits(std::string_view bytes, ColumnType column) {
  const auto fits = [&](std::uint64_t number) { return std::cmp_less_equal(std::bit_width(number), column.width); };
  std::uint64_t bits = 0;
  for (const char byte : bytes) bits = bits << 8U | static_cast<unsigned char>(byte);
  const auto digits = parse_number<std::uint64_t>(bytes);
  if (column.bit_form == BitForm::kBytes || !digits || std::to_string(*digits) != bytes) return unsigned_value(bits);
  const bool may_be_bytes = bytes.size() == (column.width + 7) / 8 && fits(bits);
  if (may_be_bytes && column.bit_form == BitForm::kUnknown) return Blob{std::string(bytes)};
  return unsigned_value(*digits);
}

Value value_of_string(std::string_view bytes, ColumnType column) {
  using enum FieldType;
  switch (column.type) {
    case kTiny:
    case kShort:
    case kLong:
    case kLongLong:
    case kInt24:
    case kYear:
    case kDecimal:
      return parse_text(bytes, TextKind::kInteger);
    case kFloat:
    case kDouble:
      return parse_text(bytes, TextKind::kReal);
    case kBit:
      return value_of_bits(bytes, column);
    case kJson:
    case kDate:
    case kTime:
    case kDateTime:
    case kTimestamp:
      break;
    default:
      if (column.is_binary) return Blob{std::string(bytes)};
  }
  return Value(std::in_place_type<std::string>, bytes);
}

Value read_binary_value(FieldReader& fields, ColumnType column) {
  using enum FieldType;
  switch (column.type) {
    case kTiny:
      return read_integer(fields, 1, column.is_unsigned);
    case kShort:
    case kYear:
      return read_integer(fields, 2, column.is_unsigned);
    case kLong:
    case kInt24:
      return read_integer(fields, 4, column.is_unsigned);
    case kLongLong:
      return read_integer(fields, 8, column.is_unsigned);
    case kFloat:  // by its shortest text, so that 0.1 stays 0.1
      return parse_text(fmt::format("{}", std::bit_cast<float>(static_cast<std::uint32_t>(fields.integer(4)))),
                        TextKind::kReal);
    case kDouble:
      return std::bit_cast<double>(fields.integer(8));
    case kDate:
    case kTime:
    case kDateTime:
    case kTimestamp:
      return time_text(FieldReader(fields.string()), column.type);
    default:
      return value_of_string(fields.string(), column);
  }
}

}  // namespace

std::string_view read_column(FieldReader& fields, ColumnType& column) {
  fields.string();  // the catalog
  column.has_database = !fields.string().empty();
  column.has_table = !fields.string().empty();
  fields.string();  // the table without its alias
  const std::string_view name = fields.string();
  fields.string();  // the name without its alias
  fields.length();
  column.is_binary = fields.integer(2) == kBinaryCharacterSet;
  column.width = static_cast<std::uint32_t>(fields.integer(4));
  column.type = static_cast<FieldType>(fields.integer(1));
  const std::uint64_t flags = fields.integer(2);
  column.is_unsigned = (flags & kUnsignedFlag) != 0;
  column.has_binary_flag = (flags & kBinaryFlag) != 0;
  return name;
}

std::vector<Value> read_binary_row(FieldReader& fields, std::span<const ColumnType> columns) {
  constexpr std::size_t kReservedBits = 2;
  fields.bytes(1);
  const std::string_view nulls = fields.bytes((columns.size() + kReservedBits + 7) / 8);
  std::vector<Value> row;
  row.reserve(columns.size());
  for (std::size_t i = 0, bit = kReservedBits; i < columns.size() && !fields.failed(); ++i, ++bit) {
    row.push_back((nulls[bit / 8] >> (bit % 8) & 1) != 0 ? Value() : read_binary_value(fields, columns[i]));
  }
  return row;
}

std::vector<Value> read_text_row(FieldReader& fields, std::span<const ColumnType> columns) {
  std::vector<Value> row;
  for (const ColumnType& column : columns) {
    const bool is_null = fields.rest().starts_with('\xfb');
    if (is_null) fields.bytes(1);
    row.push_back(is_null ? Value() : value_of_string(fields.string(), column));
  }
  return row;
}

}  // namespace skerry::sql::internal::mysql
