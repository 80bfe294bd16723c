// SPDX-License-Identifier: Apache-2.0
//
// The background task that keeps a memory tier coherent with the shared tier. Thread-safe.
#pragma once

#include <atomic>
#include <memory>

#include "skerry/cache/tiers/memory_tier.h"
#include "skerry/cache/tiers/shared_tier.h"

namespace skerry::cache::internal {

class Listener : public std::enable_shared_from_this<Listener> {
 public:
  Listener(std::shared_ptr<SharedTier> shared, std::shared_ptr<MemoryTier> memory)
      : shared_(std::move(shared)), memory_(std::move(memory)) {}

  /// Starts the task on this worker unless it is running.
  void start();
  void stop() { stopped_.set(); }

 private:
  Task<> listen();

  const std::shared_ptr<SharedTier> shared_;
  const std::shared_ptr<MemoryTier> memory_;
  std::atomic<bool> running_{false};
  Event stopped_;
};

}  // namespace skerry::cache::internal
