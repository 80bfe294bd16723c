// SPDX-License-Identifier: Apache-2.0
//
// Tenure is a member's ownership of one partition, as its handlers see it. It lets the subscriber stop them before the
// partition moves to another member. Thread-safe.
#pragma once

#include <atomic>
#include <mutex>
#include <vector>

#include "skerry/async/scope.h"

namespace skerry::events::internal {

class Tenure {
 public:
  /// Handlers that have not started should not start.
  void announce_end() { ending_ = true; }
  bool is_ending() const { return ending_; }

  /// Cancels the scopes that have entered, and those that enter later.
  void cancel_handlers() {
    const std::lock_guard lock(mutex_);
    cancelled_ = true;
    for (Scope* scope : scopes_) scope->cancel();
  }
  /// The scope must leave before its body ends.
  void enter(Scope& scope) {
    const std::lock_guard lock(mutex_);
    scopes_.push_back(&scope);
    if (cancelled_) scope.cancel();
  }
  void leave(Scope& scope) {
    const std::lock_guard lock(mutex_);
    std::erase(scopes_, &scope);
  }

 private:
  std::atomic<bool> ending_ = false;
  std::mutex mutex_;
  bool cancelled_ = false;
  // Not by address, which would keep a simulation from repeating itself.
  std::vector<Scope*> scopes_;
};

}  // namespace skerry::events::internal
