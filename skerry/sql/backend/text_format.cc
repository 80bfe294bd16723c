// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/backend/text_format.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <utility>

#include "skerry/base/encoding.h"
#include "skerry/base/internal/decimal_text.h"
#include "skerry/base/internal/number.h"

namespace skerry::sql::internal {
namespace {

template <class T>
void append_number(std::string& out, T number) {
  std::array<char, 32> digits;
  out.append(digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), number).ptr);
}

// Decodes both settings of bytea_output: "\x00ff" and "a\\b\377".
std::optional<std::string> parse_bytea(std::string_view text) {
  if (text.starts_with("\\x")) return hex_decode(text.substr(2));
  std::string bytes;
  while (!text.empty()) {
    auto byte = static_cast<unsigned char>(text[0]);
    std::size_t length = text.starts_with("\\\\") ? 2 : 1;
    if (byte == '\\' && length == 1) {
      length = 4;
      if (text.size() < length) return std::nullopt;
      const auto [end, error] = std::from_chars(text.data() + 1, text.data() + length, byte, 8);
      if (error != std::errc() || end != text.data() + length) return std::nullopt;
    }
    bytes += static_cast<char>(byte);
    text.remove_prefix(length);
  }
  return bytes;
}

void append_copy_text(std::string& out, std::string_view text) {
  const auto is_special = [](char c) { return c == '\\' || c == '\t' || c == '\n' || c == '\r'; };
  for (;;) {
    const auto plain = static_cast<std::size_t>(std::ranges::find_if(text, is_special) - text.begin());
    out += text.substr(0, plain);
    if (plain == text.size()) return;
    out += fmt::format("\\{:03o}", static_cast<int>(text[plain]));
    text.remove_prefix(plain + 1);
  }
}

}  // namespace

TextKind kind_of_type(unsigned oid) {
  switch (static_cast<TypeOid>(oid)) {
    case TypeOid::kBool:
    case TypeOid::kInt2:
    case TypeOid::kInt4:
    case TypeOid::kInt8:
    case TypeOid::kOid:
    case TypeOid::kNumeric:
      return TextKind::kInteger;
    case TypeOid::kFloat4:
    case TypeOid::kFloat8:
      return TextKind::kReal;
    case TypeOid::kBytea:
      return TextKind::kBlob;
    default:
      return TextKind::kText;
  }
}

bool holds_unchanged(unsigned oid, const Value& value) {
  const auto type = static_cast<TypeOid>(oid);
  // A user's type may have been dropped.
  if (std::holds_alternative<std::monostate>(value)) return type < TypeOid::kFirstUserDefined;
  const auto* integer = std::get_if<std::int64_t>(&value);
  const auto* text = std::get_if<std::string>(&value);
  switch (type) {
    case TypeOid::kBool:
      return integer != nullptr && (*integer == 0 || *integer == 1);
    case TypeOid::kInt2:
      return integer != nullptr && std::in_range<std::int16_t>(*integer);
    case TypeOid::kInt4:
      return integer != nullptr && std::in_range<std::int32_t>(*integer);
    case TypeOid::kInt8:
      return integer != nullptr;
    case TypeOid::kBytea:
      return std::holds_alternative<Blob>(value);
    case TypeOid::kText:
    case TypeOid::kVarchar:
    case TypeOid::kTextArray:
    case TypeOid::kVarcharArray:
      return text != nullptr || integer != nullptr;
    case TypeOid::kInt2Array:
    case TypeOid::kInt4Array:
    case TypeOid::kInt8Array:
      return text != nullptr && text->find_first_not_of("{},-0123456789") == std::string::npos;
    case TypeOid::kUuid:
      return text != nullptr && Uuid::parse(*text).value_or(Uuid()).to_string() == *text;
    default:
      return false;
  }
}

bool may_be_rounded(double number) {
  const auto parts = skerry::internal::split_decimal(fmt::format("{}", number));
  return parts && std::max<std::int64_t>(std::ssize(parts->digits), parts->whole_digits()) >
                      std::numeric_limits<double>::digits10;
}

std::string_view surprising_conversion(unsigned oid, const Value& value) {
  const auto type = static_cast<TypeOid>(oid);
  if (const auto* text = std::get_if<std::string>(&value)) {
    const bool cuts_time = type == TypeOid::kDate && text->ends_with('Z') && !text->ends_with(" 00:00:00.000000Z");
    return cuts_time ? "a date drops the time of day, also in a comparison; pass a std::chrono::sys_days" : "";
  }
  if (type == TypeOid::kInterval && std::holds_alternative<std::int64_t>(value))
    return "an interval takes a number for seconds; pass a duration";
  constexpr std::array kNumbersAndTimes{TypeOid::kBool,      TypeOid::kInt2,       TypeOid::kInt4,    TypeOid::kInt8,
                                        TypeOid::kFloat4,    TypeOid::kFloat8,     TypeOid::kNumeric, TypeOid::kDate,
                                        TypeOid::kTimestamp, TypeOid::kTimestampTz};
  if (std::holds_alternative<Blob>(value) && std::ranges::find(kNumbersAndTimes, type) != kNumbersAndTimes.end()) {
    return "a Blob is taken for the binary form of a number or a time; pass the value in its own type";
  }
  return {};
}

bool is_timestamp_without_zone(unsigned oid) { return static_cast<TypeOid>(oid) == TypeOid::kTimestamp; }

Value parse_text(std::string_view text, TextKind kind) {
  if (kind == TextKind::kInteger) {
    if (const auto number = parse_number<std::int64_t>(text)) return *number;
    if (text == "t" || text == "f") return std::int64_t{text == "t" ? 1 : 0};
  } else if (kind == TextKind::kReal) {
    if (const auto number = parse_number<double>(text)) return *number;
  } else if (kind == TextKind::kBlob) {
    if (auto bytes = parse_bytea(text)) return Blob{*std::move(bytes)};
  }
  return Value(std::in_place_type<std::string>, text);
}

void append_text(std::string& out, const Value& value) {
  if (const auto* text = std::get_if<std::string>(&value)) out += *text;
  if (const auto* integer = std::get_if<std::int64_t>(&value)) append_number(out, *integer);
  if (const auto* real = std::get_if<double>(&value)) append_number(out, *real);
  if (const auto* blob = std::get_if<Blob>(&value)) out.append("\\x") += hex_encode(blob->bytes);
}

void append_plain_text(std::string& out, const Value& value) {
  if (const auto* real = std::get_if<double>(&value)) {
    // Beyond 2^53, all digits of a double are not the digits that were meant.
    std::array<char, 40> digits;
    const auto written = std::to_chars(digits.data(), digits.data() + digits.size(), *real, std::chars_format::fixed);
    if (written.ec == std::errc() && std::abs(*real) < 0x1p53) {
      out.append(digits.data(), written.ptr);
      return;
    }
  }
  append_text(out, value);
}

void append_copy_row(std::string& out, std::span<const Value> row) {
  for (const Value& value : row) {
    if (&value != row.data()) out += '\t';
    if (const auto* text = std::get_if<std::string>(&value)) {
      append_copy_text(out, *text);
    } else if (std::holds_alternative<std::monostate>(value)) {
      out += "\\N";
    } else {
      if (std::holds_alternative<Blob>(value)) out += '\\';  // escapes the backslash of "\x"
      append_plain_text(out, value);
    }
  }
  out += '\n';
}

std::string quote_identifier(std::string_view name) {
  std::string quoted = "\"";
  for (const char c : name) quoted.append(c == '"' ? 2 : 1, c);
  return quoted + '"';
}

}  // namespace skerry::sql::internal
