// SPDX-License-Identifier: Apache-2.0
//
// Search plays schedules on copies of a booted system until one fails, and then shrinks and explains that one.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "platform/simulator_engine/request.h"
#include "platform/simulator_engine/run/running_system.h"
#include "platform/simulator_engine/search/fork.h"
#include "skerry/simulator/internal/entry.h"

namespace skerry::platform::simulator {

struct SearchSettings {
  sim::SearchOptions options;
  skerry::internal::SimulatedTest test;
  Request request = {};
  bool shows_progress = false;
  /// It has fewer seeds than the test asks for, so that what should happen sometimes may not.
  bool is_shortened = false;
};

class Search {
 public:
  Search(RunningSystem& system, SearchSettings settings) : system_(system), settings_(std::move(settings)) {}

  /// Fails for invalid settings, and if the machine refuses a process.
  Result<sim::Report> run();

 private:
  struct Played {
    Schedule schedule;
    Outcome outcome;
  };
  using Next = std::function<std::optional<Schedule>()>;

  Result<std::unique_ptr<Fork>> start(const Schedule& schedule, bool with_story);
  /// Plays the schedules, several at once, and returns the first in their order for which `is_wanted` is true.
  std::optional<Played> find_first(const Next& next, const std::function<bool(const Outcome&)>& is_wanted);
  /// Counts a run that has passed.
  bool has_failed(const Outcome& outcome);
  Result<std::optional<Played>> play_regressions();
  std::optional<Played> play_seeds(const Experience& calm);
  /// Plays from the seed `begun` on, and counts that up.
  std::optional<Played> explore(Explorer explorer, std::uint64_t& begun);
  bool fails_without_faults(std::uint64_t seed, const std::optional<std::set<int>>& users);
  Result<sim::Report> explain_found(Played failing);
  Result<sim::Report> conclude();
  /// The function replaces `failing` with each schedule that it finds.
  FirstFailing failing_like(Played& failing);
  Played with_fewer_users(const Played& failing);
  /// Plays the schedule again, for its story.
  Result<sim::Report> explain(const Schedule& schedule, const Outcome* expected);
  std::string keep(const Schedule& schedule) const;

  RunningSystem& system_;
  const SearchSettings settings_;
  sim::Report report_;
  std::uint64_t hash_of_all_ = 0;
  /// Of all runs that have passed.
  std::map<std::string, bool> work_;
  std::set<std::string> remarks_;
  std::optional<Error> trouble_;
  Instant started_ = real_now();
  Instant shown_ = started_;

  static Instant real_now();
};

}  // namespace skerry::platform::simulator
