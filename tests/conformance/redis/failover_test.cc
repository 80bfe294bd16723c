// SPDX-License-Identifier: Apache-2.0
//
// A real cluster and real sentinels, whose keys and primaries move while the client works.
#include <algorithm>
#include <deque>

#include "tests/conformance/redis/fixture.h"

#include "skerry/async/blocking.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/cache/cache.h"
#include "skerry/redis/client/topology.h"
#include "skerry/redis/lock.h"
#include "skerry/redis/protocol/command_traits.h"
#include "skerry/redis/stream_group.h"

namespace skerry::redis {
namespace {

// Three primaries, and a replica of the first. The keys "b", "c" and "a" start on the primaries 0, 1 and 2.
class RedisCluster : public RedisFixture {
 protected:
  Task<Client> start() {
    for (int i = 0; i < 4; ++i) {
      const std::string bus_port = std::to_string(conformance::free_port());
      TestServer& node = nodes.emplace_back(fmt::format(
          "cluster-enabled yes\ncluster-replica-validity-factor 0\ncluster-port {}\n{}", bus_port, kCacheUser));
      ids.push_back(node.cli({"CLUSTER", "MYID"}));
      node.cli({"CLUSTER", "SET-CONFIG-EPOCH", std::to_string(i + 1)});
      const std::string last_slot = std::to_string(std::min(i * 5500 + 5499, 16383));
      if (i < 3) node.cli({"CLUSTER", "ADDSLOTSRANGE", std::to_string(i * 5500), last_slot});
      for (int j = 0; j < i; ++j) nodes[j].cli({"CLUSTER", "MEET", "127.0.0.1", std::to_string(node.port()), bus_port});
    }
    co_await until_reported(nodes[3], {"CLUSTER", "REPLICATE", ids[0]}, "OK");
    for (TestServer& node : nodes) {
      co_await until_reported(node, {"CLUSTER", "INFO"}, "cluster_state:ok");
      co_await until_reported(node, {"CLUSTER", "NODES"}, "slave");
    }
    // Nothing listens at the first seed.
    url = fmt::format("redis+cluster://127.0.0.1:{},{}", conformance::free_port(), nodes[0].address());
    co_return client_for(url);
  }

