// SPDX-License-Identifier: Apache-2.0
//
// SnapshotSource and SnapshotSink convert the state to and from snapshot chunks. The source produces, in steps, the
// state as of its creation while writes continue, so no request waits for a whole snapshot. Do not call compact_step
// while a source is in use: it would drop versions that the source still needs.
//
//   SnapshotSource source(machine, index);
//   while (auto step = source.next()) write(step->encode());   // next() under the lock, encode() without it
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/etcd/state/state_machine.h"

namespace skerry::platform::etcd {

/// Keys in one step, and the size at which a chunk is full.
inline constexpr std::size_t kMaxSnapshotKeysPerStep = 1000;
inline constexpr std::size_t kFullSnapshotChunkBytes = std::size_t{4} << 20;
inline constexpr int kMaxSnapshotLeasesPerChunk = 100'000;

/// A part of the state. Shares its data with the store.
struct SnapshotStep {
  std::optional<storage::SnapshotHead> head;  // first step only
  storage::AuthState auth;                    // first step only
  storage::SnapshotLeases leases;
  std::vector<std::vector<KeyValuePointer>> keys;  // the versions of each, oldest first

  /// The chunks of this piece. May be called anywhere; the state may have changed since.
  std::vector<std::string> encode() const;
};

class SnapshotSource {
 public:
  /// The state after entry `index`, which is the one last applied. The machine outlives the source.
  SnapshotSource(const StateMachine& machine, std::uint64_t index);

  /// The next piece; nullopt after the last one.
  std::optional<SnapshotStep> next();

 private:
  const StateMachine& machine_;
  std::optional<storage::SnapshotHead> head_;
  storage::AuthState auth_;
  storage::SnapshotLeases leases_;
  Revision revision_;
  Revision compact_revision_;
  std::optional<std::string> next_key_ = "";
};

/// Restores a machine from chunks.
class SnapshotSink {
 public:
  /// The machine is empty and outlives the sink.
  SnapshotSink(StateMachine& machine, StateMachine::Time now) : machine_(machine), now_(now) {}

  /// Adds the next chunk. Returns DataLoss if it is not valid SnapshotSource output.
  Result<> add(std::string_view chunk);
  /// After the last chunk.
  Result<> finish();
  /// The index that the source was made for; 0 before the first chunk.
  std::uint64_t index() const { return index_; }

 private:
  Result<> add_key(storage::SnapshotKey& key);  // takes its values
  Result<> finish_key();

  StateMachine& machine_;
  StateMachine::Time now_;
  std::uint64_t index_ = 0;
  bool has_head_ = false;
  Revision revision_ = 0;
  Revision compact_revision_ = 0;
  std::vector<KeyValue> versions_;  // of the current key
};

}  // namespace skerry::platform::etcd
