// SPDX-License-Identifier: Apache-2.0
//
// The tier that the instances of a service share: Redis, or a model of it in the simulation. Each operation on a key is
// atomic.
//
// A lookup that finds nothing fresh returns the key's token, and only a fill with the current token is accepted. A fill
// and an invalidation both discard the token, so a value that was loaded before either can never be stored after it.
// The lease only saves work: it tells the other instances to wait for its holder.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/async/task.h"

namespace skerry::cache::internal {

class MemoryTier;

/// The times are relative, so that the instances' clocks need not agree.
struct SharedEntry {
  std::string bytes;
  /// The bytes describe a NOT_FOUND error instead of a value.
  bool is_error = false;
  /// Not positive once the entry has expired.
  std::chrono::milliseconds fresh_for{0};
};

struct SharedLookup {
  std::optional<SharedEntry> entry;
  /// Empty if the entry is fresh.
  std::string token;
  bool holds_lease = false;
};

/// A key must outlive the task that it is passed to.
class SharedTier {
 public:
  virtual ~SharedTier() = default;

  virtual Task<SharedLookup> look_up(std::string_view key) = 0;
  /// Stores the entry and keeps it for `keep_for`; with zero, it only removes the previous one.
  virtual Task<> fill(std::string_view key, std::string token, SharedEntry entry,
                      std::chrono::milliseconds keep_for) = 0;
  /// Ends the lease after a failed load.
  virtual Task<> release(std::string_view key, std::string token) = 0;
  virtual Task<> invalidate(std::string_view key) = 0;
  virtual Task<> clear() = 0;
  /// Makes `memory` coherent and applies all invalidations to it. Returns as soon as one may have been missed. Fails
  /// only before it has touched `memory`.
  virtual Task<> forward_invalidations(MemoryTier& memory) = 0;
};

}  // namespace skerry::cache::internal
