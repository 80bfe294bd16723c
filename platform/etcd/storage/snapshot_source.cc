// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/storage/snapshot_source.h"

#include <google/protobuf/arena.h>

#include "skerry/grpc/internal/protobuf_versions.h"

namespace skerry::platform::etcd {
namespace {

void fill_version(const KeyValue& kv, storage::SnapshotVersion& version) {
  version.set_create_revision(kv.create_revision);
  version.set_mod_revision(kv.mod_revision);
  version.set_version(kv.version);
  version.set_lease(kv.lease);
  version.set_sub_revision(kv.sub_revision);
  version.set_value(kv.value);
}

std::string finish_chunk(storage::SnapshotChunk& chunk) {
  std::string bytes = chunk.SerializeAsString();
  chunk.Clear();
  return bytes;
}

void encode_beginning(const SnapshotStep& step, std::vector<std::string>& chunks) {
  storage::SnapshotChunk chunk;
  *chunk.mutable_head() = *step.head;
  chunks.push_back(finish_chunk(chunk));
  *chunk.mutable_auth() = step.auth;
  chunks.push_back(finish_chunk(chunk));
  for (const auto& lease : step.leases.leases()) {
    *chunk.mutable_leases()->add_leases() = lease;
    if (chunk.leases().leases_size() == kMaxSnapshotLeasesPerChunk) chunks.push_back(finish_chunk(chunk));
  }
  if (chunk.has_leases()) chunks.push_back(finish_chunk(chunk));
}

void encode_keys(const std::vector<std::vector<KeyValuePointer>>& keys, std::vector<std::string>& chunks) {
  storage::SnapshotChunk chunk;
  std::size_t bytes = 0;
  for (const auto& versions : keys) {
    storage::SnapshotKey* key = nullptr;
    for (const KeyValuePointer& kv : versions) {
      if (bytes >= kFullSnapshotChunkBytes) {
        chunks.push_back(finish_chunk(chunk));
        bytes = 0;
        key = nullptr;
      }
      if (key == nullptr) {
        key = chunk.mutable_keys()->add_keys();
        key->set_key(kv->key);
      }
      fill_version(*kv, *key->add_versions());
      bytes += kv->size_bytes();
    }
  }
  if (chunk.has_keys()) chunks.push_back(finish_chunk(chunk));
}

}  // namespace

SnapshotSource::SnapshotSource(const StateMachine& machine, std::uint64_t index)
    : machine_(machine),
      auth_(machine.auth().state()),
      revision_(machine.store().revision()),
      compact_revision_(machine.store().compact_revision()) {
  storage::SnapshotHead& head = head_.emplace();
  head.set_index(index);
  head.set_revision(revision_);
  head.set_compact_revision(compact_revision_);
  *head.mutable_start() = machine.start();
  for (const LeaseId id : machine.leases().ids()) {
    auto& lease = *leases_.add_leases();
    const LeaseTable::Status status = *machine.leases().status(id, {});
    lease.set_id(id);
    lease.set_time_to_live_seconds(status.granted.count());
    lease.set_remaining_seconds(status.checkpoint.count());
  }
  fill_alarms(machine.alarms(), *head.mutable_alarms());
}

std::optional<SnapshotStep> SnapshotSource::next() {
  if (!head_ && !next_key_) return std::nullopt;
  SnapshotStep step;
  step.head = std::exchange(head_, std::nullopt);
  step.auth.Swap(&auth_);
  step.leases.Swap(&leases_);
  const std::string from = *std::exchange(next_key_, std::nullopt);
  next_key_ = machine_.store().visit_versions(
      from, revision_, compact_revision_, kMaxSnapshotKeysPerStep,
      [&](const std::string&, const std::vector<KeyValuePointer>& versions) { step.keys.push_back(versions); });
  return step;
}

std::vector<std::string> SnapshotStep::encode() const {
  std::vector<std::string> chunks;
  if (head) encode_beginning(*this, chunks);
  encode_keys(keys, chunks);
  return chunks;
}

Result<> SnapshotSink::add(std::string_view bytes) {
  google::protobuf::Arena arena;
  auto& chunk = grpc::internal::message_in<storage::SnapshotChunk>(arena);
  if (!chunk.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return fail(Error::data_loss("a snapshot chunk cannot be parsed"));
  if (chunk.has_head()) {
    if (has_head_) return fail(Error::data_loss("the snapshot has a duplicate header chunk"));
    has_head_ = true;
    index_ = chunk.head().index();
    revision_ = chunk.head().revision();
    compact_revision_ = chunk.head().compact_revision();
    machine_.restore_head(chunk.head());
    return {};
  }
  if (!has_head_) return fail(Error::data_loss("the snapshot has no header chunk"));
  if (chunk.has_leases()) return machine_.restore_leases(chunk.leases(), now_);
  if (chunk.has_auth()) {
    machine_.restore_auth(chunk.auth());
    return {};
  }
  if (!chunk.has_keys()) return fail(Error::data_loss("unknown snapshot chunk: it was written by a newer version"));
  for (storage::SnapshotKey& key : *chunk.mutable_keys()->mutable_keys())
    if (auto added = add_key(key); !added) return added;
  return {};
}

Result<> SnapshotSink::add_key(storage::SnapshotKey& key) {
  if (!versions_.empty() && versions_.back().key != key.key())
    if (auto finished = finish_key(); !finished) return finished;
  for (storage::SnapshotVersion& version : *key.mutable_versions()) {
    versions_.push_back({.key = key.key(),
                         .value = std::move(*version.mutable_value()),
                         .create_revision = version.create_revision(),
                         .mod_revision = version.mod_revision(),
                         .version = version.version(),
                         .lease = version.lease(),
                         .sub_revision = version.sub_revision()});
  }
  return {};
}

Result<> SnapshotSink::finish_key() { return machine_.restore_key(std::exchange(versions_, {})); }

Result<> SnapshotSink::finish() {
  if (!has_head_) return fail(Error::data_loss("the snapshot is empty"));
  if (!versions_.empty())
    if (auto finished = finish_key(); !finished) return finished;
  return machine_.finish_restore(revision_, compact_revision_);
}

}  // namespace skerry::platform::etcd
