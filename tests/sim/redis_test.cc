// SPDX-License-Identifier: Apache-2.0
//
// What docs/build/cache.md promises about resharding, failover and retries, with the real client on two workers.
#include <gtest/gtest.h>

#include <deque>
#include <functional>

#include "tests/sim/redis_model.h"
#include "tests/support/long_form.h"

#include "skerry/async/race.h"
#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/ids.h"
#include "skerry/redis/client.h"
#include "skerry/sim/seeds.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::redis {
namespace {

using namespace std::chrono_literals;
using std::chrono::milliseconds;

constexpr std::uint64_t kSeeds = 25;
constexpr milliseconds kTimeout = 1s;
// Enough to give up on a silent server as a primary, and again as the source of the topology.
constexpr milliseconds kRecovery = 3 * kTimeout;
// The age of a view at which a call waits for the sentinels, and one round of questions.
constexpr milliseconds kSentinelLag = 600ms;
constexpr std::uint64_t kKeys = 8;

enum class Servers : std::uint8_t { kCluster, kSentinels };

milliseconds up_to(milliseconds most) {
  return milliseconds(random_below(static_cast<std::uint64_t>(most.count()) + 1));
}
std::string any_key() { return std::to_string(random_below(kKeys)); }

/// The servers, a client, and the history of its calls.
class World {
 public:
  World(sim::Simulation& simulation, Servers servers)
      : model(simulation, servers == Servers::kCluster),
        network(simulation.network()),
        client(Client::make({.url = model.url(), .timeout = kTimeout}).value()),
        client_host_(simulation.test_host()) {}

  /// Keeps calling on both workers while `events` runs, and then waits for the last calls.
  Task<> under_load(Task<> events) {
    bool is_over = false;
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (std::size_t i = 0; i < 4; ++i) {
        scope.go_on(Runtime::current().worker(i % 2), [&]() -> Task<> {
          while (!is_over) co_await call_and_pause();
        });
      }
      co_await std::move(events);
      is_over = true;
    });
  }
  Task<> load_for(milliseconds time) { return under_load(pass(time)); }

  /// Expects that all calls succeed for a while, and that each write reaches the current primary of its key.
  Task<> expect_service() {
    const std::size_t first = writes_.size();
    errors.clear();
    co_await load_for(1s);
    EXPECT_EQ(errors, "");
    EXPECT_GT(writes_.size(), first);
    for (std::size_t i = first; i < writes_.size() && !::testing::Test::HasFailure(); ++i) {
      EXPECT_EQ(model.writes[writes_[i].value], std::vector{model.primary_of(writes_[i].key)});
    }
  }

  void expect_writes_ran_as_reported() {
    for (const Write& write : writes_) {
      const std::size_t runs = model.writes[write.value].size();
      ASSERT_LE(runs, 1U) << "a write was repeated";
      ASSERT_EQ(runs == 1, write.has_run.value_or(runs == 1)) << "the caller was told the wrong outcome";
    }
  }

  /// Takes a server out of service in one of the ways that look different to a client. One of them is only to separate
  /// it from the other servers.
  void strike(std::size_t server) {
    sim::Host& host = *model.servers.at(server).host;
    model.servers.at(server).is_separated = true;
    const std::uint64_t fault = random_below(6);
    if (fault == 0) model.kill(server);
    if (fault == 1) host.crash();
    if (fault == 2) host.pause();
    if (fault == 3) network.isolate(host);
    if (fault == 4) network.cut(host, client_host_);
  }

  void repair() {
    network.heal();
    for (RedisModel::Server& server : model.servers) {
      server.is_separated = false;
      if (std::exchange(server.is_killed, false)) server.host->kill();
      server.host->resume();
      server.host->start();
    }
    model.gossip();
  }

  RedisModel model;
  sim::Network& network;
  const Client client;
  /// One line for each failed call.
  std::string errors;
  int failed_reads = 0;

 private:
  struct Write {
    std::string key;
    std::string value;
    /// Missing if the client reported an unknown outcome.
    std::optional<bool> has_run = {};
  };

  static Task<> pass(milliseconds time) { co_await sleep(time); }

  Task<> call_and_pause() {
    const std::uint64_t kind = random_below(3);
    if (kind == 0) co_await read();
    if (kind == 1) co_await write();
    if (kind == 2) co_await write_in_pipeline();
    co_await sleep(up_to(150ms));
  }

  Task<> read() {
    const std::string key = any_key();
    const Result<Reply> reply = co_await client.call("GET", key).result();
    if (reply) {
      EXPECT_EQ(reply->text(), key) << "the reply belongs to another call";
    } else {
      ++failed_reads;
      note(reply.error());
    }
  }

  Task<> write() {
    Write& sent = new_write();
    const Result<> set = co_await client.set(sent.key, sent.value).result();
    sent.has_run = set ? true : note(set.error());
  }

  Task<> write_in_pipeline() {
    const std::array parts{&new_write(), &new_write()};
    std::vector<Command> commands;
    commands.reserve(parts.size());
    for (const Write* part : parts) commands.emplace_back("SET", part->key, part->value);
    const Result<std::vector<Reply>> replies = co_await client.pipeline(std::move(commands)).result();
    for (std::size_t i = 0; i < parts.size(); ++i) {
      const bool succeeded = replies && !replies->at(i).is_error();
      parts.at(i)->has_run = succeeded ? true : note(replies ? replies->at(i).error() : replies.error());
    }
  }

  Write& new_write() { return writes_.emplace_back(Write{any_key(), std::to_string(writes_.size())}); }

  /// Records the error, and returns what it says about whether the command has run.
  std::optional<bool> note(const Error& error) {
    EXPECT_EQ(error.code(), Code::kUnavailable) << error.to_string();
    errors += error.to_string() + "\n";
    return error.detail("outcome") == "unknown" ? std::nullopt : std::optional(false);
  }

  const sim::Host& client_host_;
  std::deque<Write> writes_;
};

