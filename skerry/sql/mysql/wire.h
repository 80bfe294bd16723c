// SPDX-License-Identifier: Apache-2.0
//
// The packets of the MySQL protocol, and the integers and strings in them. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "skerry/base/result.h"
#include "skerry/sql/value.h"

namespace skerry::sql::internal::mysql {

inline constexpr std::size_t kPacketHeaderBytes = 4;
/// A packet of this size is continued by the next.
inline constexpr std::size_t kMaxPacketBytes = 0xffffff;
inline constexpr char kOkPacket = '\0', kEofPacket = '\xfe', kErrorPacket = '\xff';

enum class Command : std::uint8_t {
  kQuit = 1,
  kUse = 2,
  kQuery = 3,
  kPing = 14,
  kPrepare = 22,
  kExecute = 23,
  kClose = 25,
  kFetch = 28
};

enum class FieldType : std::uint8_t {
  kTiny = 1,
  kShort = 2,
  kLong = 3,
  kFloat = 4,
  kDouble = 5,
  kNull = 6,
  kTimestamp = 7,
  kLongLong = 8,
  kInt24 = 9,
  kDate = 10,
  kTime = 11,
  kDateTime = 12,
  kYear = 13,
  kBit = 16,
  kJson = 245,
  kDecimal = 246,
  kBlob = 252,
  kString = 254
};

/// Reads the fields of a payload. Past its end, they are zero or empty, and failed() is true.
class FieldReader {
 public:
  explicit FieldReader(std::string_view payload) : rest_(payload) {}

  std::string_view bytes(std::uint64_t count) {
    if (count > rest_.size()) failed_ = true;
    const std::string_view taken = rest_.substr(0, failed_ ? 0 : count);
    rest_.remove_prefix(taken.size());
    return taken;
  }
  /// Little-endian, of up to 8 bytes.
  std::uint64_t integer(std::size_t size);
  /// A length-encoded integer, and a string that starts with one.
  std::uint64_t length();
  std::string_view string() { return bytes(length()); }
  std::string_view until_nul();
  std::string_view rest() const { return rest_; }
  bool failed() const { return failed_; }

 private:
  std::string_view rest_;
  bool failed_ = false;
};

/// Turns received bytes into payloads.
class PacketBuffer {
 public:
  /// Where to put the next bytes. Fails if a payload exceeds what any server may send.
  Result<std::span<char>> space();
  void add(std::size_t size) { end_ += size; }
  /// The view is valid until the next call of next() or space().
  std::optional<std::string_view> next();
  /// The number for a packet that answers the last one.
  std::uint8_t next_sequence() const { return next_sequence_; }
  bool empty() const { return begin_ == end_; }
  /// Frees the memory that a large payload took.
  void shrink();

 private:
  std::string bytes_;
  std::size_t begin_ = 0, end_ = 0;
  std::string unfinished_, joined_;
  std::uint8_t next_sequence_ = 0;
};

/// Frees a buffer that has grown beyond the usual size, and empties any other.
void clear_buffer(std::string& buffer);
void append_packets(std::string& out, std::string_view payload, std::uint8_t sequence = 0);
/// Whether the text is like that of Codec<Timestamp>.
bool has_timestamp_form(std::string_view text);
/// Whether a `decimal` keeps the text as it is.
bool is_plain_decimal(std::string_view text);
/// Whether a parameter of this type takes the value as it is, so that nothing is lost if its column has another type.
bool passes_unchanged(FieldType parameter, const Value& value);
/// Appends the payload of Command::kExecute. There is one value of form_for() for each parameter.
void append_execute(std::string& out, std::uint32_t statement, bool opens_cursor, std::span<const Value> parameters);

}  // namespace skerry::sql::internal::mysql
