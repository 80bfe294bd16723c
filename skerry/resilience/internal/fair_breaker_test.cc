// SPDX-License-Identifier: Apache-2.0
#include "skerry/resilience/internal/fair_breaker.h"

#include <gtest/gtest.h>

namespace skerry::internal {
namespace {

using namespace std::chrono_literals;
using enum CircuitBreaker::Outcome;

class FairBreakerTest : public ::testing::Test {
 protected:
  /// Returns how many of the calls were admitted.
  int call(FairBreaker::Source source, CircuitBreaker::Outcome outcome, int times = 1) {
    int admitted = 0;
    for (int i = 0; i < times; ++i) {
      const Result<FairBreaker::Permit> permit = breaker_.admit(source, now_);
      if (!permit) continue;
      breaker_.ended(*permit, outcome, now_);
      ++admitted;
    }
    return admitted;
  }
  void fail_everybody() {
    for (FairBreaker::Source source = 100; source < 108; ++source) call(source, kFailed);
  }

  CircuitBreaker::TimePoint now_;
  FairBreaker breaker_{{.min_calls = 8, .open_time = 5s, .probes = 2}};
};

TEST_F(FairBreakerTest, rejects_only_the_source_that_opened_it) {
  call(2, kFailed);
  EXPECT_EQ(call(1, kFailed, 50), 7);
  EXPECT_EQ(call(2, kSucceeded, 50), 50);
  now_ += 5s;
  EXPECT_EQ(call(1, kFailed, 50), 1);
  EXPECT_EQ(call(2, kSucceeded, 50), 50);
  EXPECT_TRUE(breaker_.spares_others());
}

TEST_F(FairBreakerTest, rejects_everybody_if_the_others_fail_too) {
  call(1, kFailed, 8);
  EXPECT_EQ(call(2, kFailed, 50), 8);
  EXPECT_EQ(call(3, kSucceeded), 0);
  EXPECT_FALSE(breaker_.spares_others());
}

TEST_F(FairBreakerTest, rejects_everybody_at_once_if_many_sources_fail) {
  fail_everybody();
  EXPECT_EQ(call(1, kSucceeded), 0);
}

TEST_F(FairBreakerTest, closes_after_the_source_has_gone) {
  call(1, kFailed, 8);
  now_ += 5s;
  call(2, kSucceeded, 2);
  EXPECT_EQ(breaker_.state(), CircuitBreaker::State::kClosed);
  EXPECT_EQ(call(1, kSucceeded), 1);
}

TEST_F(FairBreakerTest, one_source_cannot_keep_it_open_by_spoiling_the_probes) {
  fail_everybody();
  for (int round = 0; round < 6; ++round) {
    now_ += 5s;
    EXPECT_EQ(call(1, kFailed), 1);
  }
  EXPECT_EQ(call(2, kSucceeded, 50), 50);
}

}  // namespace
}  // namespace skerry::internal
