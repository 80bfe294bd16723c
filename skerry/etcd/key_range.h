// SPDX-License-Identifier: Apache-2.0
//
// KeyRange selects the keys of an operation: a single key, a prefix, an interval, or all keys.
//
//   co_await client->range(etcd::KeyRange::prefix("/skerry/services/"));
#pragma once

#include <string>
#include <string_view>
#include <utility>

namespace skerry::etcd {

/// Keys are byte strings, compared as unsigned bytes. The server rejects an empty key.
struct KeyRange {
  std::string key;
  /// The exclusive end, as in the protocol's RangeRequest.range_end. Empty selects only `key`; "\0" selects every key
  /// from `key` on.
  std::string range_end;

  /// A single key.
  static KeyRange single(std::string key) { return {std::move(key), {}}; }
  /// All keys that start with `prefix`. An empty prefix selects all keys.
  static KeyRange prefix(std::string prefix);
  /// All keys from `key` on.
  static KeyRange from(std::string key) { return {std::move(key), std::string(1, '\0')}; }
  /// The keys in [begin, end).
  static KeyRange interval(std::string begin, std::string end) { return {std::move(begin), std::move(end)}; }
  static KeyRange all() { return {std::string(1, '\0'), std::string(1, '\0')}; }

  bool contains(std::string_view candidate) const;
  bool operator==(const KeyRange&) const = default;
};

}  // namespace skerry::etcd
