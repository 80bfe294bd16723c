// SPDX-License-Identifier: Apache-2.0
//
// The samples from this module's public headers. A test compiles them; they are never run.
#include <chrono>
#include <memory>
#include <string>

#include "skerry/async/go.h"
#include "skerry/resilience/backoff.h"
#include "skerry/resilience/bulkhead.h"
#include "skerry/resilience/call_through.h"
#include "skerry/resilience/circuit_breaker.h"
#include "skerry/resilience/hedge.h"
#include "skerry/resilience/rate_limit.h"
#include "skerry/resilience/retry.h"
#include "skerry/resilience/retry_after.h"
#include "skerry/resilience/supervised.h"

namespace skerry::samples {

using namespace std::chrono_literals;

struct Message {};
struct User {};
struct Page {};
struct Receipt {};
struct Report {};
struct Cache {};
struct Stub {
  Task<User> GetUser(Message request);
  Task<Page> Get(Message request);
  Task<Receipt> Charge(Message order);
  Task<> Send(Message mail);
};
Task<Report> make_report(int id);
Task<> refresh_cache(std::shared_ptr<Cache> cache);

Task<> backoff_sample(BackoffPolicy policy) {
  Backoff backoff(policy);
  co_await sleep(backoff.next());  // after each failure
  backoff.reset();                 // after a success
}

Task<> bulkhead_sample(int id) {
  Bulkhead reports({.running = 8, .waiting = 32});
  Report report = co_await reports([&] { return make_report(id); });
}

Task<> call_through_sample(CircuitBreaker& breaker, Bulkhead& bulkhead, Stub users, Message request) {
  User user = co_await call_through(retry({.attempts = 4}), breaker, bulkhead, timeout(200ms),
                                    [&] { return users.GetUser(request); });
}

Task<> circuit_breaker_sample(Stub payment, Message order) {
  CircuitBreaker payments;
  Receipt receipt = co_await payments([&] { return payment.Charge(order); });
}

Task<> hedge_sample(RetryBudget& budget, Stub pages, Message request) {
  Page page = co_await hedge({.delay = 50ms, .budget = &budget}, [&] { return pages.Get(request); });
}

Task<> rate_limit_sample(Stub mails, Message mail) {
  RateLimit limit({.calls = 100, .per = 1s, .burst = 10});
  co_await limit([&] { return mails.Send(mail); });
}

Task<> retry_sample(Stub users, Message request) {
  User user = co_await retry({.attempts = 4, .per_try = 200ms}, [&] { return users.GetUser(request); });
}

Task<> retried_timeout_sample(std::shared_ptr<Stub> users, Message request) {
  RetryPolicy policy{.attempts = 4, .per_try = 200ms};
  policy.retryable = [](const Error& error) { return is_retryable(error) || error.code() == Code::kDeadlineExceeded; };
  User user = co_await retry(policy, [&] { return users->GetUser(request); });
}

Task<int> retry_after_sample() { co_return retry_after(2s, Error::resource_exhausted("the queue is full")); }

void supervised_sample(const std::shared_ptr<Cache>& cache) {
  go(supervised({.max_restarts = 5}, refresh_cache), cache);
}

}  // namespace skerry::samples
