// SPDX-License-Identifier: Apache-2.0
//
// ConflictLimit decides how many handlers of a group run at once. It settles where about one event in ten is slowed by
// aborted transactions, and stays at its maximum while fewer are.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>

namespace skerry::events::internal {

class ConflictLimit {
 public:
  explicit ConflictLimit(std::size_t most)
      : most_(static_cast<double>(std::clamp<std::size_t>(most, 1, kCeiling))), limit_(most_) {}

  std::size_t value() const { return static_cast<std::size_t>(limit_); }
  void note_end(bool was_slowed) {
    scale(was_slowed ? kAfterConflict : kAfterSuccess);
    is_calm_ = is_calm_ && !was_slowed;
  }
  /// Call it about once a second, so that a slow handler cannot hold the only place for long.
  void tick() {
    if (std::exchange(is_calm_, true)) scale(2);
  }

 private:
  static constexpr std::size_t kCeiling = 1U << 30;
  static constexpr double kAfterConflict = 0.75;
  static constexpr double kAfterSuccess = 1.03;

  void scale(double factor) { limit_ = std::clamp(limit_ * factor, 1.0, most_); }

  const double most_;
  double limit_;
  bool is_calm_ = true;
};

}  // namespace skerry::events::internal
