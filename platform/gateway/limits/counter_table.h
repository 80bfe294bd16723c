// SPDX-License-Identifier: Apache-2.0
//
// CounterTable maps hashed clients to one word of state each, in fixed memory and constant time. Like a processor's
// cache, it is set-associative: a key can live only in one small set, and a new key replaces the smallest state there.
// LimitRule keeps the smallest states for the clients that have used the least, so a flood of new names cannot push out
// a client that has used more than they have. Nothing is ever rehashed or swept. Thread-safe.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <vector>

#include "platform/gateway/stage/component.h"
#include "skerry/async/internal/short_lock.h"

namespace skerry::platform::gateway {

class CounterTable final : public Component {
 public:
  explicit CounterTable(std::size_t max_clients) : sets_(max_clients / kClientsPerSet + 1) {}

  /// Calls `change` with a reference to the key's state, under a lock. An unknown key has the state 0.
  template <class F>
  auto update(std::uint64_t key, F change) {
    Set& set = sets_[key % sets_.size()];
    const std::lock_guard lock(set.lock);
    auto entry = std::ranges::find(set.entries, key, &Entry::key);
    if (entry == set.entries.end()) {
      entry = std::ranges::min_element(set.entries, {}, &Entry::state);
      *entry = {.key = key};
    }
    return change(entry->state);
  }

  std::size_t size_bytes() const { return sets_.size() * sizeof(Set); }

 private:
  /// With `max_clients` keys, about one set in a million overflows.
  static constexpr std::size_t kEntriesPerSet = 16;
  static constexpr std::size_t kClientsPerSet = 4;

  struct Entry {
    std::uint64_t key = 0;
    std::uint64_t state = 0;
  };
  struct Set {
    skerry::internal::ShortLock lock;
    std::array<Entry, kEntriesPerSet> entries;
  };

  std::vector<Set> sets_;
};

}  // namespace skerry::platform::gateway
