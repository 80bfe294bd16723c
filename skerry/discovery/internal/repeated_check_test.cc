// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/internal/repeated_check.h"

#include <gtest/gtest.h>

#include <string>

#include "skerry/async/runtime.h"

namespace skerry::discovery {
namespace {

/// For each result, + or -: the verdict that it gave, or a dot.
std::string verdicts_on(std::string_view results, bool is_healthy, CheckThresholds thresholds) {
  std::string verdicts;
  const Result<> ended = Runtime({.workers = 1}).run([&] {
    return check_repeatedly(
        {{std::chrono::milliseconds(1)}, thresholds, is_healthy},
        [&]() -> Task<> {
          verdicts += '.';
          if (verdicts.size() > results.size() || results[verdicts.size() - 1] == '-')
            co_await Error::unavailable("away");
        },
        [&](Result<> verdict) -> Task<> {
          verdicts.back() = verdict ? '+' : '-';
          if (verdicts.size() > results.size()) co_await Error::aborted("enough");
        });
  });
  EXPECT_EQ(ended.error().message(), "enough");
  return verdicts.substr(0, results.size());
}

TEST(RepeatedCheck, only_failures_in_a_row_make_an_instance_unhealthy) {
  EXPECT_EQ(verdicts_on("--+--+----+", true, {.failures = 3}), "..+..+..--+");
}

TEST(RepeatedCheck, only_passes_in_a_row_make_it_healthy_again) {
  EXPECT_EQ(verdicts_on("-+-+++", true, {.failures = 1, .passes = 2}), "-.-.++");
}

TEST(RepeatedCheck, the_first_failure_counts_for_an_instance_that_has_never_passed) {
  EXPECT_EQ(verdicts_on("-+--", false, {.failures = 2}), "-+.-");
}

}  // namespace
}  // namespace skerry::discovery
