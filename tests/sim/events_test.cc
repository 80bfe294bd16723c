// SPDX-License-Identifier: Apache-2.0
//
// The event SDK's state machines under crashes, rebalances, lost commits and failing handlers. Kafka is simulated. The
// database is a real SQLite file, whose blocking calls the simulation schedules; a crash cancels a member's tasks.
#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <map>
#include <set>

#include "tests/support/long_form.h"

#include "skerry/base/ids.h"
#include "skerry/events/outbox.h"
#include "skerry/events/testing/bench.h"
#include "skerry/sim/seeds.h"
#include "skerry/sim/simulation.h"

namespace skerry::events {
namespace {

using namespace std::chrono_literals;
using skerry::testing::eventually;
using testing::Bench;
using testing::Int64Value;

// Twenty times as many under `./dev sim`.
constexpr std::uint64_t kSeeds = 50;
constexpr int kKeys = 3;
constexpr int kVersions = 5;

bool chance(std::uint64_t one_in) { return random_below(one_in) == 0; }
std::chrono::milliseconds up_to(std::uint64_t ms) { return std::chrono::milliseconds(random_below(ms + 1)); }

template <class Body>
void simulate(Body body) {
  // The database syncs every commit, which only takes time here.
  if (::access("/dev/shm", W_OK) == 0) ::setenv("TMPDIR", "/dev/shm", 0);  // NOLINT(concurrency-mt-unsafe)
  sim::for_each_seed(skerry::testing::seeds_out_of(kSeeds), [&body](std::uint64_t seed) {
    const disk::TemporaryDirectory folder;
    telemetry::Telemetry telemetry({.log = {.target = telemetry::LogTarget::kNone}});
    sim::Simulation simulation({.seed = seed});
    simulation.test_host().set_blocking_delay(up_to(3));
    const Result<> ended = simulation.run([&]() -> Task<> {
      const telemetry::AttachTelemetry attached(telemetry);
      const auto database = co_await sql::Database::open({.path = folder.path("events.db")});
      Bench bench(*database, telemetry);
      co_await bench.store.create_tables();
      co_await sql::create_test_tables(*database,
                                       "create table effects (n {serial}, key text, version int, again int)");
      bench.options.retry = {.max_attempts = 1'000, .first = 10ms, .max = 80ms};
      bench.options.retry_queue = chance(2);
      bench.options.park_limit = 1h;
      bench.subscriber_options = {.limits = {.max_parallel = 1 + random_below(4), .max_queued = 1 + random_below(10)},
                                  .commit_interval = up_to(30),
                                  .tick = 50ms,
                                  .max_in_place_delay = up_to(20)};
      co_await body(bench);
    });
    EXPECT_TRUE(ended) << ended.error().to_string();
  });
}

struct Effect {
  std::string key;
  std::int64_t version = 0;
};
BOOST_DESCRIBE_STRUCT(Effect, (), (key, version))

/// The versions that have taken effect for each key, in order.
using Versions = std::map<std::string, std::vector<std::int64_t>>;

Task<Versions> effects(Bench& bench, bool again) {
  Versions versions;
  const auto rows = co_await bench.database.query<Effect>("select key, version from effects where again = ? order by n",
                                                          again ? 1 : 0);
  for (const Effect& row : rows) versions[row.key].push_back(row.version);
  co_return versions;
}

std::vector<Effect> events_in_order() {
  std::vector<Effect> events;
  for (int version = 1; version <= kVersions; ++version) {
    for (int key = 0; key < kKeys; ++key) events.push_back({"k" + std::to_string(key), version});
  }
  return events;
}

Versions all_versions() {
  Versions versions;
  for (const Effect& event : events_in_order()) versions[event.key].push_back(event.version);
  return versions;
}

void publish(Bench& bench, const Effect& event) {
  Int64Value message;
  message.set_value(event.version);
  const std::string id = fmt::format("{}/{}", event.key, event.version);
  bench.kafka.append(bench.record(message, event.key, {.id = id, .sequence = event.version}));
}

using Extra = std::function<Task<>(EventContext, sql::Transaction&)>;

Task<> take_effect(std::int64_t version, EventContext context, sql::Transaction& tx, Extra extra) {
  co_await tx.execute("insert into effects (key, version, again) values (?, ?, ?)", context.key(), version,
                      context.is_replay() ? 1 : 0);
  if (extra) co_await extra(context, tx);
  if (chance(4)) co_await Error::make(chance(2) ? Code::kUnavailable : Code::kInternal, "after the effect");
}

/// The seed decides whether the handler is transactional.
void subscribe(Bench& bench, const Extra& extra = {}) {
  if (chance(2)) {
    bench.on<Int64Value>([extra](const Int64Value& message, EventContext context, sql::Transaction& tx) {
      return take_effect(message.value(), context, tx, extra);
    });
    return;
  }
  bench.on<Int64Value>([&bench, extra](Int64Value message, EventContext context) -> Task<> {
    co_await sleep(up_to(10));
    co_await bench.database.transaction([&](sql::Transaction& tx) -> Task<> {
      const bool first = co_await context.claim(tx);
      if (first) co_await take_effect(message.value(), context, tx, extra);
    });
    if (chance(8)) co_await Error::unavailable("after the commit");
  });
}

Task<> with_some_member(Bench& bench, std::function<Task<>()> body) {
  return chance(3) ? bench.with_member(std::move(body)) : bench.with_dying_member(std::move(body));
}

/// Calls step(0), step(1) ... while one or two members at a time come, stop and crash.
Task<> with_faults(Bench& bench, std::size_t steps, std::function<void(std::size_t)> step) {
  std::size_t next = 0;
  const auto some_steps = [&]() -> Task<> {  // tidy: allow(capture) outlives its calls
    for (std::uint64_t left = random_below(6); left > 0 && next < steps; --left) {
      step(next++);
      co_await sleep(up_to(30));
    }
    co_await sleep(up_to(60));
  };
  while (next < steps) {
    bench.kafka.fail_commits(static_cast<int>(random_below(3)), Code::kUnavailable, chance(2));
    co_await with_some_member(bench, [&]() -> Task<> {
      if (chance(2)) co_await with_some_member(bench, std::ref(some_steps));
      co_await some_steps();
    });
  }
  bench.kafka.fail_commits(0, Code::kUnavailable, false);
}

Task<bool> is_settled(Bench& bench) {
  if (!bench.kafka.all_committed()) co_return false;
  const auto waiting = co_await bench.database.one<int>(
      "select (select count(*) from skerry_parked) + (select count(*) from skerry_retries)");
  co_return waiting == 0 && bench.kafka.all_committed();
}

Task<> until_settled(Bench& bench) {
  return eventually([&bench] { return is_settled(bench); }, {.poll_interval = 50ms});
}

TEST(EventsSimulation, reordered_and_duplicated_versions_take_effect_once_and_in_order) {
  simulate([](Bench& bench) -> Task<> {
    bench.options.ordering = Ordering::kBySequence;
    subscribe(bench);
    std::vector<Effect> events = events_in_order();
    for (std::size_t i = 0; i + 1 < events.size(); ++i) {
      if (chance(6)) events.push_back(events[i]);
      std::swap(events[i], events[std::min<std::size_t>(events.size() - 1, i + random_below(kKeys * 3))]);
    }
    co_await with_faults(bench, events.size(), [&](std::size_t i) { publish(bench, events[i]); });
    co_await bench.with_member([&] { return until_settled(bench); });
    const Versions handled = co_await effects(bench, false);
    EXPECT_EQ(handled, all_versions());
    EXPECT_TRUE(bench.buried.empty());
  });
}

TEST(EventsSimulation, retries_held_keys_and_redrives_keep_the_order_of_a_key) {
  simulate([](Bench& bench) -> Task<> {
    bench.options.after_dead_letter = AfterDeadLetter::kHoldKey;
    std::set<std::string> poisoned;
    subscribe(bench, [&poisoned](EventContext context, sql::Transaction&) -> Task<> {
      if (poisoned.contains(context.key())) co_await Error::invalid_argument("poisoned");
    });
    if (!chance(4)) poisoned = {"k0", "k1"};
    std::size_t redriven_letters = 0;
    const auto redrive = [&] {
      poisoned.clear();
      while (redriven_letters < bench.buried.size())
        bench.instruct(redriven(*exhume(bench.buried[redriven_letters++])));
    };
    const std::vector<Effect> events = events_in_order();
    co_await with_faults(bench, events.size(), [&](std::size_t i) {
      publish(bench, events[i]);
      if (chance(6)) redrive();
    });
    co_await bench.with_member([&]() -> Task<> {
      do {
        redrive();
        co_await until_settled(bench);
      } while (redriven_letters < bench.buried.size());
    });
    const Versions handled = co_await effects(bench, false);
    EXPECT_EQ(handled, all_versions());
    const auto held = co_await bench.database.one<int>("select count(*) from skerry_held_keys");
    EXPECT_EQ(held, 0);
  });
}

// A key's repeats ascend. A complete replay repeats all that had taken effect before its request, and leaves the key at
// its latest version.
Task<> check_repeats(Bench& bench, Versions repeats, Versions before, bool complete) {
  for (const auto& [key, versions] : all_versions()) {
    EXPECT_EQ(std::ranges::adjacent_find(repeats[key], std::greater_equal()), repeats[key].end()) << key;
    if (!complete) continue;
    EXPECT_TRUE(std::ranges::includes(repeats[key], before[key])) << key;
    const auto last =
        co_await bench.database.one<int>("select version from effects where key = ? order by n desc limit 1", key);
    EXPECT_EQ(last, kVersions) << key;
  }
}

TEST(EventsSimulation, a_replay_repeats_events_once_and_neither_loses_nor_repeats_what_is_published) {
  simulate([](Bench& bench) -> Task<> {
    const auto outbox = co_await Outbox::create(bench.database, {.source = "payment"});
    const bool again = !chance(4);
    const bool cancelled = chance(4);
    if (again) bench.options.on_replay = OnReplay::kHandleAgain;
    subscribe(bench, [&outbox](EventContext context, sql::Transaction& tx) {
      return outbox->publish(tx, Int64Value(), context.key());
    });
    const std::vector<Effect> events = events_in_order();
    const std::size_t early = 3 + random_below(events.size() - 4);
    co_await with_faults(bench, early, [&](std::size_t i) { publish(bench, events[i]); });
    const Versions before = co_await effects(bench, false);
    co_await with_faults(bench, events.size() - early, [&](std::size_t i) {
      if (i == 0 || (i == 1 && cancelled)) bench.replay("0a", 0, i == 1);
      publish(bench, events[early + i]);
      if (chance(6)) publish(bench, events[early + i]);
    });
    co_await bench.with_member([&] { return until_settled(bench); });
    const Versions handled = co_await effects(bench, false);
    EXPECT_EQ(handled, all_versions());
    const Versions repeats = co_await effects(bench, true);
    co_await check_repeats(bench, repeats, before, again && !cancelled);
    EXPECT_TRUE(again || repeats.empty());
    const OutboxBacklog published = co_await outbox->backlog();
    EXPECT_EQ(published.events, kKeys * kVersions);
  });
}

/// Schedules, moves and cancels events, and knows which of them must arrive.
struct Scheduler {
  Task<> change(Outbox& outbox) {
    const std::string name = "timer" + std::to_string(random_below(5));
    const std::string id = std::to_string(changes++);
    const Time due = system_now() + up_to(400);
    const bool cancel = chance(3);
    const bool was_waiting = co_await database.transaction([&](sql::Transaction& tx) -> Task<bool> {
      const bool found = co_await outbox.cancel(tx, name);
      const PublishOptions options{.id = id, .deliver_at = due, .schedule_name = name};
      if (!cancel) co_await outbox.publish(tx, Int64Value(), name, options);
      co_return found;
    });
    if (was_waiting) expected.erase(latest.at(name));
    if (cancel) co_return;
    latest[name] = id;
    expected.insert(id);
  }

  Task<> send(kafka::Record record) {
    co_await sleep(up_to(20));
    const CloudEvent event = co_await decode_event(record.headers, "");
    EXPECT_GE(system_now(), event.time);
    sent.insert(event.id);
    if (chance(5)) co_await Error::unavailable("the acknowledgement was lost");
  }

  /// Runs the body beside a process that then crashes.
  Task<> with_process(std::function<Task<>(Outbox&)> body) {
    const auto outbox = co_await Outbox::create(database, {.source = "order", .lease = 500ms, .first_retry = 10ms});
    Result<> ended;
    (void)co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&] { return outbox->relay([this](kafka::Record record) { return send(std::move(record)); }); });
      ended = co_await body(*outbox).result();
      scope.cancel();
    }).result();
    co_await std::move(ended);
  }

  Task<> work(Outbox& outbox) {
    for (std::uint64_t left = random_below(5); left > 0; --left) {
      co_await change(outbox);
      co_await sleep(up_to(100));
    }
  }

  sql::Database& database;
  int changes = 0;
  std::map<std::string, std::string> latest = {};
  std::set<std::string> expected = {};
  std::set<std::string> sent = {};
};

TEST(EventsSimulation, a_scheduled_event_arrives_on_time_unless_its_cancellation_succeeded) {
  simulate([](Bench& bench) -> Task<> {
    Scheduler scheduler{bench.database};
    while (scheduler.changes < 15) {
      co_await scheduler.with_process([&](Outbox& outbox) -> Task<> {
        if (chance(2)) co_await scheduler.with_process([&](Outbox& other) { return scheduler.work(other); });
        co_await scheduler.work(outbox);
      });
      co_await sleep(up_to(100));
    }
    co_await scheduler.with_process([](Outbox&) -> Task<> { co_await sleep(20s); });
    EXPECT_EQ(scheduler.sent, scheduler.expected);
  });
}

}  // namespace
}  // namespace skerry::events
