// SPDX-License-Identifier: Apache-2.0
//
// Caches of several instances on one redis-server. Holds the samples of docs/cache.md.
#include "skerry/cache/cache.h"

#include <google/protobuf/wrappers.pb.h>

#include "tests/conformance/redis/fixture.h"

#include "skerry/async/sync.h"

namespace skerry::redis {
namespace {

struct User {
  std::string name;
};
BOOST_DESCRIBE_STRUCT(User, (), (name))

using Users = cache::Cache<User>;

class RedisCache : public RedisFixture {
 protected:
  Users instance(cache::Options options = {.max_entries = 0, .lease_time = kPatience}) {
    options.name = "users";
    options.redis = {.url = server.url(), .timeout = kPatience, .user = "cache"};
    options.redis_timeout = kPatience;
    return Users::make(std::move(options)).value();
  }

  // Reads the source, then waits for the gate if there is one.
  Task<User> load_user(int /*id*/, Event* gate = nullptr) {
    const Result<User> user = source;
    ++loads;
    if (gate != nullptr) co_await gate->wait();
    co_return co_await user;
  }

  Task<> rename_user(int /*id*/, std::string name) {
    source = User{std::move(name)};
    co_return;
  }

  Task<std::string> name_in(Users users, Event* gate = nullptr) {
    co_return (co_await users.get(1, [&] { return load_user(1, gate); })).name;
  }

  double requests(std::string_view result) {
    return observed.metrics()
        .counter("cache_requests_total", "Calls", {{"cache", "users"}, {"result", result}})
        .value();
  }

  Task<> until_in_memory(Users users, std::string name) {
    co_await eventually(
        [&]() -> Task<bool> {
          const double before = requests("memory_hit");
          const std::string found = co_await name_in(users);
          co_return requests("memory_hit") > before&& found == name;
        },
        {.timeout = 50s});
  }

  // The user has only the permissions that the guide lists.
  TestServer server{"user cache on nopass ~cache:* &cache:* +@read +@write +@scripting +@pubsub +time"};
  Result<User> source = User{"old"};
  std::atomic<int> loads = 0;
};

TEST_F(RedisCache, runs_the_samples_of_the_guide) {
  run([&, id = 1, url = server.url()]() -> Task<> {
    const auto users = co_await cache::Cache<User>::make({.name = "users", .ttl = 5min, .redis = {.url = url}});
    const User user = co_await users.get(id, [&] { return load_user(id); });
    EXPECT_EQ(user.name, "old");

    co_await rename_user(id, "buyer");
    co_await users.invalidate(id);
    EXPECT_EQ(co_await name_in(users), "buyer");
  });
}

TEST_F(RedisCache, loads_once_for_all_instances_and_workers) {
  run([&]() -> Task<> {
    const std::array instances{instance(), instance(), instance({.lease_time = kPatience})};
    co_await concurrently(60, [&](int i) -> Task<> { EXPECT_EQ(co_await name_in(instances[i % 3]), "old"); });
  });
  EXPECT_EQ(loads, 1);
  EXPECT_EQ(requests("memory_hit") + requests("redis_hit") + requests("coalesced"), 59);
  EXPECT_EQ(server.cli({"HGET", "cache:users:1", "value"}), R"({"name":"old"})");
  EXPECT_NEAR(std::stoi(server.cli({"TTL", "cache:users:1"})), 30, 30);
}

TEST_F(RedisCache, does_not_store_a_slow_old_value_over_a_newer_one) {
  run([&]() -> Task<> {
    const Users slow = instance();
    const Users writer = instance();
    Event gate;
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> { EXPECT_EQ(co_await name_in(slow, &gate), "old"); });
      co_await eventually([&] { return loads == 1; });
      source = User{"new"};
      co_await writer.invalidate(1);
      EXPECT_EQ(co_await name_in(writer), "new");
      gate.set();
      EXPECT_EQ(co_await name_in(slow), "new");
    });
    EXPECT_EQ(co_await name_in(writer), "new");
    EXPECT_EQ(loads, 2);
  });
}

