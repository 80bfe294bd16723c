// SPDX-License-Identifier: Apache-2.0
//
// TimerWheel multiplexes any number of deadlines onto one system timer. It has enough levels of 64 slots to cover every
// 64-bit tick (Varghese and Lauck, "Hashed and hierarchical timing wheels", 1987). Timers are intrusive nodes, so
// scheduling and cancelling are O(1) and do not allocate. It reads no clock: the caller passes the time in ticks.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace skerry::internal {

struct TimerNode {
  TimerNode* previous = nullptr;
  TimerNode* next = nullptr;
  std::uint64_t tick = 0;
  std::uint16_t slot = 0;
  bool scheduled = false;
  /// Called on expiry. The node is already unscheduled and may be rescheduled or destroyed.
  void (*expired)(TimerNode*) = nullptr;
};

class TimerWheel {
 public:
  static constexpr int kLevels = 11;
  static constexpr int kSlotsPerLevel = 64;
  static constexpr std::uint64_t kNever = ~std::uint64_t{0};

  /// Schedules the node for `tick`; a tick in the past is due at the next advance. Precondition: not scheduled.
  void schedule(TimerNode& node, std::uint64_t tick);
  /// Removes the node if it is scheduled.
  void cancel(TimerNode& node);
  /// Advances time and calls `expired` on every node that is due. Time never goes backwards.
  void advance(std::uint64_t now_tick);
  /// No timer is due before this tick; kNever without timers. Never later than the earliest timer.
  std::uint64_t next_tick() const;
  std::uint64_t now_tick() const { return now_; }
  std::size_t size() const { return size_; }

 private:
  struct Level {
    std::uint64_t occupied = 0;
    std::array<TimerNode*, kSlotsPerLevel> slots{};
  };
  /// The occupied slot that begins first.
  struct NextSlot {
    int level;
    int slot;
    std::uint64_t start;
  };
  NextSlot next_slot() const;
  void insert(TimerNode& node);
  void unlink(TimerNode& node);

  std::array<Level, kLevels> levels_;
  std::uint64_t now_ = 0;
  std::size_t size_ = 0;
};

}  // namespace skerry::internal
