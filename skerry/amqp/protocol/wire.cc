// SPDX-License-Identifier: Apache-2.0
#include "skerry/amqp/protocol/wire.h"

#include <cmath>
#include <utility>

namespace skerry::amqp::internal {

std::string_view Reader::take(std::size_t size) {
  if (size > rest_.size()) ok_ = false;
  if (!ok_) return {};
  const std::string_view taken = rest_.substr(0, size);
  rest_.remove_prefix(size);
  return taken;
}

Table Reader::fields(bool named, int depth) {
  Reader in(long_string());
  Table result;
  while (depth < kMaxTableDepth && in.ok_ && !in.rest_.empty()) {
    Field field{named ? std::string(in.short_string()) : std::string(), in.value(depth + 1)};
    if (in.ok_) result.push_back(std::move(field));
  }
  return result;
}

Field::Value Reader::value(int depth) {
  switch (integer<char>()) {
    case 't':
      return integer<std::uint8_t>() != 0;
    case 'b':
      return std::int64_t{integer<std::int8_t>()};
    case 'B':
      return std::int64_t{integer<std::uint8_t>()};
    case 's':
      return std::int64_t{integer<std::int16_t>()};
    case 'u':
      return std::int64_t{integer<std::uint16_t>()};
    case 'I':
      return std::int64_t{integer<std::int32_t>()};
    case 'i':
      return std::int64_t{integer<std::uint32_t>()};
    case 'l':
    case 'L':
      return integer<std::int64_t>();
    case 'f':
      return double{std::bit_cast<float>(integer<std::uint32_t>())};
    case 'd':
      return std::bit_cast<double>(integer<std::uint64_t>());
    case 'D': {
      const double scale = std::pow(10.0, integer<std::uint8_t>());
      return integer<std::int32_t>() / scale;
    }
    case 'S':
    case 'x':
      return std::string(long_string());
    case 'T':
      return std::chrono::sys_seconds(std::chrono::seconds(integer<std::int64_t>()));
    case 'A':
      return Array{fields(false, depth)};
    case 'F':
      return fields(true, depth);
    case 'V':
      return {};
    default:
      ok_ = false;
      return {};
  }
}

void Writer::short_string(std::string_view text) {
  if (text.size() > kMaxShortStringBytes) ok_ = false;
  integer(static_cast<std::uint8_t>(text.size()));
  out_ += text;
}

void Writer::long_string(std::string_view text) {
  integer(static_cast<std::uint32_t>(text.size()));
  out_ += text;
}

void Writer::table(const Table& table) {
  sized([&] {
    for (const Field& field : table) {
      short_string(field.name);
      value(field.value);
    }
  });
}

void Writer::value(const Field::Value& any) {
  // Some clients, such as pika 1.2, read 64-bit integers as unsigned.
  if (const auto* number = std::get_if<std::int64_t>(&any); number != nullptr && std::in_range<std::int32_t>(*number)) {
    out_ += 'I';
    return integer(static_cast<std::int32_t>(*number));
  }
  constexpr std::string_view kTypeCodes = "VtldSTAF";  // in the order of Field::Value
  out_ += kTypeCodes[any.index()];
  if (const auto* text = std::get_if<std::string>(&any)) return long_string(*text);
  if (const auto* number = std::get_if<std::int64_t>(&any)) return integer(*number);
  if (const auto* flag = std::get_if<bool>(&any)) return integer<std::uint8_t>(*flag);
  if (const auto* real = std::get_if<double>(&any)) return integer(std::bit_cast<std::uint64_t>(*real));
  if (const auto* time = std::get_if<std::chrono::sys_seconds>(&any)) return integer(time->time_since_epoch().count());
  if (const auto* nested = std::get_if<Table>(&any)) return table(*nested);
  if (const auto* array = std::get_if<Array>(&any)) {
    sized([&] {
      for (const Field& item : array->items) value(item.value);
    });
  }
}

}  // namespace skerry::amqp::internal
