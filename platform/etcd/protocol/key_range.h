// SPDX-License-Identifier: Apache-2.0
//
// KeyRange is the set of keys that an etcd v3 request selects with `key` and `range_end`. Keys are ordered as unsigned
// bytes. A `range_end` of one zero byte means "no upper bound", not the key "\0".
//
//   KeyRange all_services = KeyRange::from_request("/services/", "/services0");
//   if (all_services.contains(key)) ...
#pragma once

#include <string>
#include <string_view>

namespace skerry::platform::etcd {

/// A value type. Intervals are half-open: `begin` is included, `end` is not.
struct KeyRange {
  enum class Kind : unsigned char {
    kSingle,     // exactly `begin`
    kBounded,    // begin <= key < end; empty when end <= begin
    kUnbounded,  // begin <= key
  };

  std::string begin;
  std::string end;  // only used for kBounded
  Kind kind = Kind::kSingle;

  /// The range of a request: an empty `range_end` is the single key, "\0" is every key from `key` on
  /// (etcd API reference, RangeRequest.range_end).
  static KeyRange from_request(std::string_view key, std::string_view range_end);

  /// Every key that begins with `prefix`: the end is the prefix with its last byte below 0xff raised by one.
  static KeyRange prefix(std::string_view prefix);

  /// Every key.
  static KeyRange all() { return from_request({"\0", 1}, {"\0", 1}); }

  bool contains(std::string_view key) const;
  /// True when no key can be in the range.
  bool empty() const { return kind == Kind::kBounded && end <= begin; }
  /// True when some key is in both ranges.
  bool overlaps(const KeyRange& other) const;

  friend bool operator==(const KeyRange&, const KeyRange&) = default;
};

}  // namespace skerry::platform::etcd
