// SPDX-License-Identifier: Apache-2.0
//
// Silence notices work that vanishes, and so fails nowhere: the new version runs alone, and leaves a topic, a queue or
// all requests untouched. Where the broker tells what waits, that decides. Otherwise the old version's pace does. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace skerry::platform::release {

/// Enough for a consumer group to hand over its partitions.
inline constexpr std::chrono::seconds kMinPatience{20};

class Silence {
 public:
  using Seconds = std::chrono::duration<double>;

  struct Expectation {
    /// "events of shop.orders"
    std::string name;
    /// What the old version has handled in the last step in which it served, and how long that was.
    double count = 0;
    Seconds period{0};
    /// Whether it has handled any since the release began.
    bool was_active = false;
    Seconds patience = kMinPatience;
  };

  explicit Silence(Expectation expected) : expected_(std::move(expected)) {}

  /// `now` counts from the old version's stop. `handled` is the new version's total, and `waiting` what the broker has
  /// for it, if that is known. Returns why the release has failed.
  std::optional<std::string> note(Seconds now, double handled, std::optional<std::int64_t> waiting);
  /// Whether a verdict needs more time. False after twice the patience at the latest.
  bool is_undecided() const { return is_undecided_; }

 private:
  Expectation expected_;
  Seconds silent_since_{0};
  std::optional<double> handled_;
  std::optional<std::int64_t> waiting_;
  std::int64_t usual_waiting_ = 0;
  bool has_progressed_ = false;
  bool is_undecided_ = true;
};

}  // namespace skerry::platform::release
