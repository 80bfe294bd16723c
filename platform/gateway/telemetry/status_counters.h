// SPDX-License-Identifier: Apache-2.0
//
// StatusCounters counts one route's responses in gateway_requests_total. It remembers the series of the first few
// statuses, so that most requests need no lookup by label. Thread-safe.
#pragma once

#include <array>
#include <atomic>
#include <string>
#include <string_view>

#include "skerry/telemetry/metrics.h"

namespace skerry::platform::gateway {

class StatusCounters {
 public:
  /// Pass the same family and route every time.
  void count(const telemetry::CounterFamily& family, std::string_view route, int status) {
    for (Slot& slot : slots_) {
      int held = slot.status.load(std::memory_order_acquire);
      if (held == kFree && slot.status.compare_exchange_strong(held, kFilling)) {
        slot.counter = family.with({route, std::to_string(status)});
        slot.status.store(status, std::memory_order_release);
        held = status;
      }
      if (held == status) return slot.counter.increment();
    }
    family.with({route, std::to_string(status)}).increment();
  }

 private:
  static constexpr int kFree = -1;
  static constexpr int kFilling = -2;
  static constexpr std::size_t kSlots = 8;
  struct Slot {
    std::atomic<int> status = kFree;
    telemetry::Counter counter;
  };
  std::array<Slot, kSlots> slots_;
};

}  // namespace skerry::platform::gateway
