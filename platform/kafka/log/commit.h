// SPDX-License-Identifier: Apache-2.0
//
// Changes waiting to be written, and the plan and outcome of writing several of them together.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "platform/kafka/log/active_segment.h"
#include "platform/kafka/log/storage.pb.h"
#include "platform/kafka/log/types.h"
#include "skerry/async/sync.h"
#include "skerry/base/result.h"

namespace skerry::platform::kafka::log {

/// An in-flight change. Shared by its write plan and the waiting task, which may be cancelled.
struct Commit {
  std::variant<AppendRequest, storage::Entry> change;
  /// The Appended value is meaningless for a storage::Entry.
  std::optional<Result<Appended>> outcome;
  Event done;
};
using Commits = std::vector<std::shared_ptr<Commit>>;

/// True if the change cannot be batched with others, because they must observe its effect first.
bool is_committed_alone(const Commit& commit);
/// The size charged against the queue and commit limits.
std::size_t bytes_of(const Commit& commit);

struct WritePlan {
  Commits commits;
  std::vector<StoredEntry> entries;
  std::vector<const Commit*> writers;  // one per entry
  /// If set, a new segment is started first, with this as its first entry.
  std::optional<std::string> checkpoint;
  /// A commit asks for a new segment, however small the current one is.
  bool closes_segment = false;
  /// The plan may use the reserved space when the disk is full.
  bool frees_space = false;
  // Set by write().
  Result<> written;
  std::vector<BatchLocation> locations;
  std::optional<SealedRuns> sealed;
};

}  // namespace skerry::platform::kafka::log
