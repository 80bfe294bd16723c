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

  /// In whole milliseconds, the resolution of the runtime's timers.
  Time now() const { return clock_.steady; }
  const internal::SimulatedClock& clock() const { return clock_; }
  void set_date(std::chrono::system_clock::time_point date) { clock_.system = date; }

  /// Schedules `what` to run after the delay. Callbacks due at the same time run in random order.
  void after(Delay delay, std::move_only_function<void()> what);
  /// When the next callback is due.
  std::optional<Time> next() const;
  /// Advances time and runs the callbacks that are due. Precondition: `when` is not in the past.
  void move_to(Time when);

  /// Mixes the value or bytes into the hash.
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
