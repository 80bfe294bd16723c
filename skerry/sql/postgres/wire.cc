// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/postgres/wire.h"

#include <algorithm>
#include <bit>
#include <cstring>

#include "skerry/base/internal/number.h"
#include "skerry/sql/backend/text_format.h"

namespace skerry::sql::internal::postgres {
namespace {

using namespace std::string_view_literals;
using Binary = ResultShape::Binary;

// A type, and a length that counts itself.
constexpr std::size_t kHeaderBytes = 5;
constexpr std::size_t kFirstBufferBytes = 8 * 1024;
// A buffer that a read has filled grows to this size, and one that a reply has made larger is freed.
constexpr std::size_t kUsualBufferBytes = 64 * 1024;
constexpr std::uint32_t kNullLength = 0xffffffff;

template <std::integral T>
T network_order(T value) {
  return std::endian::native == std::endian::big ? value : std::byteswap(value);
}

// Precondition: there are enough bytes.
template <std::integral T>
T load(std::string_view bytes) {
  T value;
  std::copy_n(bytes.begin(), sizeof value, reinterpret_cast<char*>(&value));
  return network_order(value);
}

template <std::integral T>
void put(std::string& out, T value) {
  value = network_order(value);
  out.append(reinterpret_cast<const char*>(&value), sizeof value);
}

// Text cannot hold a NUL. The callers refuse one, and cutting there keeps the rest from being read as other fields.
void put_text(std::string& out, std::string_view text) { out.append(text.substr(0, text.find('\0'))) += '\0'; }

void store_length(std::string& out, std::size_t at, std::size_t length) {
  const auto bytes = network_order(static_cast<std::uint32_t>(length));
  std::memcpy(out.data() + at, &bytes, sizeof bytes);
}

template <class F>
void put_message(std::string& out, char type, F put_body) {
  const std::size_t at = out.size() + 1;
  out.append(kHeaderBytes, type);
  put_body();
  store_length(out, at, out.size() - at);
}

// Past the end of the body, fields are zero or empty.
class BodyReader {
 public:
  explicit BodyReader(std::string_view body) : rest_(body) {}

  std::string_view bytes(std::size_t count) {
    if (count > rest_.size()) failed_ = true;
    const std::string_view taken = rest_.substr(0, failed_ ? 0 : count);
    rest_.remove_prefix(taken.size());
    return taken;
  }
  template <std::integral T>
  T integer() {
    const std::string_view taken = bytes(sizeof(T));
    return failed_ ? T{0} : load<T>(taken);
  }
  std::string_view text() {
    const std::string_view taken = bytes(rest_.find('\0'));
    bytes(1);
    return taken;
  }
  bool failed() const { return failed_; }
  bool is_whole() const { return !failed_ && rest_.empty(); }

