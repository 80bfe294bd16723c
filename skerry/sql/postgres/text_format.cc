// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/postgres/text_format.h"

#include <algorithm>
#include <array>

#include "skerry/base/encoding.h"

namespace skerry::sql::internal {
namespace {

// Fixed entries of the pg_type catalog.
enum class TypeOid : unsigned {
  kBool = 16,
  kBytea = 17,
  kInt8 = 20,
  kInt2 = 21,
  kInt4 = 23,
  kOid = 26,
  kFloat4 = 700,
  kFloat8 = 701,
  kNumeric = 1700
};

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
  }
  return TextKind::kText;
}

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

void append_copy_row(std::string& out, std::span<const Value> row) {
  for (const Value& value : row) {
    if (&value != row.data()) out += '\t';
    if (const auto* text = std::get_if<std::string>(&value)) {
      append_copy_text(out, *text);
    } else if (std::holds_alternative<std::monostate>(value)) {
      out += "\\N";
    } else {
      if (std::holds_alternative<Blob>(value)) out += '\\';  // escapes the backslash of "\x"
      append_text(out, value);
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
