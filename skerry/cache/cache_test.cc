// SPDX-License-Identifier: Apache-2.0
//
// The cache in memory, in simulated time. tests/conformance/redis has the tests on Redis.
#include "skerry/cache/cache.h"

#include <gtest/gtest.h>

#include "skerry/async/recover.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/sim/simulation.h"
#include "skerry/telemetry/ambient.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::cache {
namespace {

using namespace std::chrono_literals;

class MemoryCache : public ::testing::Test {
 protected:
  void run(Options options, std::function<Task<>()> body) {
    options.name = "numbers";
    cache = Cache<int>::make(std::move(options)).value();
    const Result<> ran = sim::Simulation().run([&]() -> Task<> {
      const telemetry::AttachTelemetry attached(observed);
      co_await body();
    });
    EXPECT_TRUE(ran) << ran.error().to_string();
  }

  // A load reads `source` at once and returns after 10 ms.
  Task<int> get(Key key = "key") {
    return cache->get(std::move(key), [this]() -> Task<int> {
      ++loads;
      const Result<int> value = source;
      co_await sleep(10ms);
      co_return co_await value;
    });
  }

  static Task<std::string> text_of(Task<int> task) {
    const Result<int> value = co_await task.result();
    co_return value ? std::to_string(*value) : std::string(code_name(value.error().code()));
  }

