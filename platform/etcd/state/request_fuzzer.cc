// SPDX-License-Identifier: Apache-2.0
//
// Fuzzes a sequence of requests, each with a one-byte length prefix. Valid ones are applied and published to watchers,
// and the state must round-trip through etcd's database file.
#include <cstdint>
#include <string>
#include <string_view>

#include "platform/etcd/backup/database_file.h"
#include "platform/etcd/protocol/request_check.h"
#include "platform/etcd/watch/watch_hub.h"
#include "skerry/base/check.h"

namespace skerry::platform::etcd {
namespace {

bool passes(const storage::Entry& entry) {
  switch (entry.command_case()) {
    case storage::Entry::kPut:
      return check(entry.put()).has_value();
    case storage::Entry::kDeleteRange:
      return check(entry.delete_range()).has_value();
    case storage::Entry::kTxn:
      return check(entry.txn()).has_value();
    case storage::Entry::kLeaseGrant:
      return entry.lease_grant().id() != kNoLease;
    case storage::Entry::kCompaction:
    case storage::Entry::kLeaseRevoke:
    case storage::Entry::kAlarm:
      return true;
    default:
      return false;
  }
}

void drain(WatchHub& hub, WatchHub::StreamId stream) {
  while (hub.catch_up_pending()) hub.catch_up();
  while (auto output = hub.take(stream)) SKERRY_CHECK(!to_messages(*output, 100).empty(), "each output is a response");
}

void expect_same_after_export(const StateMachine& machine) {
  DatabaseExport database;
  SnapshotSource source(machine, 1);
  while (auto step = source.next()) database.add(*std::move(step));
  BoltWriter writer(std::move(database).buckets());
  std::string file;
  while (writer.next(file)) {
  }
  StateMachine copy;
  const auto reader = BoltReader::open(file);
  SKERRY_CHECK(reader && import_database(*reader, copy, {}), "an export can be imported");
  SKERRY_CHECK(copy.store().hash(0) == machine.store().hash(0), "and holds the same");
}

}  // namespace
}  // namespace skerry::platform::etcd

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace skerry::platform::etcd;
  std::string_view rest(reinterpret_cast<const char*>(data), size);
  StateMachine machine;
  WatchHub hub(machine.store(), {.max_queued_bytes = 1000, .max_events_per_step = 2});
  const WatchHub::StreamId stream = hub.open_stream([] {});
  while (!rest.empty()) {
    const std::size_t length = static_cast<unsigned char>(rest.front());
    const std::string_view bytes = rest.substr(1, length);
    rest.remove_prefix(1 + bytes.size());
    skerry::platform::etcd::storage::Entry entry;
    etcdserverpb::WatchCreateRequest watch;
    if (watch.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) hub.create(stream, watch, {});
    if (!entry.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) || !passes(entry)) continue;
    hub.publish(machine.apply(entry, {}).events);
    machine.compact_step(3);
  }
  drain(hub, stream);
  expect_same_after_export(machine);
  return 0;
}
