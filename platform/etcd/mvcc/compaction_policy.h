// SPDX-License-Identifier: Apache-2.0
//
// Decides when the server compacts automatically, so that the history and its memory stay within the CompactionPolicy
// even if no client compacts. Pure.
//
//   if (auto revision = compaction_due(machine.store(), policy)) propose_compaction(*revision);
#pragma once

#include <cstddef>
#include <optional>

#include "platform/etcd/engine_options.h"
#include "platform/etcd/mvcc/mvcc_store.h"

namespace skerry::platform::etcd {

/// Returns the revision to compact at now, if any. At least half of what the policy allows is kept, and compactions are
/// rare.
inline std::optional<Revision> compaction_due(const MvccStore& store, const CompactionPolicy& policy) {
  // Compact one at a time: the previous compaction may not have freed its memory yet.
  if (store.compaction_pending()) return std::nullopt;
  const Revision kept = store.revision() - store.compact_revision();
  const std::size_t history_bytes = store.size_bytes() - store.live_size_bytes();
  const bool too_many = policy.max_revisions > 0 && kept >= policy.max_revisions;
  const bool too_large = policy.max_history_bytes > 0 && history_bytes >= policy.max_history_bytes;
  if (kept < 2 || !(too_many || too_large)) return std::nullopt;
  return store.revision() - kept / 2;
}

}  // namespace skerry::platform::etcd
