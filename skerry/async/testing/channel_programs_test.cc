// SPDX-License-Identifier: Apache-2.0
//
// Complete programs whose tasks communicate only through channels, as in Go's tests: a chain, two sieves, and
// arithmetic on infinite series.
#include <gtest/gtest.h>

#include <array>
#include <deque>
#include <functional>
#include <memory>
#include <numeric>
#include <queue>
#include <vector>

#include "skerry/async/channel_ends.h"
#include "skerry/async/go.h"
#include "skerry/async/testing/helpers.h"

namespace skerry {
namespace {

using async_test::run_on;

TEST(ChannelPrograms, a_chain_of_a_thousand_tasks_passes_a_value_through) {
  auto link = [](Channel<int> in, Channel<int> out) -> Task<> {
    std::optional<int> value = co_await in.receive();
    co_await out.send(*value + 1);
  };
  Result<int> got = run_on(2, [&]() -> Task<int> {
    Channel<int> first(0);
    Channel<int> last = first;
    for (std::size_t i = 0; i < 1000; ++i) {
      Channel<int> next(0);
      go_on(Runtime::current().worker(i % 2), "link", link, last, next);
      last = next;
    }
    co_await first.send(0);
    std::optional<int> value = co_await last.receive();
    co_return *value;
  });
  EXPECT_EQ(*got, 1000);
}

// The sieve of concurrent filters from the Go tests: every prime is a task.
TEST(ChannelPrograms, a_pipeline_of_filters_finds_the_primes) {
  auto generate = [](Channel<int> out) -> Task<> {
    for (int i = 2;; ++i) co_await out.send(i);
  };
  auto filter = [](Channel<int> in, Channel<int> out, int prime) -> Task<> {
    for (;;) {
      std::optional<int> value = co_await in.receive();
      if (*value % prime != 0) co_await out.send(*value);
    }
  };
  Result<std::vector<int>> primes = run_on(2, [&]() -> Task<std::vector<int>> {
    std::vector<int> found;
    Channel<int> numbers(0);
    go(generate, numbers);
    for (std::size_t i = 0; i < 10; ++i) {
      std::optional<int> prime = co_await numbers.receive();
      found.push_back(*prime);
      Channel<int> rest(0);
      go_on(Runtime::current().worker(i % 2), "filter", filter, numbers, rest, *prime);
      numbers = rest;
    }
    co_return found;
  });
  EXPECT_EQ(*primes, (std::vector<int>{2, 3, 5, 7, 11, 13, 17, 19, 23, 29}));
}

/// The multiples of a prime, starting at its square.
Task<> multiples(SendChannel<int> out, int prime) {
  for (int i = prime * prime;; i += prime) co_await out.send(i);
}

// Another sieve: the streams of multiples are merged in order, and the gaps are the primes.
TEST(ChannelPrograms, merged_streams_of_multiples_leave_out_the_primes) {
  struct Stream {
    int head;
    ReceiveChannel<int> rest;
    bool operator>(const Stream& other) const { return head > other.head; }
  };
  Result<std::vector<int>> primes = run_on(2, []() -> Task<std::vector<int>> {
    std::vector<int> found;
    std::priority_queue<Stream, std::vector<Stream>, std::greater<>> streams;
    for (int candidate = 2; found.size() < 50; ++candidate) {
      bool composite = false;
      while (!streams.empty() && streams.top().head == candidate) {
        composite = true;
        Stream stream = streams.top();
        streams.pop();
        std::optional<int> next = co_await stream.rest.receive();
        streams.push({*next, stream.rest});
      }
      if (composite) continue;
      found.push_back(candidate);
      Channel<int> stream(found.size() % 3);
      go_on(Runtime::current().worker(found.size() % 2), "multiples", multiples, stream, candidate);
      streams.push({candidate * candidate, stream});
      (void)co_await stream.receive();
    }
    co_return found;
  });
  EXPECT_EQ(primes->back(), 229);
  EXPECT_EQ(std::accumulate(primes->begin(), primes->end(), 0), 5117);
}

/// The coefficients of a power series, one per request. Each series is a task that runs on demand.
struct Series {
  Channel<bool> requests{0};
  Channel<double> terms{0};
  Task<double> next() const {
    co_await requests.send(true);
    std::optional<double> term = co_await terms.receive();
    co_return *term;
  }
};

template <class F>
Series make_series(F next_term) {
  Series series;
  go(
      [](Series out, F next) -> Task<> {
        for (;;) {
          (void)co_await out.requests.receive();
          const double term = co_await next();
          co_await out.terms.send(term);
        }
      },
      series, std::move(next_term));
  return series;
}

/// The series whose derivative is the given one, beginning with `constant`.
Series integral(const Series& of, double constant) {
  return make_series([of, constant, degree = 0]() mutable -> Task<double> {
    const int now = degree++;
    if (now == 0) co_return constant;
    const double term = co_await of.next();
    co_return term / now;
  });
}

/// Two series with the same terms; each may be ahead of the other.
std::pair<Series, Series> split(Series of) {
  struct Shared {
    Series source;
    std::array<std::deque<double>, 2> ahead;
  };
  auto shared = std::make_shared<Shared>(Shared{std::move(of), {}});
  const auto side = [&](std::size_t mine) {
    return make_series([shared, mine]() -> Task<double> {
      std::deque<double>& waiting = shared->ahead[mine];
      if (waiting.empty()) {
        const double term = co_await shared->source.next();
        shared->ahead[1 - mine].push_back(term);
        co_return term;
      }
      const double term = waiting.front();
      waiting.pop_front();
      co_return term;
    });
  };
  return {side(0), side(1)};
}

Series product(const Series& a, const Series& b) {
  return make_series([a, b, left = std::vector<double>(), right = std::vector<double>()]() mutable -> Task<double> {
    const double from_a = co_await a.next();
    const double from_b = co_await b.next();
    left.push_back(from_a);
    right.push_back(from_b);
    co_return std::inner_product(left.begin(), left.end(), right.rbegin(), 0.0);
  });
}

TEST(ChannelPrograms, infinite_series_are_computed_term_by_term) {
  Result<std::vector<double>> terms = run_on(1, []() -> Task<std::vector<double>> {
    // The exponential function is its own integral: its tasks wait for each other in a ring.
    Series exponential;
    const auto [inner, outer] = split(exponential);
    const Series ring = integral(inner, 1);
    go(
        [](Series out, Series from) -> Task<> {
          for (;;) {
            (void)co_await out.requests.receive();
            const double term = co_await from.next();
            co_await out.terms.send(term);
          }
        },
        exponential, ring);
    const auto [left, right] = split(outer);
    const Series squared = product(left, right);
    std::vector<double> first;
    for (int i = 0; i < 8; ++i) {
      const double term = co_await squared.next();
      first.push_back(term);
    }
    co_return first;
  });
  // exp(x) * exp(x) = exp(2x), whose terms are 2^n / n!.
  double expected = 1;
  for (std::size_t n = 0; n < terms->size(); ++n) {
    EXPECT_NEAR((*terms)[n], expected, 1e-12) << n;
    expected *= 2.0 / static_cast<double>(n + 1);
  }
}

}  // namespace
}  // namespace skerry
