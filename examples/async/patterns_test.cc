// SPDX-License-Identifier: Apache-2.0
//
// The Skerry samples of docs/learn/async.md. go/patterns_test.go has the Go versions, with the same names and order.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "skerry/async/channel_ends.h"
#include "skerry/async/leak_check.h"
#include "skerry/async/once.h"
#include "skerry/async/parallel_map.h"
#include "skerry/async/race.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/sync.h"
#include "skerry/base/defer.h"
#include "skerry/resilience/bulkhead.h"
#include "skerry/resilience/call_through.h"
#include "skerry/resilience/circuit_breaker.h"
#include "skerry/resilience/retry.h"

namespace {

using namespace skerry;
using namespace std::chrono_literals;

Task<> count(int last, SendChannel<int> out) {
  const Defer close([&] { out.close(); });
  for (int i = 1; i <= last; ++i) co_await out.send(i);
}

Task<> square(ReceiveChannel<int> in, SendChannel<int> out) {
  const Defer close([&] { out.close(); });
  while (std::optional<int> number = co_await in.receive()) co_await out.send(*number * *number);
}

Task<int> sum_of_squares(int last) {
  co_return co_await with_scope([last](Scope& scope) -> Task<int> {
    const Channel<int> numbers(0);
    const Channel<int> squares(0);
    scope.go(count, last, numbers);
    scope.go(square, numbers, squares);
    int sum = 0;
    while (std::optional<int> number = co_await squares.receive()) sum += *number;
    co_return sum;
  });
}

TEST(Patterns, pipeline) {
  EXPECT_EQ(run_without_leaks([] { return sum_of_squares(4); }), 30);
}

Task<std::string> fetch(std::string mirror) {
  if (mirror != "near") co_await sleep(1h);
  co_return "page from " + mirror;
}

Task<std::string> fetch_first() { co_return co_await race(fetch("far"), fetch("near")); }

TEST(Patterns, first_answer) { EXPECT_EQ(run_without_leaks(fetch_first), "page from near"); }

Task<> forward(ReceiveChannel<int> in, SendChannel<int> out) {
  while (std::optional<int> number = co_await in.receive()) co_await out.send(*number);
}

Task<> merge(std::vector<ReceiveChannel<int>> inputs, SendChannel<int> out) {
  const Defer close([&] { out.close(); });
  co_await with_scope([&](Scope& scope) -> Task<> {
    for (const ReceiveChannel<int>& input : inputs) scope.go(forward, input, out);
    co_return;
  });
}

TEST(Patterns, fan_in) {
  std::vector<int> numbers;
  const Result<> ended = run_without_leaks([&] {
    return with_scope([&](Scope& scope) -> Task<> {
      const Channel<int> two(0);
      const Channel<int> three(0);
      const Channel<int> merged(0);
      scope.go(count, 2, two);
      scope.go(count, 3, three);
      scope.go(merge, std::vector<ReceiveChannel<int>>{two, three}, merged);
      while (std::optional<int> number = co_await merged.receive()) numbers.push_back(*number);
    });
  });
  EXPECT_TRUE(ended);
  std::ranges::sort(numbers);
  EXPECT_EQ(numbers, (std::vector{1, 1, 2, 2, 3}));
}

Task<int> resize(int image) { co_return image / 2; }

Task<std::vector<int>> resize_all(std::vector<int> images) {
  co_return co_await parallel_map(std::move(images), 4, resize);
}

TEST(Patterns, worker_pool) {
  EXPECT_EQ(run_without_leaks([] { return resize_all({2, 4, 6}); }), (std::vector{1, 2, 3}));
}

class Stock {
 public:
  Task<bool> take(std::string item) {
    co_await once_.run([this] { return load(); });
    const Mutex::Guard guard = co_await mutex_.lock();
    if (items_[item] == 0) co_return false;
    --items_[item];
    co_return true;
  }

 private:
  Task<> load() {
    items_ = {{"tea", 2}};
    co_return;
  }

  Mutex mutex_;
  Once once_;
  std::map<std::string, int> items_;
};

TEST(Patterns, locks) {
  Stock stock;
  const auto take = [&] { return stock.take("tea"); };
  EXPECT_EQ(run_without_leaks(take), true);
  EXPECT_EQ(run_without_leaks(take), true);
  EXPECT_EQ(run_without_leaks(take), false);
}

struct Bank {
  Task<std::string> charge_once(std::string order_id, int cents) {
    if (++calls == 1) co_return Error::unavailable("the bank restarts");
    co_return receipts.try_emplace(order_id, "receipt for " + std::to_string(cents)).first->second;
  }
  std::map<std::string, std::string> receipts;
  int calls = 0;
};

Task<std::string> charge_patiently(Bank& bank, std::string order_id) {
  co_return co_await retry({.attempts = 4}, [&] { return bank.charge_once(order_id, 250); });
}

struct Payment {
  Task<std::string> charge(std::string order_id, int cents) {
    co_return co_await call_through(retry({.attempts = 4, .budget = &budget}), breaker, bulkhead, timeout(200ms),
                                    [&] { return bank.charge_once(order_id, cents); });
  }

  Bank bank;
  RetryBudget budget;                                 // caps the share of calls that are retries
  CircuitBreaker breaker;                             // fails calls at once after many have failed
  Bulkhead bulkhead{{.running = 16, .waiting = 64}};  // limits how many run at a time
};

TEST(Patterns, calls_that_fail) {
  Bank bank;
  EXPECT_EQ(run_without_leaks([&] { return charge_patiently(bank, "order-7"); }), "receipt for 250");
  Payment payment;
  EXPECT_EQ(run_without_leaks([&] { return payment.charge("order-7", 250); }), "receipt for 250");
}

}  // namespace
