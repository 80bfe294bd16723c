// SPDX-License-Identifier: Apache-2.0
//
// Varints and length-prefixed strings, as in protobuf, for the series store's files and for remote write.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/base/byte_order.h"
#include "skerry/base/internal/varint.h"

namespace skerry::platform::collector::tsdb {

inline std::uint64_t zigzag(std::int64_t number) {
  return static_cast<std::uint64_t>(number) << 1 ^ static_cast<std::uint64_t>(number >> 63);
}
inline std::int64_t unzigzag(std::uint64_t number) { return static_cast<std::int64_t>(number >> 1 ^ -(number & 1)); }

/// Addition that wraps around, for numbers from a file that may be corrupt.
inline std::int64_t wrapping_add(std::int64_t a, std::int64_t b) {
  return static_cast<std::int64_t>(static_cast<std::uint64_t>(a) + static_cast<std::uint64_t>(b));
}

inline void put_text(std::string& out, std::string_view text) {
  put_varint(out, text.size());
  out.append(text);
}

/// Accepts arbitrary bytes. After a failure it is empty and returns zeros, so one check at the end is enough.
class ByteReader {
 public:
  explicit ByteReader(std::string_view bytes) : rest_(bytes) {}

  std::uint64_t varint() {
    const std::optional<std::uint64_t> number = take_varint(rest_);
    return number ? *number : refuse();
  }
  template <class T>
  T fixed() {
    return rest_.size() >= sizeof(T) ? take_integer<T>(rest_) : static_cast<T>(refuse());
  }
  std::string_view text() {
    std::uint64_t size = varint();
    if (size > rest_.size()) size = refuse();
    const std::string_view taken = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return taken;
  }
  /// The number of items that follow, each of which takes at least one byte.
  std::size_t count() {
    const std::uint64_t number = varint();
    return number <= rest_.size() ? number : refuse();
  }
  std::uint64_t refuse() {
    failed_ = true;
    rest_ = {};
    return 0;
  }

  std::string_view rest() const { return rest_; }
  bool empty() const { return rest_.empty(); }
  bool failed() const { return failed_; }

 private:
  std::string_view rest_;
  bool failed_ = false;
};

}  // namespace skerry::platform::collector::tsdb
