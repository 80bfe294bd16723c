// SPDX-License-Identifier: Apache-2.0
//
// The options and results of Client::watch(), which delivers changes in batches of whole revisions.
//
//   co_await client->watch({.keys = etcd::KeyRange::prefix("/shop/"), .start_revision = revision + 1},
//                          [&](etcd::WatchBatch batch) -> Task<> { co_await handle(batch.events); });
#pragma once

#include <functional>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/etcd/types.h"

namespace skerry::etcd {

/// When this many batches are waiting for the handler, the watch stops reading, which applies backpressure to the
/// server.
inline constexpr std::size_t kMaxQueuedBatches = 64;
/// The maximum number of events in a batch; more fail the watch with RESOURCE_EXHAUSTED. A batch spans several messages
/// when one transaction or lease expiry changes very many keys.
inline constexpr std::size_t kMaxBatchEvents = 1'000'000;

struct WatchOptions {
  KeyRange keys;
  /// The first revision to deliver. Zero delivers only future changes.
  Revision start_revision = 0;
  /// Includes the previous value in each event.
  bool previous = false;
  bool without_puts = false;
  bool without_deletes = false;
  /// Optional. Called with success whenever the watch is established, and with the error on every failure that is
  /// retried.
  std::function<void(const Result<>&)> on_connection = {};
};

/// The events of one or more whole revisions, in order. An empty batch means that nothing changed up to `revision`.
struct WatchBatch {
  Revision revision = 0;
  std::vector<Event> events;
};

using WatchHandler = std::function<Task<>(WatchBatch)>;

}  // namespace skerry::etcd