TEST_F(RedisCache, releases_the_lease_of_a_cancelled_load_and_outwaits_a_stuck_one) {
  run([&]() -> Task<> {
    Event never;
    for (const int round : {1, 2}) {
      co_await outcome_of(with_scope([&](Scope& scope) -> Task<> {
        scope.go([&] { return name_in(instance(), &never); });
        co_await eventually([&] { return loads == round; });
        EXPECT_EQ(server.cli({"HEXISTS", "cache:users:1", "leased_until"}), "1");
        if (round == 2) co_await name_in(instance({.lease_time = 20ms}));
        scope.cancel();
      }));
      EXPECT_EQ(server.cli({"HEXISTS", "cache:users:1", "leased_until"}), "0");
    }
    EXPECT_EQ(co_await name_in(instance()), "old");
    EXPECT_EQ(loads, 3);
  });
}

TEST_F(RedisCache, invalidates_the_memory_of_other_instances) {
  run([&]() -> Task<> {
    const Users reader = instance({.ttl = 1h});
    const Users writer = instance();
    co_await until_in_memory(reader, "old");
    source = User{"invalidated"};
    co_await writer.invalidate(1);
    co_await until_in_memory(reader, "invalidated");
    source = User{"cleared"};
    co_await writer.clear();
    co_await until_in_memory(reader, "cleared");
    source = User{"by hand"};
    server.cli({"DEL", "cache:users:1"});
    server.cli({"PUBLISH", "cache:users", "cache:users:1"});
    co_await until_in_memory(reader, "by hand");

    source = User{"unannounced"};
    server.process().kill();
    EXPECT_CONTAINS(co_await outcome_of(writer.invalidate(1)), "may hold the old value");
    co_await eventually([&]() -> Task<bool> { co_return co_await name_in(reader) == "unannounced"; });
    source = User{"restarted"};
    server.restart();
    co_await until_in_memory(reader, "restarted");
  });
}

TEST_F(RedisCache, invalidates_for_a_caller_that_is_already_cancelled) {
  run([&]() -> Task<> {
    const Users users = instance();
    co_await name_in(users);
    co_await outcome_of(with_scope([&](Scope& scope) -> Task<> {
      scope.cancel();
      co_await users.invalidate(1);
    }));
    EXPECT_EQ(server.cli({"DBSIZE"}), "0");
  });
}

TEST_F(RedisCache, shares_negative_and_stale_entries) {
  run([&]() -> Task<> {
    const cache::Options brief{.ttl = 0ms, .stale_if_error = 1h, .max_entries = 0};
    co_await name_in(instance(brief));
    source = fail(Error::unavailable("down"));
    EXPECT_EQ(co_await name_in(instance(brief)), "old");

    source = fail(Error::not_found("no user").with_detail("id", "1"));
    co_await outcome_of(name_in(instance({.ttl = 1h, .negative_ttl = 1h})));
    EXPECT_EQ((co_await name_in(instance()).result()).error(), source.error());
    EXPECT_EQ(loads, 3);
  });
}

TEST_F(RedisCache, falls_back_to_the_source_when_redis_cannot_help) {
  run([&]() -> Task<> {
    const Users users = instance();
    co_await name_in(instance({.max_value_bytes = 3}));
    EXPECT_EQ(server.cli({"DBSIZE"}), "0");
    co_await name_in(users);
    server.cli({"HSET", "cache:users:1", "value", "not JSON"});
    for (int i = 0; i < 3; ++i) EXPECT_EQ(co_await name_in(users), "old");
    EXPECT_EQ(requests("redis_hit"), 1);

    server.cli({"CONFIG", "SET", "maxmemory", "1"});
    source = User{"new"};
    co_await users.invalidate(1);
    EXPECT_EQ(co_await name_in(users), "new");
    server.process().freeze();
    const Users impatient = co_await Users::make({.name = "users", .redis = {server.url(), 1h}, .redis_timeout = 10ms});
    EXPECT_EQ(co_await name_in(impatient), "new");
  });
}

TEST(CacheCodec, stores_a_message_in_its_binary_format) {
  using Codec = cache::DefaultCodec<google::protobuf::Int32Value>;
  EXPECT_EQ(Codec::decode("\x08\x07").value().value(), 7);
  EXPECT_EQ(Codec::encode(*Codec::decode("\x08\x07")), "\x08\x07");
  EXPECT_FALSE(Codec::decode("\x08").has_value());
}

}  // namespace
}  // namespace skerry::redis
