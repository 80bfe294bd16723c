// SPDX-License-Identifier: Apache-2.0
//
// KeySet holds the keys that a user may read or write. Adjacent and overlapping ranges are merged, so one lookup
// decides whether the set contains a whole range. Pure.
//
//   KeySet readable;
//   readable.add(KeyRange::prefix("/shop/"));
//   if (!readable.covers(KeyRange::from_request(key, range_end))) ...
#pragma once

#include <compare>
#include <cstddef>
#include <map>
#include <string>

#include "platform/etcd/protocol/key_range.h"

namespace skerry::platform::etcd {

class KeySet {
 public:
  void add(const KeyRange& range);
  /// True when every key of the range is in the set. O(log n).
  bool covers(const KeyRange& range) const;
  /// The number of ranges after merging.
  std::size_t size() const { return ends_.size(); }

 private:
  // An interval's exclusive end. An unbounded end sorts after every key.
  struct End {
    bool unbounded = false;
    std::string key;
    auto operator<=>(const End&) const = default;
  };
  static End end_of(const KeyRange& range);

  // Intervals by first key. Consecutive intervals are always separated by at least one key.
  std::map<std::string, End, std::less<>> ends_;
};

}  // namespace skerry::platform::etcd