// Every story starts and ends with healthy servers, and none may repeat a write.
void simulate(Servers servers, const std::function<Task<>(World&)>& story) {
  sim::for_each_seed(skerry::testing::seeds_out_of(kSeeds), [&](std::uint64_t seed) {
    telemetry::Telemetry telemetry({.log = {.target = telemetry::LogTarget::kNone}});
    sim::Simulation simulation({.seed = seed, .workers = 2, .time_limit = 1h});
    World world(simulation, servers);
    const Result<> ran = simulation.run([&]() -> Task<> {
      const telemetry::AttachTelemetry attached(telemetry);
      co_await sleep(1ms);
      co_await world.expect_service();
      co_await story(world);
      world.repair();
      co_await world.load_for(kRecovery);
      co_await world.expect_service();
    });
    EXPECT_TRUE(ran) << ran.error().to_string();
    world.expect_writes_ran_as_reported();
  });
}

// A migration can outlast the client's timeout. The nodes learn of its end one by one, the target first.
Task<> reshard(RedisModel& model) {
  for (int round = 0; round < 3; ++round) {
    const std::size_t range = RedisModel::range_of(any_key());
    const std::size_t target =
        (model.current.primaries.at(range) + 1 + random_below(RedisModel::kServers - 1)) % RedisModel::kServers;
    RedisModel::Migration& migration = model.migration.emplace(RedisModel::Migration{range, target});
    for (std::uint64_t key = 0; key < kKeys; ++key) {
      migration.moved_keys.insert(std::to_string(key));
      co_await sleep(up_to(400ms));
    }
    model.current.primaries.at(range) = target;
    for (std::size_t i = 0; i < RedisModel::kServers; ++i) {
      model.servers.at((target + i) % RedisModel::kServers).known = model.current;
      co_await sleep(up_to(50ms));
    }
    model.migration.reset();
  }
}

Task<> random_faults(World& world) {
  world.network.options().break_chance = 0.01;
  for (int step = 0; step < 20; ++step) {
    const std::uint64_t event = random_below(4);
    if (event == 0) world.repair();
    if (event == 1) world.model.fail_over(world.model.primary_of(any_key()));
    if (event >= 2) world.strike(random_below(RedisModel::kServers));
    co_await sleep(up_to(kTimeout));
  }
  world.network.options().break_chance = 0;
}

Task<> lose_primary(World& world) {
  const std::size_t primary = world.model.primary_of(any_key());
  co_await sleep(up_to(200ms));
  world.strike(primary);
  co_await sleep(up_to(2 * kTimeout));
  world.model.fail_over(primary);
  co_await sleep(kRecovery);
}

Task<> replace_killed_primary_quickly(RedisModel& model) {
  const std::size_t primary = model.primary_of(any_key());
  co_await sleep(up_to(200ms));
  model.kill(primary);
  co_await sleep(up_to(kTimeout / 2));
  model.fail_over(primary);
}

Task<Reply> replace_frozen_primary(RedisModel& model, std::size_t primary) {
  co_await sleep(100ms + up_to(5s));
  model.servers.at(primary).host->pause();
  model.fail_over(primary);
  co_await sleep(2s + kTimeout + 100ms);
  co_return Error::deadline_exceeded("the command still blocks");
}

// Leaves a sentinel and the primary behind, both reachable for the client. Returns that sentinel.
std::size_t split_brain(RedisModel& model) {
  const std::size_t sentinel = random_below(RedisModel::kSentinels);
  const std::size_t primary = model.current.primaries[0];
  model.servers.at(sentinel).is_separated = model.servers.at(primary).is_separated = true;
  model.fail_over(primary);
  return sentinel;
}

