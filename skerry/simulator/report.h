// SPDX-License-Identifier: Apache-2.0
//
// The options and the result of a search for a failing run. Most tests need neither; see explore.h.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace skerry::sim {

struct SearchOptions {
  /// Each seed is one run. A run without faults comes before them.
  std::uint64_t seeds = 100;
  std::uint64_t first_seed = 1;
  /// The real time after which no further seed starts.
  std::optional<std::chrono::milliseconds> time = {};
  /// How many runs are in progress at once. The result does not depend on it.
  unsigned jobs = 1;
  /// Runs only this schedule, as Report::schedule has it.
  std::string replay = {};
  /// Whether a failing schedule loses the faults and the users that it does not need, which takes many runs.
  bool shrinks = true;
};

struct Report {
  /// The name of the rule or the check that a run broke. Empty if all runs passed.
  std::string broken = {};
  /// The failure with its story, or else what the search has covered.
  std::string text = {};
  /// The seed and the faults of the failing run, after shrinking, and the number of those faults.
  std::string schedule = {};
  int faults = 0;
  /// Of everything that happened in the failing run, or else in all runs.
  std::string trace_hash = {};
  std::int64_t runs = 0;
  std::int64_t simulated_ms = 0;
  /// For each fault and state, the number of runs that reached it.
  std::map<std::string, std::int64_t> reached = {};
  /// After a search that has passed: the routes, methods, handlers, workers, saga steps and jobs that no run has run.
  std::vector<std::string> never_ran = {};
  /// What stood in for production, and what else limits the result.
  std::vector<std::string> remarks = {};

  bool passed() const { return broken.empty(); }
};

}  // namespace skerry::sim
