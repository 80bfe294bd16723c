// SPDX-License-Identifier: Apache-2.0
#include "skerry/resilience/bulkhead.h"

#include <gtest/gtest.h>

#include <string>

#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"

namespace skerry {
namespace {

// A target that blocks calls until released and records their outcomes.
struct Fixture {
  Task<> call() {
    running += 1;
    most = std::max(most, running);
    co_await release.wait();
    running -= 1;
  }
  Task<> send() {
    const Result<> ended = co_await bulkhead([this] { return call(); }).result();
    ends += ended ? "ok " : std::string(code_name(ended.error().code())) + " ";
  }

  Bulkhead bulkhead{{.running = 2, .waiting = 1}};
  Event release;
  int running = 0;
  int most = 0;
  std::string ends;
};

TEST(Bulkhead, limits_running_and_queued_calls_and_rejects_excess) {
  Fixture target;
  const Result<> ended = Runtime({.workers = 1}).run([&] {
    return with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < 5; ++i) scope.go([&] { return target.send(); });
      while (target.ends.empty()) co_await yield();
      target.release.set();
    });
  });
  EXPECT_TRUE(ended);
  EXPECT_EQ(target.ends, "RESOURCE_EXHAUSTED RESOURCE_EXHAUSTED ok ok ok ");
  EXPECT_EQ(target.most, 2);
}

TEST(Bulkhead, cancelled_call_frees_its_slot) {
  Fixture target;
  const Result<> ended = Runtime({.workers = 1}).run([&]() -> Task<> {
    for (int round = 0; round < 3; ++round) {
      (void)co_await with_scope([&](Scope& scope) -> Task<> {
        for (int i = 0; i < 3; ++i) scope.go([&] { return target.send(); });
        while (target.running < 2 * (round + 1)) co_await yield();
        scope.cancel();
      }).result();
    }
    target.release.set();
    co_await target.send();
  });
  EXPECT_TRUE(ended);
  EXPECT_EQ(target.ends, "ok ");
}

}  // namespace
}  // namespace skerry
