// SPDX-License-Identifier: Apache-2.0
//
// Timeline holds a simulation's clock, random number generator, scheduled events and trace hash. While it exists, its
// thread takes the time from it and random numbers from the seed.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "skerry/base/clock.h"

namespace skerry::sim {

class Timeline {
 public:
  using Time = std::chrono::steady_clock::time_point;
  using Delay = std::chrono::milliseconds;

  explicit Timeline(std::uint64_t seed);
  ~Timeline();
  Timeline(const Timeline&) = delete;
  Timeline& operator=(const Timeline&) = delete;

  /// Whole milliseconds, as the timers of the runtime count.
  Time now() const { return clock_.steady; }
  const internal::SimulatedClock& clock() const { return clock_; }

  /// Has `what` done when the delay has passed. What is due at the same time is done in random order.
  void after(Delay delay, std::move_only_function<void()> what);
  /// When the next of these is due.
  std::optional<Time> next() const;
  /// Moves the time on and does what is due by then. Precondition: not back.
  void move_to(Time when);

  /// Makes the value, or the bytes, part of the hash.
  void trace(std::uint64_t value);
  void trace(std::string_view bytes);
  std::uint64_t trace_hash() const { return trace_hash_; }

 private:
  struct Plan {
    Time when;
    std::uint64_t order;
    std::move_only_function<void()> what;
    /// For a heap with the earliest on top.
    bool operator<(const Plan& other) const { return when != other.when ? when > other.when : order > other.order; }
  };

  internal::SimulatedClock clock_;
  std::vector<Plan> plans_;
  std::uint64_t trace_hash_ = 0;
};

}  // namespace skerry::sim