  // A cache may be destroyed after its telemetry.
  std::optional<Cache<int>> cache;
  telemetry::Telemetry observed;
  Result<int> source = 1;
  int loads = 0;
};

TEST_F(MemoryCache, loads_once_for_concurrent_and_later_calls_and_counts_them) {
  run({}, [&]() -> Task<> {
    EXPECT_EQ(co_await all(get(), get(), get(), get()), std::tuple(1, 1, 1, 1));
    source = 2;
    EXPECT_EQ(co_await all(get(), get()), std::tuple(1, 1));
  });
  EXPECT_EQ(loads, 1);
  for (const char* series : {"\"miss\"} 1\n", "\"memory_hit\"} 2\n", "\"coalesced\"} 3\n"}) {
    EXPECT_TRUE(
        observed.metrics().text().contains(std::string("cache_requests_total{cache=\"numbers\",result=") + series));
  }
}

TEST_F(MemoryCache, evicts_the_least_recently_used_to_stay_within_its_bytes) {
  const Options options{.name = "texts", .max_memory_bytes = 35'000};
  EXPECT_FALSE((Cache<int, void>::make(options)));
  const auto texts = Cache<std::string>::make(options).value();
  // Gets each letter, and returns those that were loaded.
  const std::function<Task<std::string>(std::string)> misses([&](std::string keys) -> Task<std::string> {
    std::string loaded;
    for (const char key : keys) {
      co_await texts.get(key, [&]() -> Task<std::string> {
        loaded += key;
        co_return std::string(key == 'X' ? 40'000 : key == 'L' ? 20'000 : 10'000, key);
      });
    }
    co_return loaded;
  });
  run({}, [&]() -> Task<> {
    EXPECT_EQ(co_await misses("abcXXcba"), "abcXX");
    EXPECT_EQ(co_await misses("LaL"), "L");
    EXPECT_TRUE(observed.metrics().text().contains("cache_evictions_total{cache=\"texts\"} 4\n"));
    co_await texts.invalidate('L');
    EXPECT_EQ(co_await misses("bcabc"), "bc");
    co_await texts.clear();
    EXPECT_EQ(co_await misses("abcabc"), "abc");
  });
}

TEST_F(MemoryCache, reports_one_hit_ratio_for_the_caches_of_a_name) {
  for (int i = 0; i < 2; ++i) {
    run({}, [&]() -> Task<> {
      co_await all(get(), get());
      co_await all(get(), get());
    });
  }
  const std::string text = observed.metrics().text();
  EXPECT_TRUE(text.contains("cache_hit_ratio{cache=\"numbers\"} 0.75\n")) << text;
  EXPECT_EQ(text.find("cache_hit_ratio{"), text.rfind("cache_hit_ratio{"));
}

TEST_F(MemoryCache, spreads_expiry_over_the_last_tenth_of_the_ttl) {
  run({.ttl = 10h}, [&]() -> Task<> {
    std::vector<int> loaded;
    for (const auto pause : {0min, 539min, 31min, 31min}) {
      co_await sleep(pause);
      for (int key = 0; key < 100; ++key) co_await get(key);
      loaded.push_back(std::exchange(loads, 0));
    }
    EXPECT_EQ(loaded[1], 0);
    EXPECT_NEAR(loaded[2], 50, 20);
    EXPECT_EQ(loaded[2] + loaded[3], 100);
  });
}

TEST_F(MemoryCache, keeps_not_found_briefly_and_other_errors_not_at_all) {
  run({}, [&]() -> Task<> {
    source = fail(Error::unavailable("down"));
    EXPECT_EQ(co_await all(text_of(get()), text_of(get())), std::tuple("UNAVAILABLE", "UNAVAILABLE"));
    EXPECT_EQ(loads, 1);
    source = fail(Error::not_found("missing"));
    EXPECT_EQ(co_await text_of(get()), "NOT_FOUND");
    source = 1;
    EXPECT_EQ(co_await text_of(get()), "NOT_FOUND");
    co_await sleep(5s);
    EXPECT_EQ(co_await get(), 1);
  });
}

Task<std::optional<int>> load_optional(std::optional<int> value) { co_return value; }

TEST_F(MemoryCache, treats_an_empty_optional_as_a_negative_entry) {
  run({}, []() -> Task<> {
    const auto optionals = co_await Cache<std::optional<int>>::make({.name = "optionals"});
    const auto found = [] { return load_optional(1); };
    co_await optionals.get(0, [] { return load_optional(std::nullopt); });
    EXPECT_EQ(co_await optionals.get(0, found), std::nullopt);
    co_await sleep(5s);
    EXPECT_EQ(co_await optionals.get(0, found), 1);
  });
}

TEST_F(MemoryCache, serves_stale_values_only_during_an_outage_and_for_a_limited_time) {
  run({.ttl = 1s, .stale_if_error = 10s}, [&]() -> Task<> {
    co_await all(get(), get("refused"), get("invalidated"));
    co_await cache->invalidate("invalidated");
    co_await sleep(2s);
    source = fail(Error::permission_denied("refused"));
    EXPECT_EQ(co_await text_of(get("refused")), "PERMISSION_DENIED");
    source = fail(Error::unavailable("down"));
    EXPECT_EQ(co_await text_of(get("invalidated")), "UNAVAILABLE");
    for (const char* expected : {"1", "1", "UNAVAILABLE"}) {
      EXPECT_EQ(co_await text_of(get()), expected);
      co_await sleep(5s);
    }
  });
}

TEST_F(MemoryCache, lets_another_caller_load_when_the_first_is_cancelled) {
  run({}, [&]() -> Task<> {
    const auto outcomes = co_await all(text_of(with_timeout(1ms, get())), get(), get());
    EXPECT_EQ(outcomes, std::tuple("DEADLINE_EXCEEDED", 1, 1));
    EXPECT_LE(loads, 2);
  });
}

TEST_F(MemoryCache, recovers_from_a_load_that_panics) {
  run({}, [&]() -> Task<> {
    const auto outcome = co_await recovered(cache->get("key", []() -> Task<int> { throw std::logic_error("bug"); }));
    EXPECT_FALSE(outcome.has_value());
    EXPECT_EQ(co_await get(), 1);
  });
}

TEST_F(MemoryCache, evicts_the_least_recently_used_entry_and_skips_long_keys) {
  run({.max_entries = 2}, [&]() -> Task<> {
    const std::string long_key(kMaxKeyBytes + 1, 'k');
    for (const char* key : {"a", "b", "a", "c", long_key.c_str()}) co_await get(key);
    source = 2;
    EXPECT_EQ(co_await all(get("a"), get("b"), get("c"), get(long_key)), std::tuple(1, 2, 1, 2));
    source = 3;
    co_await cache->clear();
    EXPECT_EQ(co_await get("b"), 3);
  });
}

TEST(CacheOptions, rejects_invalid_values) {
  for (const Options& options : std::vector<Options>{{.name = ""},
                                                     {.name = "a*"},
                                                     {.name = "a", .ttl = -1s},
                                                     {.name = "a", .jitter = 2},
                                                     {.name = "a", .redis = {.url = "http://127.0.0.1"}}}) {
    EXPECT_FALSE(Cache<int>::make(options).has_value());
  }
  using WithoutCodec = Cache<std::shared_ptr<int>, void>;
  EXPECT_TRUE(WithoutCodec::make({.name = "a"}).has_value());
  EXPECT_FALSE(WithoutCodec::make({.name = "a", .redis = {.url = "redis://127.0.0.1"}}).has_value());
}

}  // namespace
}  // namespace skerry::cache
