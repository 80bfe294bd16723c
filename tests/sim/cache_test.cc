// SPDX-License-Identifier: Apache-2.0
//
// Readers and writers race on several instances and workers, with slow and failing loads, impatient callers, evictions
// and lost subscriptions. A read must never return a version older than an invalidation that it could know of.

#include "tests/support/long_form.h"

#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/ids.h"
#include "skerry/cache/internal/untyped_cache.h"
#include "skerry/cache/tiers/memory_tier.h"
#include "skerry/cache/tiers/shared_tier.h"
#include "skerry/sim/seeds.h"
#include "skerry/sim/simulation.h"

namespace skerry::cache::internal {
namespace {

using namespace std::chrono_literals;
using std::chrono::milliseconds;
using TimePoint = std::chrono::steady_clock::time_point;

constexpr milliseconds kMaxDelay = 4ms;
constexpr milliseconds kLeaseTime = 10ms;

milliseconds up_to(milliseconds limit) { return milliseconds(random_below(limit.count() + 1)); }

// What the scripts of RedisTier do, for a single key and behind a slow network.
class ModelTier final : public SharedTier {
 public:
  Task<SharedLookup> look_up(std::string_view) override {
    co_await travel();
    if (random_below(30) == 0) stored_ = {};  // evicted
    SharedLookup lookup{.entry = stored_.entry};
    if (lookup.entry) lookup.entry->fresh_for = std::chrono::ceil<milliseconds>(stored_.fresh_until - steady_now());
    if (steady_now() >= stored_.fresh_until) {
      if (stored_.token.empty()) stored_.token = random_id();
      lookup.token = stored_.token;
      lookup.holds_lease = steady_now() >= stored_.leased_until;
      if (lookup.holds_lease) stored_.leased_until = steady_now() + kLeaseTime;
    }
    co_await travel();
    co_return lookup;
  }

  Task<> fill(std::string_view, std::string token, SharedEntry entry, milliseconds) override {
    co_await travel();
    if (token == stored_.token) stored_ = {.entry = entry, .fresh_until = steady_now() + entry.fresh_for};
    co_await travel();
  }

  Task<> release(std::string_view, std::string token) override {
    co_await travel();
    if (token == stored_.token) stored_.leased_until = {};
  }

  Task<> invalidate(std::string_view) override { return clear(); }

  Task<> clear() override {
    co_await travel();
    stored_ = {};
    ++invalidations_;
    co_await travel();
  }

  Task<> forward_invalidations(MemoryTier& memory) override {
    co_await travel();
    memory.clear(/*coherent=*/true);
    for (int heard = invalidations_; random_below(50) != 0;) {
      if (std::exchange(heard, invalidations_) != invalidations_) memory.invalidate("key");
      co_await sleep(kMaxDelay);
    }
  }

 private:
  struct Stored {
    std::optional<SharedEntry> entry;
    TimePoint fresh_until;
    std::string token;
    TimePoint leased_until;
  };

  static Task<> travel() {
    co_await sleep(up_to(kMaxDelay));
    if (random_below(40) == 0) co_await Error::unavailable("connection lost");
  }

  Stored stored_;
  int invalidations_ = 0;
};

int version_in(const Value& value) { return *static_cast<const int*>(value.get()); }

class Race {
 public:
  /// `lag` is how long an instance may overlook the invalidations of the others.
  Race(int instances, std::size_t max_entries, milliseconds lag) : lag_(lag) {
    const ValueType type{
        .encode = [](const Value& value) { return std::to_string(version_in(value)); },
        .decode = [](const std::string& bytes) -> Value { return std::make_shared<int>(std::stoi(bytes)); }};
    const Options options{
        .name = "race", .ttl = 60ms, .stale_if_error = 1s, .max_entries = max_entries, .lease_time = kLeaseTime};
    const auto shared = instances > 1 ? std::make_shared<ModelTier>() : nullptr;
    while (instances-- > 0) caches_.push_back(std::make_unique<UntypedCache>(options, type, shared));
  }

  Task<> run() {
    co_await with_scope([this](Scope& scope) -> Task<> {
      for (std::size_t i = 0; i < 6; ++i) scope.go_on(Runtime::current().worker(i % 2), [this] { return act(); });
      co_return;
    });
    EXPECT_LT(loads_, answers_) << "the cache saves nothing";
  }

 private:
  struct Invalidation {
    const UntypedCache* by;
    TimePoint completed;
    int version;
  };

  Task<> act() {
    for (int step = 0; step < 30; ++step) {
      co_await sleep(up_to(kMaxDelay));
      UntypedCache& cache = *caches_[random_below(caches_.size())];
      Task<> action = random_below(12) == 0 ? write(cache) : read(cache);
      const auto patience = random_below(10) == 0 ? up_to(10ms) : milliseconds(1h);
      (void)co_await with_timeout(patience, std::move(action)).result();
    }
  }

  Task<> write(UntypedCache& cache) {
    const int version = ++version_;
    co_await cache.invalidate("key");
    invalidations_.push_back({&cache, steady_now(), version});
  }

  Task<> read(UntypedCache& cache) {
    const TimePoint start = steady_now();
    const Defer check_progress([&] { EXPECT_LT(steady_now() - start, 1s); });
    int oldest_allowed = 0;
    for (const Invalidation& done : invalidations_) {
      if (done.by == &cache || done.completed + lag_ <= start) oldest_allowed = std::max(oldest_allowed, done.version);
    }
    const Value value = co_await cache.get("key", [this]() -> Task<Value> {
      ++loads_;
      const int version = version_;
      co_await sleep(up_to(3 * kLeaseTime));
      if (random_below(8) == 0) co_return Error::unavailable("the source is down");
      co_return std::make_shared<int>(version);
    });
    ++answers_;
    EXPECT_GE(version_in(value), oldest_allowed);
  }

  const milliseconds lag_;
  std::vector<std::unique_ptr<UntypedCache>> caches_;
  std::vector<Invalidation> invalidations_;
  int version_ = 0;
  int loads_ = 0;
  int answers_ = 0;
};

void simulate_races(int instances, std::size_t max_entries, milliseconds lag) {
  sim::for_each_seed(skerry::testing::seeds_out_of(100), [&](std::uint64_t seed) {
    sim::Simulation simulation({.seed = seed, .workers = 2});
    Race race(instances, max_entries, lag);
    const Result<> ran = simulation.run([&] { return race.run(); });
    EXPECT_TRUE(ran) << ran.error().to_string();
  });
}

TEST(CacheSimulation, memory_never_returns_an_invalidated_value) { simulate_races(1, 10, 0ms); }

TEST(CacheSimulation, the_shared_tier_never_returns_an_invalidated_value) { simulate_races(2, 0, 0ms); }

TEST(CacheSimulation, both_tiers_lag_by_at_most_one_message) { simulate_races(2, 10, kMaxDelay + 2ms); }

}  // namespace
}  // namespace skerry::cache::internal