void kill_sentinels_except(RedisModel& model, std::size_t survivor) {
  for (std::size_t i = 0; i < RedisModel::kSentinels; ++i) {
    if (i != survivor) model.kill(i);
  }
}

class RedisSimulation : public ::testing::TestWithParam<Servers> {};
INSTANTIATE_TEST_SUITE_P(On, RedisSimulation, ::testing::Values(Servers::kCluster, Servers::kSentinels),
                         [](const auto& test) { return test.param == Servers::kCluster ? "cluster" : "sentinels"; });

TEST_P(RedisSimulation, no_fault_repeats_a_write_or_hides_that_it_ran) {
  simulate(GetParam(), [](World& world) { return world.under_load(random_faults(world)); });
}

TEST_P(RedisSimulation, calls_reach_the_successor_while_a_primary_stays_lost) {
  simulate(GetParam(), [](World& world) -> Task<> {
    co_await world.under_load(lose_primary(world));
    co_await world.expect_service();
  });
}

TEST_P(RedisSimulation, no_read_fails_in_a_failover_within_the_timeout) {
  simulate(GetParam(), [](World& world) -> Task<> {
    co_await world.under_load(replace_killed_primary_quickly(world.model));
    EXPECT_EQ(world.failed_reads, 0) << world.errors;
  });
}

TEST_P(RedisSimulation, a_blocking_command_fails_when_its_frozen_primary_is_replaced) {
  simulate(GetParam(), [](World& world) -> Task<> {
    Task<Reply> failover = replace_frozen_primary(world.model, world.model.primary_of("list"));
    const Result<Reply> popped = co_await race(world.client.call("BLPOP", "list", 0), std::move(failover)).result();
    EXPECT_TRUE(!popped && popped.error().code() == Code::kUnavailable);
    EXPECT_EQ(world.model.current.epoch, 2) << "the command ended before the failover";
  });
}

TEST(RedisClusterSimulation, resharding_fails_no_call_and_the_redirections_end) {
  simulate(Servers::kCluster, [](World& world) -> Task<> {
    co_await world.under_load(reshard(world.model));
    co_await world.load_for(kRecovery);
    EXPECT_EQ(world.errors, "");
    EXPECT_GT(world.model.ask_replies, 0);
    EXPECT_GT(std::exchange(world.model.moved_replies, 0), 0);
    co_await world.expect_service();
    EXPECT_EQ(world.model.moved_replies, 0);
  });
}

TEST(RedisClusterSimulation, a_separated_node_does_not_hide_the_failover_of_another) {
  simulate(Servers::kCluster, [](World& world) -> Task<> {
    // The client has its slot map from node 0. As a replica, it gets no command that it could refuse.
    world.model.fail_over(0);
    co_await world.load_for(kRecovery);
    world.model.servers[0].is_separated = true;
    co_await world.under_load(lose_primary(world));
    // The client picks the node to ask at random.
    co_await world.load_for(3 * kRecovery);
    co_await world.expect_service();
  });
}

TEST(RedisSentinelSimulation, a_quiet_client_sends_no_write_to_a_replaced_primary) {
  simulate(Servers::kSentinels, [](World& world) -> Task<> {
    co_await sleep(kSentinelLag);
    split_brain(world.model);
    co_await world.expect_service();
  });
}

TEST(RedisSentinelSimulation, a_busy_client_leaves_a_replaced_primary_and_does_not_return) {
  simulate(Servers::kSentinels, [](World& world) -> Task<> {
    const std::size_t outdated = split_brain(world.model);
    co_await world.load_for(kSentinelLag);
    co_await world.expect_service();
    kill_sentinels_except(world.model, outdated);
    co_await world.expect_service();
  });
}

TEST(RedisSentinelSimulation, a_sentinel_that_missed_two_failovers_is_ignored) {
  simulate(Servers::kSentinels, [](World& world) -> Task<> {
    const std::size_t outdated = split_brain(world.model);
    co_await world.load_for(kSentinelLag);
    world.model.fail_over(world.model.current.primaries[0]);
    co_await world.load_for(kSentinelLag);
    kill_sentinels_except(world.model, outdated);
    co_await world.expect_service();
  });
}

TEST(RedisSentinelSimulation, the_primary_stays_in_use_without_any_sentinel) {
  simulate(Servers::kSentinels, [](World& world) -> Task<> {
    for (std::size_t i = 0; i < RedisModel::kSentinels; ++i) world.strike(i);
    for (int round = 0; round < 5; ++round) co_await world.expect_service();
  });
}

}  // namespace
}  // namespace skerry::redis
