// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/backup/database_file.h"

#include <algorithm>
#include <map>
#include <optional>
#include <tuple>

#include "proto/etcd/mvcc.pb.h"

#include "platform/etcd/state/kv_executor.h"

namespace skerry::platform::etcd {
namespace {

using BoltEntry = BoltBucket::Entry;
using Entries = std::vector<BoltEntry>;

constexpr std::size_t kRevisionBytes = 17;
constexpr char kTombstoneMark = 't';
constexpr std::string_view kFinishedCompaction = "finishedCompactRev";
constexpr std::string_view kScheduledCompaction = "scheduledCompactRev";

// Keys of the database are ordered by their bytes, so its integers are big endian.
std::string big_endian(std::uint64_t value) {
  std::string bytes;
  for (int shift = 56; shift >= 0; shift -= 8) bytes += static_cast<char>(value >> shift & 0xff);
  return bytes;
}

std::uint64_t from_big_endian(std::string_view bytes) {
  std::uint64_t value = 0;
  for (const char byte : bytes.substr(0, 8)) value = value << 8 | static_cast<unsigned char>(byte);
  return value;
}

std::string revision_key(Revision revision, std::int32_t sub_revision) {
  return big_endian(static_cast<std::uint64_t>(revision)) + "_" + big_endian(static_cast<std::uint64_t>(sub_revision));
}

BoltEntry version_entry(const KeyValue& kv) {
  std::string key = revision_key(kv.mod_revision, kv.sub_revision);
  mvccpb::KeyValue message;
  if (kv.is_tombstone()) {
    key += kTombstoneMark;
    message.set_key(kv.key);
  } else {
    fill_message(kv, message);
  }
  return {std::move(key), message.SerializeAsString()};
}

Entries alarm_entries(const storage::SnapshotHead& head) {
  Entries entries;
  for (const auto& alarm : head.alarms()) entries.emplace_back(alarm.SerializeAsString(), "");
  std::ranges::sort(entries);
  return entries;
}

// SnapshotLease has the fields of the lease that etcd stores.
Entries lease_entries(const storage::SnapshotLeases& leases) {
  Entries entries;
  for (const auto& lease : leases.leases())
    entries.emplace_back(big_endian(static_cast<std::uint64_t>(lease.id())), lease.SerializeAsString());
  std::ranges::sort(entries);
  return entries;
}

Entries auth_entries(const storage::AuthState& auth) {
  return {{"authEnabled", std::string(1, auth.enabled() ? '\1' : '\0')}, {"authRevision", big_endian(auth.revision())}};
}

// Users or roles, already sorted by name.
Entries named_entries(const auto& records) {
  Entries entries;
  for (const auto& record : records) entries.emplace_back(record.name(), record.SerializeAsString());
  return entries;
}

Entries meta_entries(const storage::SnapshotHead& head) {
  Entries entries;
  entries.emplace_back("confState", fmt::format(R"({{"voters":[{}],"auto_leave":false}})", head.start().member_id()));
  entries.emplace_back("consistent_index", big_endian(head.index()));
  if (head.compact_revision() > 0) {
    entries.emplace_back(kFinishedCompaction, revision_key(head.compact_revision(), 0));
    entries.emplace_back(kScheduledCompaction, revision_key(head.compact_revision(), 0));
  }
  entries.emplace_back("term", big_endian(head.start().term()));
  return entries;
}

BoltBucket bucket(std::string name, Entries entries = {}) {
  const std::size_t size = entries.size();
  return {.name = std::move(name), .size = size, .entry = [entries = std::move(entries)](std::size_t i) {
            return entries[i];
          }};
}

}  // namespace

// ---- export

struct DatabaseExport::Contents {
  storage::SnapshotHead head;
  storage::AuthState auth;
  storage::SnapshotLeases leases;
  std::vector<KeyValuePointer> versions;
};

DatabaseExport::DatabaseExport() : contents_(std::make_shared<Contents>()) {}

void DatabaseExport::add(SnapshotStep step) {
  if (step.head) contents_->head = *std::move(step.head);
  contents_->auth.MergeFrom(step.auth);
  contents_->leases.MergeFrom(step.leases);
  for (const auto& versions : step.keys) std::ranges::copy(versions, std::back_inserter(contents_->versions));
}

std::vector<BoltBucket> DatabaseExport::buckets() && {
  const std::shared_ptr<Contents> contents = std::move(contents_);
  std::ranges::sort(contents->versions, {},
                    [](const KeyValuePointer& kv) { return std::tuple(kv->mod_revision, kv->sub_revision); });
  std::vector<BoltBucket> buckets;
  buckets.push_back(bucket("alarm", alarm_entries(contents->head)));
  buckets.push_back(bucket("auth", auth_entries(contents->auth)));
  buckets.push_back(bucket("authRoles", named_entries(contents->auth.roles())));
  buckets.push_back(bucket("authUsers", named_entries(contents->auth.users())));
  buckets.push_back(bucket("cluster"));
  buckets.push_back({.name = "key", .size = contents->versions.size(), .entry = [contents](std::size_t i) {
                       return version_entry(*contents->versions[i]);
                     }});
  buckets.push_back(bucket("lease", lease_entries(contents->leases)));
  for (const char* name : {"members", "members_removed"}) buckets.push_back(bucket(name));
  buckets.push_back(bucket("meta", meta_entries(contents->head)));
  return buckets;
}

// ---- import

namespace {

std::unexpected<Error> impossible(std::string_view what) {
  return fail(Error::data_loss("the database file contains {}", what));
}

class DatabaseImport {
 public:
  DatabaseImport(const BoltReader& database, StateMachine& machine, StateMachine::Time now)
      : database_(database), machine_(machine), now_(now) {}