 private:
  std::string_view rest_;
  bool failed_ = false;
};

// A `real` stays text, because its shortest digits are what a double should get.
Binary binary_form(unsigned type) {
  switch (static_cast<TypeOid>(type)) {
    case TypeOid::kBool:
      return Binary::kBool;
    case TypeOid::kInt2:
      return Binary::kInt2;
    case TypeOid::kInt4:
      return Binary::kInt4;
    case TypeOid::kInt8:
      return Binary::kInt8;
    case TypeOid::kFloat8:
      return Binary::kFloat8;
    case TypeOid::kBytea:
      return Binary::kBytes;
    default:
      return Binary::kNone;
  }
}

template <std::integral Stored, class Number = std::int64_t>
bool read_number(std::string_view bytes, Value& value) {
  if (bytes.size() != sizeof(Stored)) return false;
  if constexpr (std::integral<Number>) {
    value = Number{load<Stored>(bytes)};
  } else {
    value = std::bit_cast<Number>(load<Stored>(bytes));
  }
  return true;
}

bool read_value(std::string_view bytes, Binary binary, TextKind kind, Value& value) {
  switch (binary) {
    case Binary::kBool:
      return read_number<std::uint8_t>(bytes, value);
    case Binary::kInt2:
      return read_number<std::int16_t>(bytes, value);
    case Binary::kInt4:
      return read_number<std::int32_t>(bytes, value);
    case Binary::kInt8:
      return read_number<std::int64_t>(bytes, value);
    case Binary::kFloat8:
      return read_number<std::uint64_t, double>(bytes, value);
    case Binary::kBytes:
      value = Blob{std::string(bytes)};
      return true;
    case Binary::kNone:
      break;
  }
  if (kind != TextKind::kText) {
    value = parse_text(bytes, kind);
  } else if (auto* text = std::get_if<std::string>(&value)) {
    text->assign(bytes);
  } else {
    value.emplace<std::string>(bytes);
  }
  return true;
}

void put_argument(std::string& out, const Value& argument) {
  put(out, kNullLength);
  if (std::holds_alternative<std::monostate>(argument)) return;
  const std::size_t start = out.size();
  if (const auto* blob = std::get_if<Blob>(&argument)) {
    out += blob->bytes;
  } else {
    append_plain_text(out, argument);
  }
  store_length(out, start - sizeof kNullLength, out.size() - start);
}

// An empty list of formats means text throughout.
template <class Items, class F>
void put_formats(std::string& out, const Items& items, F is_binary) {
  const bool needs_list = std::ranges::any_of(items, is_binary);
  put(out, static_cast<std::uint16_t>(needs_list ? items.size() : 0));
  if (!needs_list) return;
  for (const auto& item : items) put(out, static_cast<std::uint16_t>(is_binary(item)));
}

}  // namespace

std::span<char> ReplyBuffer::space() {
  const bool was_filled = end_ == bytes_.size();
  if (begin_ > 0) {
    std::memmove(bytes_.data(), bytes_.data() + begin_, end_ - begin_);
    end_ -= std::exchange(begin_, 0);
  }
  if (bytes_.size() < kUsualBufferBytes ? was_filled : end_ == bytes_.size())
    bytes_.resize(std::max(kFirstBufferBytes, bytes_.size() * 2));
  return std::span(bytes_).subspan(end_);
}

std::optional<Reply> ReplyBuffer::peek() const {
  if (end_ - begin_ < kHeaderBytes) return std::nullopt;
  const char* start = bytes_.data() + begin_;
  const auto length = load<std::int32_t>({start + 1, 4});
  if (length < 4) return Reply{ReplyType::kMalformed, {}};
  const auto size = static_cast<std::size_t>(length - 4);
  if (end_ - begin_ - kHeaderBytes < size) return std::nullopt;
  return Reply{static_cast<ReplyType>(*start), {start + kHeaderBytes, size}};
}

std::optional<Reply> ReplyBuffer::next() {
  const std::optional<Reply> reply = peek();
  if (reply) begin_ += kHeaderBytes + reply->body.size();
  return reply;
}

void ReplyBuffer::shrink() {
  if (begin_ != end_ || bytes_.size() <= kUsualBufferBytes) return;
  std::string().swap(bytes_);
  begin_ = end_ = 0;
}

std::optional<ResultShape> read_row_description(std::string_view body) {
  BodyReader reader(body);
  ResultShape shape;
  std::vector<std::string> names;
  for (auto left = reader.integer<std::uint16_t>(); left > 0 && !reader.failed(); --left) {
    names.emplace_back(reader.text());
    reader.bytes(6);  // the table and the column in it
    const auto type = reader.integer<std::uint32_t>();
    reader.bytes(8);  // the type's size and modifier, and the format, which append_bind() decides
    shape.columns.push_back({type, kind_of_type(type), binary_form(type)});
  }
  if (!reader.is_whole()) return std::nullopt;
  shape.names = std::make_shared<const std::vector<std::string>>(std::move(names));
  return shape;
}

std::optional<std::vector<unsigned>> read_parameter_description(std::string_view body) {
  BodyReader reader(body);
  std::vector<unsigned> types;
  for (auto left = reader.integer<std::uint16_t>(); left > 0 && !reader.failed(); --left)
    types.push_back(reader.integer<std::uint32_t>());
  if (!reader.is_whole()) return std::nullopt;
  return types;
}

bool read_data_row(std::string_view body, const ResultShape& shape, bool is_binary, std::vector<Value>& values) {
  BodyReader reader(body);
  if (reader.integer<std::uint16_t>() != shape.columns.size()) return false;
  values.resize(shape.columns.size());
  auto value = values.begin();
  for (const ResultShape::Column& column : shape.columns) {
    const auto length = reader.integer<std::uint32_t>();
    if (length == kNullLength) {
      *value = std::monostate();
    } else if (!read_value(reader.bytes(length), is_binary ? column.binary : Binary::kNone, column.kind, *value)) {
      return false;
    }
    ++value;
  }
  return reader.is_whole();
}

std::optional<Notification> read_notification(std::string_view body) {
  BodyReader reader(body);
  reader.bytes(4);  // the sender's process
  const std::string_view channel = reader.text();
  const std::string_view payload = reader.text();
  if (!reader.is_whole()) return std::nullopt;
  return Notification{.channel = std::string(channel), .payload = std::string(payload)};
}

std::int64_t read_changed_rows(std::string_view body) {
  const std::string_view tag = BodyReader(body).text();
  if (tag.starts_with("SELECT") || tag.starts_with("FETCH")) return 0;
  return parse_number<std::int64_t>(tag.substr(tag.rfind(' ') + 1)).value_or(0);
}

std::string_view read_error_field(std::string_view body, char code) {
  BodyReader reader(body);
  for (std::string_view field = reader.text(); !field.empty(); field = reader.text()) {
    if (field[0] == code) return field.substr(1);
  }
  return {};
}

void append_parse(std::string& out, std::string_view name, std::string_view sql, std::span<const unsigned> types) {
  put_message(out, 'P', [&] {
    put_text(out, name);
    put_text(out, sql);
    put(out, static_cast<std::uint16_t>(types.size()));
    for (const std::uint32_t type : types) put(out, type);
  });
}

void append_describe_statement(std::string& out, std::string_view name) {
  put_message(out, 'D', [&] { put_text(out += 'S', name); });
}

void append_bind(std::string& out, std::string_view name, std::span<const Value> arguments, const ResultShape* shape) {
  put_message(out, 'B', [&] {
    put_text(out += '\0', name);  // after the unnamed portal
    put_formats(out, arguments, [](const Value& argument) { return std::holds_alternative<Blob>(argument); });
    put(out, static_cast<std::uint16_t>(arguments.size()));
    for (const Value& argument : arguments) put_argument(out, argument);
    using Column = ResultShape::Column;
    put_formats(out, shape != nullptr ? std::span(shape->columns) : std::span<const Column>(),
                [](const Column& column) { return column.binary != Binary::kNone; });
  });
}

void append_describe_portal(std::string& out) { out += "D\0\0\0\6P\0"sv; }

// The unnamed portal, without a limit of rows.
void append_execute(std::string& out) { out += "E\0\0\0\x09\0\0\0\0\0"sv; }

void append_sync(std::string& out) { out += "S\0\0\0\4"sv; }

void append_query(std::string& out, std::string_view sql) {
  put_message(out, 'Q', [&] { put_text(out, sql); });
}

void append_copy_data(std::string& out, std::string_view data) {
  put_message(out, 'd', [&] { out += data; });
}

void append_copy_done(std::string& out) { out += "c\0\0\0\4"sv; }

void append_copy_fail(std::string& out, std::string_view reason) {
  put_message(out, 'f', [&] { put_text(out, reason); });
}

void append_cancel_request(std::string& out, std::int32_t process, std::int32_t key) {
  constexpr std::int32_t kLength = 16;
  constexpr std::int32_t kCancelCode = 80'877'102;
  for (const std::int32_t field : {kLength, kCancelCode, process, key}) put(out, field);
}

}  // namespace skerry::sql::internal::postgres