  std::deque<TestServer> nodes;
  std::vector<std::string> ids;
  std::string url;
};

TEST_F(RedisCluster, routes_every_kind_of_call_without_redirections) {
  run([&]() -> Task<> {
    const Client client = co_await start();
    std::vector<Command> commands;
    for (const char* key : {"a", "b", "c", "", "x{a}y", "{}a", "{{a}}", "}{", "{a}{b}", "\xff\x80"}) {
      EXPECT_EQ(std::to_string(internal::slot_of(key)), nodes[0].cli({"CLUSTER", "KEYSLOT", key}));
      commands.emplace_back("INCR", key);
    }
    commands.emplace_back("LLEN", "a");
    EXPECT_EQ((co_await client.pipeline(commands)).back().error_prefix(), "WRONGTYPE");
    EXPECT_EQ(nodes[2].cli({"GET", "a"}), "1");
    const Script read("return redis.call('GET', KEYS[1])");
    EXPECT_EQ((co_await client.eval(read, {"c"})).text(), "1");
    co_await client.transaction({Command("INCR", "a"), Command("RPUSH", "{a}jobs", "job")});
    EXPECT_EQ((co_await client.call("BLPOP", "{a}jobs", 0))[1].text(), "job");
    EXPECT_CONTAINS(co_await outcome_of(client.call("MGET", "a", "b")), "hash tag");
    Subscription news = co_await client.subscribe({.channels = {"a"}});
    nodes[1].cli({"PUBLISH", "a", "hello"});
    EXPECT_EQ((co_await news.next()).payload, "hello");

    const auto values = co_await cache::Cache<std::string>::make({.name = "v", .redis = {.url = url, .user = "cache"}});
    for (int key = 0; key < 10; ++key) co_await values.get(key, []() -> Task<std::string> { co_return "value"; });
    co_await values.invalidate(0);
    co_await values.clear();
    std::int64_t keys = 0;
    for (const Reply& size : co_await client.call_on_primaries(Command("DBSIZE"))) keys += size.integer();
    EXPECT_EQ(keys, 10);

    // A new client has yet to find the node and to connect to it.
    const std::vector<Reply> counts = co_await client_for(url).pipeline(std::vector(10'000, Command("INCR", "a")));
    EXPECT_TRUE(std::ranges::is_sorted(counts, {}, &Reply::integer));
    const Client narrow = co_await Client::make({.url = url, .timeout = kPatience, .max_pending_calls = 8});
    EXPECT_EQ((co_await narrow.pipeline(std::vector(101, Command("INCR", "{a}n")))).back().integer(), 101);

    const std::vector<Command> scattered{Command("INCR", "a"), Command("INCR", "b")};
    EXPECT_CONTAINS(co_await outcome_of(client.transaction(scattered)), "hash tag");
    for (const TestServer& node : nodes) EXPECT_FALSE(node.cli({"INFO", "errorstats"}).contains("MOVED"));
    EXPECT_CONTAINS(co_await outcome_of(client_for(nodes[0].url()).get("a")), "redis+cluster://");
  });
}

TEST_F(RedisCluster, locks_and_stream_groups_need_no_hash_tags) {
  run([&]() -> Task<> {
    const Client client = co_await start();
    co_await with_lock(client, "a",
                       [&](std::int64_t token) -> Task<> { co_await client.call("XADD", "a", "*", "n", token); });
    const StreamGroupOptions options{.stream = "a", .group = "g", .retry_delay = 0ms};
    co_await race(consume_stream(client, options, [](StreamEntry) -> Task<> { co_await Error::unavailable("down"); }),
                  until_reported(nodes[0], {"-c", "XRANGE", "a:g:dead", "-", "+"}, "UNAVAILABLE"));
  });
}

TEST_F(RedisCluster, follows_keys_through_a_migration_and_a_resharding) {
  run([&]() -> Task<> {
    const Client client = co_await start();
    co_await client.call("MSET", "{a}1", 1, "{a}2", 1);
    const std::string slot = std::to_string(internal::slot_of("a"));
    const std::string target = std::to_string(nodes[1].port());
    nodes[1].cli({"CLUSTER", "SETSLOT", slot, "IMPORTING", ids[2]});
    nodes[2].cli({"CLUSTER", "SETSLOT", slot, "MIGRATING", ids[1]});
    nodes[2].cli({"MIGRATE", "127.0.0.1", target, "{a}1", "0", "60000"});
    EXPECT_EQ((co_await client.call("INCR", "{a}1")).integer(), 2);
    EXPECT_EQ((co_await client.transaction({Command("INCR", "{a}1")})).at(0).integer(), 3);
    EXPECT_CONTAINS(nodes[2].cli({"INFO", "errorstats"}), "ASK:count=2");
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> { EXPECT_EQ((co_await client.call("EXISTS", "{a}1", "{a}2")).integer(), 2); });
      co_await until_reported(nodes[2], {"INFO", "errorstats"}, "TRYAGAIN");
      nodes[2].cli({"MIGRATE", "127.0.0.1", target, "{a}2", "0", "60000"});
      for (const int i : {1, 2, 0}) nodes[i].cli({"CLUSTER", "SETSLOT", slot, "NODE", ids[1]});
    });

    co_await until_reported(nodes[0], {"--cluster", "check", nodes[0].address()}, "All nodes agree");
    std::atomic<bool> done = false;
    co_await concurrently(7, [&](int task) -> Task<> {
      if (task == 0) {
        co_await blocking([&] {
          nodes[0].cli({"--cluster", "reshard", nodes[0].address(), "--cluster-from", ids[0], "--cluster-to", ids[2],
                        "--cluster-slots", "100", "--cluster-yes"});
        });
        done = true;
      }
      int key = 0;
      while (internal::slot_of(std::to_string(key)) / 10 != task) ++key;
      int count = 0;
      do {
        EXPECT_EQ((co_await client.call("INCR", key)).integer(), ++count);
      } while (!done);
      EXPECT_EQ(nodes[2].cli({"GET", std::to_string(key)}), std::to_string(count));
    });
  });
}

TEST_F(RedisCluster, waits_for_the_replica_of_a_killed_primary) {
  run([&]() -> Task<> {
    const Client client = co_await start();
    EXPECT_EQ((co_await client.pipeline({Command("INCR", "b"), Command("WAIT", 1, 0)})).at(1).integer(), 1);
    Subscription news = co_await client.subscribe({.channels = {"b"}, .report_gaps = true});
    nodes[0].process().kill();
    EXPECT_EQ((co_await client.call("INCR", "a")).integer(), 1);
    for (const int i : {1, 2, 3}) nodes[i].cli({"CONFIG", "SET", "cluster-node-timeout", "1000"});
    EXPECT_EQ((co_await client.call("INCR", "b")).integer(), 2);
    EXPECT_CONTAINS(nodes[3].cli({"ROLE"}), "master");
    EXPECT_EQ((co_await news.next()).kind, Message::Kind::kInterrupted);
    EXPECT_EQ((co_await news.next()).kind, Message::Kind::kResumed);
  });
}

TEST_F(RedisCluster, leaves_a_replaced_primary_that_is_cut_off_from_the_other_nodes) {
  run([&]() -> Task<> {
    const Client client = co_await start();
    co_await client.pipeline({Command("INCR", "b"), Command("WAIT", 1, 0)});
    for (const int i : {1, 2, 3}) nodes[0].cli({"CLUSTER", "FORGET", ids[i]});
    nodes[3].cli({"CLUSTER", "FAILOVER", "TAKEOVER"});
    co_await until_reported(nodes[0], {"CLUSTER", "INFO"}, "cluster_state:fail");
    EXPECT_EQ((co_await client.call("INCR", "b")).integer(), 2);
  });
}

class RedisSentinel : public ServerFixture {
 protected:
  Task<Client> start() {
    co_await until_reported(replica, {"INFO"}, "master_link_status:up");
    sentinel.emplace(
        fmt::format("sentinel monitor main 127.0.0.1 {} 1\nsentinel failover-timeout main 10000\n"
                    "user watcher on >secret +@all",
                    server.port()));
    co_await until_reported(*sentinel, {"SENTINEL", "REPLICAS", "main"}, "master-link-status\nok");
    // Nothing listens at the first address.
    const Client client =
        client_for(fmt::format("redis+sentinel://127.0.0.1:{},{}/main?sentinel_user=watcher&sentinel_password=secret",
                               conformance::free_port(), sentinel->address()));
    co_await client.call("INCR", "n");
    co_await until_reported(replica, {"GET", "n"}, "1");
    EXPECT_CONTAINS(sentinel->cli({"CLIENT", "LIST"}), "user=watcher");
    co_return client;
  }

