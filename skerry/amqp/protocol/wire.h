// SPDX-License-Identifier: Apache-2.0
//
// Reads and writes the data types of AMQP 0-9-1, with RabbitMQ's type codes in field tables. Does no I/O.
#pragma once

#include <bit>
#include <concepts>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

#include "skerry/amqp/message.h"

namespace skerry::amqp::internal {

inline constexpr int kMaxTableDepth = 32;
inline constexpr std::size_t kMaxShortStringBytes = 255;

template <std::integral T>
T big_endian(T value) {
  return std::endian::native == std::endian::big ? value : std::byteswap(value);
}

/// After malformed input, ok() is false and every read returns zero or an empty value.
class Reader {
 public:
  explicit Reader(std::string_view bytes) : rest_(bytes) {}

  bool ok() const { return ok_; }
  std::string_view rest() const { return rest_; }

  template <std::integral T>
  T integer() {
    T number = 0;
    const std::string_view bytes = take(sizeof(T));
    if (ok_) std::memcpy(&number, bytes.data(), bytes.size());
    return big_endian(number);
  }
  std::string_view short_string() { return take(integer<std::uint8_t>()); }
  std::string_view long_string() { return take(integer<std::uint32_t>()); }
  /// Omits a malformed or too deeply nested field and its successors. A publisher chooses the headers, so failing here
  /// would let one message break every connection that receives it.
  Table table() { return fields(true, 0); }

 private:
  std::string_view take(std::size_t size);
  Table fields(bool named, int depth);
  Field::Value value(int depth);

  std::string_view rest_;
  bool ok_ = true;
};

/// Appends to a string. ok() is false once a short string was too long.
class Writer {
 public:
  explicit Writer(std::string& out) : out_(out) {}

  bool ok() const { return ok_; }

  template <std::integral T>
  void integer(T number) {
    number = big_endian(number);
    out_.append(reinterpret_cast<const char*>(&number), sizeof(T));
  }
  void short_string(std::string_view text);
  void long_string(std::string_view text);
  void table(const Table& table);
  /// Writes what `content` writes, after its size in 32 bits.
  template <class F>
  void sized(F content) {
    integer<std::uint32_t>(0);
    const std::size_t start = out_.size();
    content();
    overwrite(start - sizeof(std::uint32_t), static_cast<std::uint32_t>(out_.size() - start));
  }
  template <std::integral T>
  void overwrite(std::size_t position, T number) {
    number = big_endian(number);
    std::memcpy(out_.data() + position, &number, sizeof(T));
  }
  std::size_t position() const { return out_.size(); }

 private:
  void value(const Field::Value& any);

  std::string& out_;
  bool ok_ = true;
};

}  // namespace skerry::amqp::internal
