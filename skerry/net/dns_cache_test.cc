// SPDX-License-Identifier: Apache-2.0
#include "skerry/net/dns_cache.h"

#include <gtest/gtest.h>

#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/sim/simulation.h"

namespace skerry::net {
namespace {

using namespace std::chrono_literals;

/// A fake resolver that counts lookups: the Nth returns 10.0.0.N for any name.
struct NameService {
  int look_ups = 0;
  bool down = false;

  DnsCacheOptions options() {
    return {.max_names = 3, .look_up = [this](HostPort target) { return answer(std::move(target)); }};
  }
  Task<std::vector<Address>> answer(HostPort target) {
    const int number = ++look_ups;
    co_await sleep(10ms);
    if (down) co_return Error::unavailable("no name service");
    co_return std::vector<Address>{*Address::from_ip(fmt::format("10.0.0.{}", number), target.port)};
  }
};

template <class F>
void run_simulated(F test) {
  sim::Simulation simulation({.seed = 1});
  const Result<> outcome = simulation.run(std::move(test));
  EXPECT_TRUE(outcome) << outcome.error().to_string();
}

Task<std::string> first_of(DnsCache& cache, std::string host) {
  const std::vector<Address> found = co_await cache.resolve({std::move(host), 80});
  co_return found.front().to_string();
}

TEST(DnsCache, resolves_again_after_expiry_or_invalidation) {
  run_simulated([]() -> Task<> {
    NameService names;
    DnsCache cache(names.options());
    EXPECT_EQ(co_await first_of(cache, "shop"), "10.0.0.1:80");
    co_await sleep(29s);
    EXPECT_EQ(co_await first_of(cache, "shop"), "10.0.0.1:80");
    co_await sleep(2s);
    EXPECT_EQ(co_await first_of(cache, "shop"), "10.0.0.2:80");
    cache.forget({"shop", 80});
    EXPECT_EQ(co_await first_of(cache, "shop"), "10.0.0.3:80");
    EXPECT_EQ(co_await first_of(cache, "127.0.0.1"), "127.0.0.1:80");
    EXPECT_EQ(names.look_ups, 3);
  });
}

TEST(DnsCache, concurrent_callers_share_one_lookup) {
  run_simulated([]() -> Task<> {
    NameService names;
    DnsCache cache(names.options());
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < 10; ++i) {
        scope.go([&]() -> Task<> { EXPECT_EQ(co_await first_of(cache, "shop"), "10.0.0.1:80"); });
      }
      co_return;
    });
    EXPECT_EQ(names.look_ups, 1);
  });
}

TEST(DnsCache, caches_failures_briefly) {
  run_simulated([]() -> Task<> {
    NameService names;
    names.down = true;
    DnsCache cache(names.options());
    for (int i = 0; i < 3; ++i) {
      const Result<std::string> failed = co_await first_of(cache, "shop").result();
      EXPECT_FALSE(failed);
    }
    EXPECT_EQ(names.look_ups, 1);
    names.down = false;
    co_await sleep(1s);
    EXPECT_EQ(co_await first_of(cache, "shop"), "10.0.0.2:80");
  });
}

TEST(DnsCache, enforces_entry_limit) {
  run_simulated([]() -> Task<> {
    NameService names;
    DnsCache cache(names.options());
    for (const std::string name : {"a", "b", "c", "d"}) (void)co_await first_of(cache, name);
    EXPECT_EQ(co_await first_of(cache, "d"), "10.0.0.4:80");
    EXPECT_EQ(co_await first_of(cache, "a"), "10.0.0.5:80") << "it was the oldest";
  });
}

}  // namespace
}  // namespace skerry::net