  Result<> run() {
    const std::pair<const char*, Result<> (DatabaseImport::*)(std::string_view, std::string_view)> buckets[] = {
        {"meta", &DatabaseImport::take_meta},      {"alarm", &DatabaseImport::take_alarm},
        {"auth", &DatabaseImport::take_auth},      {"authRoles", &DatabaseImport::take_role},
        {"authUsers", &DatabaseImport::take_user}, {"lease", &DatabaseImport::take_lease},
        {"key", &DatabaseImport::take_version}};
    for (const auto& [name, take] : buckets) {
      const auto visit = [&](std::string_view key, std::string_view value) { return (this->*take)(key, value); };
      if (auto visited = database_.visit(name, visit); !visited) return visited;
    }
    return fill();
  }

 private:
  Result<> take_meta(std::string_view key, std::string_view value) {
    if (key == kFinishedCompaction) finished_ = static_cast<Revision>(from_big_endian(value));
    if (key == kScheduledCompaction) scheduled_ = static_cast<Revision>(from_big_endian(value));
    return {};
  }

  Result<> take_alarm(std::string_view key, std::string_view) {
    if (!head_.add_alarms()->ParseFromArray(key.data(), static_cast<int>(key.size())))
      return impossible("an invalid alarm");
    return {};
  }

  Result<> take_auth(std::string_view key, std::string_view value) {
    if (key == "authEnabled") auth_.set_enabled(value == "\1");
    if (key == "authRevision") auth_.set_revision(from_big_endian(value));
    return {};
  }

  Result<> take_role(std::string_view, std::string_view value) {
    if (!auth_.add_roles()->ParseFromArray(value.data(), static_cast<int>(value.size())))
      return impossible("an invalid role");
    return {};
  }

  Result<> take_user(std::string_view, std::string_view value) {
    if (!auth_.add_users()->ParseFromArray(value.data(), static_cast<int>(value.size())))
      return impossible("an invalid user");
    return {};
  }

  Result<> take_lease(std::string_view, std::string_view value) {
    if (!leases_.add_leases()->ParseFromArray(value.data(), static_cast<int>(value.size())))
      return impossible("an invalid lease");
    return {};
  }

  Result<> take_version(std::string_view key, std::string_view value) {
    mvccpb::KeyValue message;
    if (key.size() < kRevisionBytes || !message.ParseFromArray(value.data(), static_cast<int>(value.size())))
      return impossible("an invalid key version");
    KeyValue kv{.key = message.key(), .mod_revision = static_cast<Revision>(from_big_endian(key))};
    kv.sub_revision = static_cast<std::int32_t>(from_big_endian(key.substr(9)));
    if (key.size() == kRevisionBytes) {
      kv.value = std::move(*message.mutable_value());
      kv.create_revision = message.create_revision();
      kv.version = message.version();
      kv.lease = message.lease();
      if (kv.version < 1) return impossible("a key without a version");
    }
    revision_ = std::max(revision_, kv.mod_revision);
    const std::string name = kv.key;
    keys_[name].push_back(std::move(kv));
    return {};
  }

  Result<> fill() {
    machine_.restore_head(head_);
    // A database from before etcd had users and roles has none of this.
    if (auth_.revision() > 0) machine_.restore_auth(auth_);
    if (auto restored = machine_.restore_leases(leases_, now_); !restored) return restored;
    for (auto& [key, versions] : keys_)
      if (auto restored = machine_.restore_key(std::move(versions)); !restored) return restored;
    revision_ = std::max({revision_, finished_, scheduled_});
    if (auto finished = machine_.finish_restore(revision_, finished_); !finished) return finished;
    if (scheduled_ <= finished_) return {};
    // etcd had begun this compaction, and its clients know of it.
    storage::Entry compaction;
    compaction.mutable_compaction()->set_revision(scheduled_);
    StateMachine::Applied applied = machine_.apply(compaction, now_);
    if (!applied.response) return fail(std::move(applied.response));
    while (machine_.compact_step(10'000)) {
    }
    return {};
  }

  const BoltReader& database_;
  StateMachine& machine_;
  const StateMachine::Time now_;
  storage::SnapshotHead head_;
  storage::AuthState auth_;
  storage::SnapshotLeases leases_;
  std::map<std::string, std::vector<KeyValue>> keys_;
  Revision revision_ = 1;
  Revision finished_ = 0;
  Revision scheduled_ = 0;
};

}  // namespace

Result<> import_database(const BoltReader& database, StateMachine& machine, StateMachine::Time now) {
  return DatabaseImport(database, machine, now).run();
}

}  // namespace skerry::platform::etcd
