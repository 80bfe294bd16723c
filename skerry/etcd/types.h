// SPDX-License-Identifier: Apache-2.0
//
// The options and results of the etcd v3 API as plain structs (see "KV", "Watch" and "Lease" in the etcd API
// reference). Names follow the protocol. This header does not include protobuf.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "skerry/etcd/key_range.h"

namespace skerry::etcd {

/// A counter that every change to the store increments. The first write to a new store has revision 2.
using Revision = std::int64_t;
/// Zero means no lease.
using LeaseId = std::int64_t;

struct KeyValue {
  std::string key;
  std::string value;
  Revision create_revision = 0;
  Revision mod_revision = 0;
  /// The number of puts since the key was created: 1 for a new key, 0 for a deleted key.
  std::int64_t version = 0;
  LeaseId lease = 0;
  bool operator==(const KeyValue&) const = default;
};

/// Identifies the member that responded and the store's revision at that time.
struct ResponseHeader {
  std::uint64_t cluster_id = 0;
  std::uint64_t member_id = 0;
  Revision revision = 0;
  std::uint64_t raft_term = 0;
};

enum class SortOrder : std::uint8_t { kNone, kAscend, kDescend };
enum class SortTarget : std::uint8_t { kKey, kVersion, kCreateRevision, kModRevision, kValue };

struct RangeOptions {
  /// The maximum number of keys. Zero means no limit.
  std::int64_t limit = 0;
  /// The revision to read at. Zero means the latest.
  Revision revision = 0;
  SortOrder sort_order = SortOrder::kNone;
  SortTarget sort_target = SortTarget::kKey;
  /// Lets any member respond from its local state, which is faster but may be stale.
  bool serializable = false;
  bool keys_only = false;
  bool count_only = false;
  Revision min_mod_revision = 0;
  Revision max_mod_revision = 0;
  Revision min_create_revision = 0;
  Revision max_create_revision = 0;
};

struct RangeResult {
  ResponseHeader header;
  std::vector<KeyValue> key_values;
  /// True if the limit truncated the result.
  bool more = false;
  /// The number of keys in the range, regardless of the limit.
  std::int64_t count = 0;
};

struct PutOptions {
  /// Attaches the key to this lease. Zero detaches the key from its current lease.
  LeaseId lease = 0;
  /// Returns the previous value.
  bool previous = false;
  /// Keeps the key's current value or lease. The key must exist.
  bool ignore_value = false;
  bool ignore_lease = false;
};

struct PutResult {
  ResponseHeader header;
  std::optional<KeyValue> previous;
};

struct DeleteOptions {
  /// Returns the deleted keys and values.
  bool previous = false;
};

struct DeleteResult {
  ResponseHeader header;
  std::int64_t deleted = 0;
  std::vector<KeyValue> previous;
};

/// One change of one key.
struct Event {
  enum class Type : std::uint8_t { kPut, kDelete };
  Type type = Type::kPut;
  /// For a deletion, only `key` and `mod_revision` are set.
  KeyValue key_value;
  /// The previous value, if the watch requested it, it existed, and it has not been compacted.
  std::optional<KeyValue> previous;

  bool is_create() const { return type == Type::kPut && key_value.create_revision == key_value.mod_revision; }
  bool operator==(const Event&) const = default;
};

struct Lease {
  LeaseId id = 0;
  /// The granted TTL, which may be longer than requested.
  std::chrono::seconds ttl{0};
};

struct LeaseStatus {
  LeaseId id = 0;
  /// The remaining time. Negative if the lease does not exist.
  std::chrono::seconds ttl{0};
  std::chrono::seconds granted_ttl{0};
  /// The attached keys, if requested.
  std::vector<std::string> keys;
};

}  // namespace skerry::etcd
