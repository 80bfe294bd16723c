// SPDX-License-Identifier: Apache-2.0
#include "skerry/resilience/call_through.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "skerry/async/leak_check.h"
#include "skerry/resilience/bulkhead.h"
#include "skerry/resilience/circuit_breaker.h"
#include "skerry/resilience/hedge.h"
#include "skerry/resilience/rate_limit.h"
#include "skerry/resilience/retry.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;

// A policy that logs each call passing through it.
auto note(std::string& log, char name) {
  return [&log, name](auto f) {
    log += name;
    return f();
  };
}

Task<int> fail_twice(int& calls) {
  if (++calls < 3) co_await Error::unavailable("call {}", calls);
  co_return calls;
}

TEST(CallThrough, calls_the_first_policy_outermost) {
  std::string log;
  const Result<int> result = run_without_leaks([&] {
    return call_through(note(log, 'a'), note(log, 'b'), [&]() -> Task<int> {
      log += 'f';
      co_return 1;
    });
  });
  EXPECT_EQ(result, 1);
  EXPECT_EQ(log, "abf");
}

TEST(CallThrough, applies_inner_policies_to_each_attempt) {
  CircuitBreaker breaker;
  Bulkhead bulkhead;
  RateLimit limit({.calls = 1, .per = 1h, .burst = 3});
  std::string log;
  int calls = 0;
  const Result<int> result = run_without_leaks([&] {
    return call_through(note(log, 'o'), retry({.backoff = {.first = 1ns}}), breaker, bulkhead, limit, note(log, 'i'),
                        hedge({.delay = 1h}), timeout(1h), [&] { return fail_twice(calls); });
  });
  EXPECT_EQ(result, 3);
  EXPECT_EQ(log, "oiii");
}

TEST(CallThrough, ends_a_call_at_its_timeout) {
  const Result<> result =
      run_without_leaks([] { return call_through(timeout(1ms), []() -> Task<> { co_await sleep(24h); }); });
  EXPECT_EQ(result.error().code(), Code::kDeadlineExceeded);
}

TEST(CallThrough, owns_policies_passed_as_rvalues) {
  const Result<int> result = run_without_leaks([]() -> Task<int> {
    auto value = std::make_unique<int>(7);
    auto task = call_through(timeout(1h), retry({}), [value = std::move(value)]() -> Task<int> { co_return *value; });
    co_await yield();
    co_return co_await std::move(task);
  });
  EXPECT_EQ(result, 7);
}

}  // namespace
}  // namespace skerry
