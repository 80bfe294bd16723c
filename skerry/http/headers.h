// SPDX-License-Identifier: Apache-2.0
//
// Headers is an ordered list of HTTP headers. Names are case-insensitive and may repeat. It prevents header injection
// and response splitting: `add` and `set` reject, and do not store, names that are not tokens and values that contain
// CR, LF, NUL or other control characters.
//
//   Headers headers;
//   co_await headers.add("Location", location);
//   headers.get("location");                              // std::optional<std::string_view>
//   for (auto [name, value] : headers) use(name, value);  // names are lower case, as HTTP/2 requires
//
// All headers share one block of memory, so a message or a copy costs one allocation and a move costs none. Returned
// views are valid until the object is modified; moving it does not invalidate them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/base/result.h"

namespace skerry::http {

namespace internal {
struct SecretFields;
}

class Headers {
 public:
  struct Field {
    std::string_view name;
    std::string_view value;
    friend bool operator==(const Field&, const Field&) = default;
  };

  /// The overhead per header in the size of a header list (RFC 9113 section 6.5.2).
  static constexpr std::size_t kFieldOverheadBytes = 32;
  /// The longest name that can be stored, in bytes.
  static constexpr std::size_t kMaxNameBytes = 0xffff;
  /// The maximum total size of one Headers object.
  static constexpr std::size_t kMaxBytes = 0x7fff'ffff;

  Headers() = default;
  Headers(const Headers& other);
  Headers& operator=(const Headers& other);
  Headers(Headers&& other) noexcept
      : block_(std::move(other.block_)),
        capacity_(std::exchange(other.capacity_, 0)),
        bytes_(std::exchange(other.bytes_, 0)),
        count_(std::exchange(other.count_, 0)),
        has_secret_target_(std::exchange(other.has_secret_target_, false)) {}
  Headers& operator=(Headers&& other) noexcept {
    block_ = std::move(other.block_);
    capacity_ = std::exchange(other.capacity_, 0);
    bytes_ = std::exchange(other.bytes_, 0);
    count_ = std::exchange(other.count_, 0);
    has_secret_target_ = std::exchange(other.has_secret_target_, false);
    return *this;
  }
  ~Headers() = default;

  /// Appends a header, trimming spaces and tabs around the value. Fails with INVALID_ARGUMENT if the name is not a
  /// token (RFC 9110 section 5.6.2) or the value has an invalid character (section 5.5), and with RESOURCE_EXHAUSTED
  /// beyond kMaxBytes. Stores nothing on failure.
  Result<> add(std::string_view name, std::string_view value);
  /// Replaces all values of `name` with `value`, at the position of the first one. Fails like `add`.
  Result<> set(std::string_view name, std::string_view value);
  /// Removes all headers with this name and returns their number.
  std::size_t remove(std::string_view name);
  /// Removes the headers for which `is_unwanted(Field)` is true.
  template <class Predicate>
  void remove_if(Predicate is_unwanted) {
    std::uint32_t kept = 0;
    for (std::size_t i = 0; i < count_; ++i) {
      if (!is_unwanted((*this)[i])) entry(kept++) = entry(i);
    }
    if (std::exchange(count_, kept) != kept) compact();
  }
  void clear();
  /// Reserves space for this many bytes of names and values.
  void reserve(std::size_t bytes);

  /// Appends a header without validating it; meant for parsers. Preconditions: `add` would accept it, the value is
  /// trimmed, and neither view points into this object.
  void add_validated(std::string_view name, std::string_view value) { push(append(name, value)); }

  /// Returns the first value with this name, or nullopt.
  std::optional<std::string_view> get(std::string_view name) const;
  /// Returns all values with this name, in order.
  std::vector<std::string_view> get_all(std::string_view name) const;
  bool contains(std::string_view name) const { return find(name, 0) < count_; }

  std::size_t size() const { return count_; }
  bool empty() const { return count_ == 0; }
  /// The header at `index`. Precondition: index < size().
  Field operator[](std::size_t index) const;
  /// The header list size of RFC 9113 section 6.5.2: names, values and 32 bytes per header.
  std::size_t list_size_bytes() const;

  class Iterator {
   public:
    using value_type = Field;
    using difference_type = std::ptrdiff_t;
    using iterator_category = std::input_iterator_tag;
    using pointer = const Field*;
    using reference = Field;
    Iterator() = default;
    Iterator(const Headers* headers, std::size_t index) : headers_(headers), index_(index) {}
    Field operator*() const { return (*headers_)[index_]; }
    Iterator& operator++() {
      ++index_;
      return *this;
    }
    Iterator operator++(int) { return {headers_, index_++}; }
    friend bool operator==(const Iterator&, const Iterator&) = default;

   private:
    const Headers* headers_ = nullptr;
    std::size_t index_ = 0;
  };
  Iterator begin() const { return {this, 0}; }
  Iterator end() const { return {this, count_}; }

  /// True if both have the same headers in the same order.
  friend bool operator==(const Headers& a, const Headers& b);

 private:
  friend struct internal::SecretFields;
  /// The position in the block of a name, which its value follows directly.
  struct Entry {
    std::uint32_t offset;
    std::uint32_t value_size;
    std::uint16_t name_size;
    bool is_secret = false;
  };

  const Entry& entry(std::size_t index) const {
    return *(reinterpret_cast<const Entry*>(block_.get() + capacity_) - 1 - index);
  }
  Entry& entry(std::size_t index) { return *(reinterpret_cast<Entry*>(block_.get() + capacity_) - 1 - index); }
  std::string_view name_at(std::size_t index) const;
  std::size_t find(std::string_view name, std::size_t from) const;
  void erase(std::size_t index);
  void push(const Entry& added) { entry(count_++) = added; }
  Entry append(std::string_view name, std::string_view value);
  void compact();
  void make_room(std::size_t bytes);
  bool points_into(std::string_view text) const;

  /// Names and values grow from the front of the block; entries grow backwards from its end.
  std::unique_ptr<char[]> block_;
  std::size_t capacity_ = 0;
  std::uint32_t bytes_ = 0;
  std::uint32_t count_ = 0;
  /// Entry::is_secret for the request's path and authority. It is here so that it goes wherever the headers go.
  bool has_secret_target_ = false;
};

/// Whether `name` is a valid header name: a token of at most kMaxNameBytes.
bool is_valid_field_name(std::string_view name);
/// Whether `value` is a valid header value: no control characters except tab.
bool is_valid_field_value(std::string_view value);

}  // namespace skerry::http
