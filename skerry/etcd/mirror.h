// SPDX-License-Identifier: Apache-2.0
//
// mirror keeps a local copy of a key range up to date. It lists the keys once and then watches them; it never polls. If
// the history is gone (compacted during a long outage, or the registry lost its data), it lists the keys again and
// tells the handler.
//
//   co_await etcd::mirror(client, {.keys = etcd::KeyRange::prefix("/shop/")},
//                         [&](etcd::MirrorUpdate update) -> Task<> { co_await update_cache(update); });
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "skerry/etcd/client.h"

namespace skerry::etcd {

struct MirrorOptions {
  KeyRange keys;
  /// Like WatchOptions::on_connection. Reports success after each listing and whenever the watch is re-established.
  std::function<void(const Result<>&)> on_connection = {};
};

struct MirrorUpdate {
  /// With kAll, `key_values` replaces the whole copy. With kChanges, apply `events` to the copy.
  enum class Kind : std::uint8_t { kAll, kChanges };
  Kind kind = Kind::kAll;
  /// For kAll: true if the registry has been replaced and has lost some or all of its data.
  bool after_loss = false;
  Revision revision = 0;
  std::vector<KeyValue> key_values;
  std::vector<Event> events;
};

using MirrorHandler = std::function<Task<>(MirrorUpdate)>;

/// Awaits the handler for each update in turn. Runs until cancelled, the handler fails, or the registry returns a
/// permanent error such as PERMISSION_DENIED. Keeps retrying while the registry is unreachable.
Task<> mirror(std::shared_ptr<Client> client, MirrorOptions options, MirrorHandler handler);

}  // namespace skerry::etcd
