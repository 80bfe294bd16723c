// SPDX-License-Identifier: Apache-2.0
#include "skerry/sim/internal/timeline.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "skerry/base/check.h"
#include "skerry/base/ids.h"

namespace skerry::sim {
namespace {

// Arbitrary but nonzero, since programs treat zero as "never". The date is 2026-01-01.
constexpr std::chrono::hours kSteadyStart{1000};
constexpr std::chrono::seconds kSystemStart{1'767'225'600};

}  // namespace

Timeline::Timeline(std::uint64_t seed)
    : clock_{.steady = Time(kSteadyStart), .system = std::chrono::system_clock::time_point(kSystemStart)} {
  seed_thread_random(seed);
  const internal::SimulatedClock* outer = internal::set_thread_clock(&clock_);
  SKERRY_CHECK(outer == nullptr, "a simulation already exists on this thread");
}

Timeline::~Timeline() {
  internal::set_thread_clock(nullptr);
  seed_thread_random(std::nullopt);
}

void Timeline::after(Delay delay, std::move_only_function<void()> what) {
  plans_.push_back({.when = now() + delay, .order = random_u64(), .what = std::move(what)});
  std::push_heap(plans_.begin(), plans_.end());
}

std::optional<Timeline::Time> Timeline::next() const {
  if (plans_.empty()) return std::nullopt;
  return plans_.front().when;
}

void Timeline::move_to(Time when) {
  SKERRY_CHECK(when >= now(), "simulated time cannot move backwards");
  clock_.system += when - now();
  clock_.steady = when;
  trace(static_cast<std::uint64_t>(when.time_since_epoch().count()));
  while (!plans_.empty() && plans_.front().when <= now()) {
    std::pop_heap(plans_.begin(), plans_.end());
    auto what = std::exchange(plans_.back().what, nullptr);
    plans_.pop_back();
    what();
  }
}

void Timeline::trace(std::uint64_t value) { trace_hash_ = std::rotl((trace_hash_ ^ value) * 0x9e3779b97f4a7c15, 29); }

void Timeline::trace(std::string_view bytes) {
  trace(bytes.size());
  for (const char byte : bytes) trace(static_cast<unsigned char>(byte));
}

}  // namespace skerry::sim
