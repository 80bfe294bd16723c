// SPDX-License-Identifier: Apache-2.0
//
// explore() runs a System with many seeds inside a GoogleTest case. If a run breaks a rule, it shrinks the run to the
// faults that matter, and fails the test with their story. `skerry simulate` runs the same test for longer.
//
// Call it once in a test, because schedules go by the test's name. It forks, so call it outside of any task, and while
// the test has no other threads.
#pragma once

#include <fmt/core.h>
#include <gtest/gtest-spi.h>
#include <gtest/gtest.h>

#include <string>

#include "skerry/simulator/internal/entry.h"

/// The file of the failing schedules that are kept as regression tests. skerry_add_simulation() defines it.
#ifndef SKERRY_REGRESSIONS_FILE
#define SKERRY_REGRESSIONS_FILE ""
#endif

namespace skerry::internal {

/// While it exists, a failed expectation belongs to the run in whose process it happens.
class RunExpectations final : public ::testing::ScopedFakeTestPartResultReporter {
 public:
  RunExpectations() : ScopedFakeTestPartResultReporter(nullptr) {}
  void ReportTestPartResult(const ::testing::TestPartResult& result) override {
    if (!result.failed()) return;
    const char* file = result.file_name() != nullptr ? result.file_name() : "?";
    report_failed_expectation(fmt::format("{}:{}: {}", file, result.line_number(), result.message()));
  }
};

inline sim::Report search_in_test(const sim::System& system, const sim::SearchOptions& options, SimulatedTest test) {
  const ::testing::UnitTest& program = *::testing::UnitTest::GetInstance();
  if (const ::testing::TestInfo* info = program.current_test_info())
    test.name = fmt::format("{}.{}", info->test_suite_name(), info->name());
  for (int i = 0; i < program.total_test_suite_count(); ++i) {
    const ::testing::TestSuite& suite = *program.GetTestSuite(i);
    for (int j = 0; j < suite.total_test_count(); ++j)
      test.all_names.insert(fmt::format("{}.{}", suite.name(), suite.GetTestInfo(j)->name()));
  }
  test.tests_to_run = program.test_to_run_count();
  const RunExpectations expectations;
  return search_system(system.parts(), options, test);
}

}  // namespace skerry::internal

namespace skerry::sim {

/// Runs the kept schedules of this test and then the seeds. `skerry simulate`, SKERRY_SEED and SKERRY_SEED_FACTOR
/// override the options, and a build with a sanitizer runs a twentieth of the seeds.
inline void explore(const System& system, const SearchOptions& options = {},
                    const char* regressions_file = SKERRY_REGRESSIONS_FILE) {
  const Report report =
      internal::search_in_test(system, options, {.follows_command = true, .regressions_file = regressions_file});
  if (report.passed()) {
    fmt::print("{}", report.text);
  } else {
    ADD_FAILURE_AT(nullptr, -1) << report.text;
  }
}

/// Like explore() with exactly these options, but returns the result. Use it where a failure is expected.
[[nodiscard]] inline Report search(const System& system, const SearchOptions& options = {}) {
  return internal::search_in_test(system, options, {});
}

}  // namespace skerry::sim
