// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/mysql/wire.h"

#include <bit>
#include <utility>

#include "skerry/base/byte_order.h"
#include "skerry/base/internal/fixed_limit.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"
#include "skerry/sql/backend/typed_value.h"

namespace skerry::sql::internal::mysql {
namespace {

constexpr std::size_t kMinReadBytes = 16 * 1024;
constexpr std::size_t kMaxKeptBufferBytes = 256 * 1024;
constexpr std::size_t kMaxPayloadBytes = 1U << 30U;

void append_sized(std::string& out, std::string_view bytes) {
  if (bytes.size() < 0xfb) {
    out += static_cast<char>(bytes.size());
  } else {
    out += '\xfe';
    append_integer(out, std::uint64_t{bytes.size()});
  }
  out += bytes;
}

// As text, MySQL would read it as a date in `hour(?)` or a cast.
void append_time(std::string& out, std::int64_t microseconds) {
  const std::int64_t size = std::abs(microseconds), seconds = size / 1'000'000;
  std::string time(1, microseconds < 0 ? '\1' : '\0');
  append_integer(time, static_cast<std::uint32_t>(seconds / 86'400));
  for (const std::int64_t part : {seconds / 3'600 % 24, seconds / 60 % 60, seconds % 60})
    time += static_cast<char>(part);
  append_integer(time, static_cast<std::uint32_t>(size % 1'000'000));
  append_sized(out, time);
}

// The text is like that of Codec<Timestamp>.
void append_datetime(std::string& out, std::string_view text) {
  std::string time;
  append_integer(time, parse_number<std::uint16_t>(take_until(text, '-')).value_or(0));
  for (const char end : {'-', ' ', ':', ':', '.'})
    append_integer(time, parse_number<std::uint8_t>(take_until(text, end)).value_or(0));
  append_integer(time, parse_number<std::uint32_t>(text).value_or(0));
  append_sized(out, time);
}

constexpr std::string_view kDateForm = "0000-00-00", kTimestampForm = "0000-00-00 00:00:00.000000Z";

bool has_form(std::string_view text, std::string_view form) {
  return std::ranges::equal(text, form,
                            [](char c, char mark) { return mark == '0' ? c >= '0' && c <= '9' : c == mark; });
}

}  // namespace

bool has_timestamp_form(std::string_view text) { return has_form(text, kTimestampForm); }

bool is_plain_decimal(std::string_view text) {
  constexpr std::size_t kMaxDigits = 65;
  if (text.starts_with('-')) text.remove_prefix(1);
  if (text.size() > kMaxDigits || text.find_first_not_of("0123456789.") != std::string_view::npos) return false;
  if (std::ranges::count(text, '.') > 1) return false;
  return text == "0" || (!text.ends_with('.') && (text.starts_with("0.") || text >= "1"));
}

std::uint64_t FieldReader::integer(std::size_t size) {
  const std::string_view taken = bytes(size);
  std::uint64_t value = 0;
  for (std::size_t i = 0; i < taken.size(); ++i)
    value |= std::uint64_t{static_cast<unsigned char>(taken[i])} << (8 * i);
  return value;
}

std::uint64_t FieldReader::length() {
  const std::uint64_t first = integer(1);
  if (first < 0xfb) return first;
  if (first == 0xfb || first == 0xff) failed_ = true;
  return integer(first == 0xfc ? 2 : first == 0xfd ? 3 : 8);
}

std::string_view FieldReader::until_nul() { return take_until(rest_, '\0'); }

Result<std::span<char>> PacketBuffer::space() {
  if (unfinished_.size() > kMaxPayloadBytes) return fail(skerry::internal::limit_exceeded("a row exceeds 1 GiB"));
  if (begin_ > 0) std::copy(bytes_.data() + begin_, bytes_.data() + end_, bytes_.data());
  end_ -= std::exchange(begin_, 0);
  if (bytes_.size() - end_ < kMinReadBytes) bytes_.resize(2 * end_ + kMinReadBytes);
  return std::span(bytes_).subspan(end_);
}

std::optional<std::string_view> PacketBuffer::next() {
  for (;;) {
    FieldReader packet({bytes_.data() + begin_, end_ - begin_});
    const std::uint64_t header = packet.integer(kPacketHeaderBytes);
    const std::string_view payload = packet.bytes(header & kMaxPacketBytes);
    if (packet.failed()) return std::nullopt;
    begin_ += kPacketHeaderBytes + payload.size();
    next_sequence_ = static_cast<std::uint8_t>((header >> 24U) + 1);
    if (payload.size() < kMaxPacketBytes && unfinished_.empty()) return payload;
    unfinished_ += payload;
    if (payload.size() == kMaxPacketBytes) continue;
    joined_ = std::exchange(unfinished_, {});
    return joined_;
  }
}

void PacketBuffer::shrink() {
  if (!empty() || bytes_.size() <= kMaxKeptBufferBytes) return;
  begin_ = end_ = 0;
  clear_buffer(bytes_);
  clear_buffer(joined_);
}

void clear_buffer(std::string& buffer) {
  buffer.clear();
  if (buffer.capacity() > kMaxKeptBufferBytes) buffer.shrink_to_fit();
}

void append_packets(std::string& out, std::string_view payload, std::uint8_t sequence) {
  for (std::size_t size = kMaxPacketBytes; size == kMaxPacketBytes; payload.remove_prefix(size)) {
    size = std::min(payload.size(), kMaxPacketBytes);
    append_integer(out, static_cast<std::uint32_t>(size | std::size_t{sequence++} << 24U));
    out += payload.substr(0, size);
  }
}

bool passes_unchanged(FieldType parameter, const Value& value) {
  if (!std::holds_alternative<std::string>(value) || type_of(value).kind == Kind::kBool) return true;
  if (type_of(value).kind == Kind::kDuration) return true;  // a new target prepares the statement again
  const std::string_view text = without_type(std::get<std::string>(value));
  using enum FieldType;
  switch (parameter) {
    case kTiny:
    case kShort:
    case kLong:
    case kLongLong:
    case kInt24:
    case kYear:
    case kFloat:
    case kDouble:
    case kTime:
      return false;
    case kDecimal:
      return is_plain_decimal(text);
    case kDate:
      return has_form(text, kDateForm) || has_form(text, kTimestampForm);
    case kDateTime:
    case kTimestamp:
      return has_form(text, kTimestampForm);
    default:
      return true;
  }
}

void append_execute(std::string& out, std::uint32_t statement, bool opens_cursor, std::span<const Value> parameters) {
  out += static_cast<char>(Command::kExecute);
  append_integer(out, statement);
  out += opens_cursor ? '\1' : '\0';
  append_integer(out, std::uint32_t{1});  // iterations
  if (parameters.empty()) return;
  const std::size_t nulls = out.size();
  out.append((parameters.size() + 7) / 8, '\0') += '\1';  // types follow
  const std::size_t types = out.size();
  out.append(parameters.size() * 2, '\0');
  for (std::size_t i = 0; i < parameters.size(); ++i) {
    const Value& value = parameters[i];
    FieldType type = FieldType::kNull;
    if (const auto* integer = std::get_if<std::int64_t>(&value)) {
      type = FieldType::kLongLong;
      append_integer(out, static_cast<std::uint64_t>(*integer));
    } else if (const auto* real = std::get_if<double>(&value)) {
      type = FieldType::kDouble;
      append_integer(out, std::bit_cast<std::uint64_t>(*real));
    } else if (const ArgumentType own = type_of(value); own.kind == Kind::kDuration) {
      type = FieldType::kTime;
      append_time(out, microseconds_of(std::get<std::int64_t>(plain_value(value)), own));
    } else if (own.kind == Kind::kTimestamp) {
      type = FieldType::kDateTime;
      append_datetime(out, without_type(std::get<std::string>(value)));
    } else if (const auto* text = std::get_if<std::string>(&value)) {
      type = own.kind == Kind::kDecimal ? FieldType::kDecimal : FieldType::kString;
      append_sized(out, without_type(*text));
    } else if (const auto* blob = std::get_if<Blob>(&value)) {
      type = FieldType::kBlob;
      append_sized(out, blob->bytes);
    } else {
      out[nulls + i / 8] = static_cast<char>(out[nulls + i / 8] | 1 << (i % 8));
    }
    out[types + 2 * i] = static_cast<char>(type);
  }
}

}  // namespace skerry::sql::internal::mysql