  TestServer replica{fmt::format("replicaof 127.0.0.1 {}", server.port())};
  std::optional<TestServer> sentinel;
};

TEST_F(RedisSentinel, waits_for_the_successor_of_a_killed_primary) {
  run([&]() -> Task<> {
    const Client client = co_await start();
    server.process().kill();
    sentinel->cli({"SENTINEL", "SET", "main", "down-after-milliseconds", "1000"});
    EXPECT_EQ(co_await client.get("n"), "1");
    co_await client.call("INCR", "n");
    EXPECT_EQ(replica.cli({"GET", "n"}), "2");
    EXPECT_CONTAINS(co_await outcome_of(client_for("redis+sentinel://" + sentinel->address() + "/typo").get("n")),
                    "no primary called \"typo\"");
  });
}

TEST_F(RedisSentinel, leaves_a_running_primary_after_a_planned_failover) {
  run([&]() -> Task<> {
    const Client client = co_await start();
    // The old primary stays writable, so only the sentinel can tell the client.
    server.cli({"ACL", "SETUSER", "default", "-slaveof", "-replicaof"});
    co_await until_reported(*sentinel, {"SENTINEL", "FAILOVER", "main"}, "OK");
    co_await eventually([&]() -> Task<bool> {
      co_return (co_await client.call("CONFIG", "GET", "port")).field("port").integer() == replica.port();
    });
    sentinel.reset();
    EXPECT_EQ((co_await client.call("INCR", "n")).integer(), 2);
  });
}

TEST_F(RedisSentinel, a_quiet_client_writes_nothing_to_a_primary_that_was_replaced) {
  run([&]() -> Task<> {
    const Client client = co_await start();
    server.cli({"ACL", "SETUSER", "default", "-slaveof", "-replicaof"});
    co_await until_reported(*sentinel, {"SENTINEL", "FAILOVER", "main"}, "OK");
    co_await until_reported(*sentinel, {"SENTINEL", "GET-MASTER-ADDR-BY-NAME", "main"}, std::to_string(replica.port()));
    co_await sleep(internal::kMaxSentinelViewAge);
    co_await concurrently(20, [&](int) -> Task<> { co_await client.call("INCR", "n"); });
    EXPECT_EQ(replica.cli({"GET", "n"}), "21");
    EXPECT_EQ(server.cli({"GET", "n"}), "1");
  });
}

// The pause makes the call wait for the sentinels.
Task<std::int64_t> port_in_use(Client client) {
  co_await sleep(2 * internal::kMaxSentinelViewAge);
  co_return (co_await client.call("CONFIG", "GET", "port")).field("port").integer();
}

std::string monitor(const TestServer& primary, int epoch) {
  return fmt::format("sentinel monitor main 127.0.0.1 {} 1\nsentinel config-epoch main {}", primary.port(), epoch);
}

TEST_F(RedisSentinel, leaves_a_sentinel_that_is_cut_off_with_the_old_primary_while_another_is_frozen) {
  run([&]() -> Task<> {
    replica.cli({"REPLICAOF", "NO", "ONE"});
    TestServer gone;
    gone.process().kill();
    const TestServer stale(monitor(server, 0));
    const TestServer left_over(monitor(gone, 9));
    TestServer frozen(monitor(replica, 1));
    TestServer current(monitor(replica, 1));
    frozen.process().freeze();
    current.process().freeze();
    const Client client = client_for(fmt::format("redis+sentinel://{},{},{},{}/main", stale.address(), frozen.address(),
                                                 left_over.address(), current.address()));
    EXPECT_EQ(co_await with_timeout(kPatience / 2, port_in_use(client)), server.port());
    current.process().thaw();
    co_await eventually([&]() -> Task<bool> { co_return co_await port_in_use(client) == replica.port(); });
    EXPECT_EQ(co_await with_timeout(kPatience / 2, port_in_use(client)), replica.port());
    frozen.process().thaw();
  });
}

TEST_F(RedisSentinel, ignores_a_sentinel_that_missed_the_failover_while_the_new_primary_runs) {
  run([&]() -> Task<> {
    // These sentinels cannot hear of each other, because their servers share nothing.
    replica.cli({"REPLICAOF", "NO", "ONE"});
    TestServer stale(monitor(server, 0));
    TestServer current(monitor(replica, 1));
    const Client client = client_for(fmt::format("redis+sentinel://{},{}/main", stale.address(), current.address()));
    current.process().freeze();
    EXPECT_EQ(co_await port_in_use(client), server.port());
    stale.process().kill();
    current.process().thaw();
    EXPECT_EQ(co_await port_in_use(client), replica.port());
    current.process().kill();
    stale.restart();
    EXPECT_EQ(co_await port_in_use(client), replica.port());
    replica.process().kill();
    EXPECT_EQ(co_await port_in_use(client), server.port());
  });
}

TEST_F(RedisSentinel, ends_a_blocking_call_when_its_frozen_primary_is_replaced) {
  run([&]() -> Task<> {
    const Client client = co_await start();
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        EXPECT_CONTAINS(co_await outcome_of(with_timeout(kPatience, client.call("BLPOP", "jobs", 0))),
                        "no longer a primary");
      });
      co_await until_reported(server, {"INFO", "clients"}, "blocked_clients:1");
      server.process().freeze();
      co_await until_reported(*sentinel, {"SENTINEL", "FAILOVER", "main"}, "OK");
    });
    replica.cli({"RPUSH", "jobs", "job"});
    EXPECT_EQ((co_await client.call("BLPOP", "jobs", 0))[1].text(), "job");
    server.process().thaw();
  });
}

}  // namespace
}  // namespace skerry::redis
