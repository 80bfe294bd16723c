// SPDX-License-Identifier: Apache-2.0
//
// The entry points of skerry::simulator, which platform/simulator_engine defines. They are free of GoogleTest.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "skerry/simulator/report.h"
#include "skerry/simulator/system.h"

namespace skerry::internal {

struct SimulatedTest {
  /// "Suite.case".
  std::string name;
  /// The tests of the program share the time that `skerry simulate` gives it.
  int tests_to_run = 1;
  /// Whether the variables of `skerry simulate` and the kept schedules apply.
  bool follows_command = false;
  std::string regressions_file = {};
  /// Of all tests of the program, also those that are filtered out.
  std::set<std::string> all_names = {};
};

sim::Report search_system(const sim::SystemParts& parts, const sim::SearchOptions& options, const SimulatedTest& test);

/// Call it in a run, for a failed EXPECT or ASSERT.
void report_failed_expectation(const std::string& text);

}  // namespace skerry::internal
