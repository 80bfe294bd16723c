// SPDX-License-Identifier: Apache-2.0
//
// The client against one redis-server, with redis-cli on the other side. Holds the samples of docs/build/cache.md.
#include "tests/conformance/redis/fixture.h"

#include "skerry/telemetry/span.h"

namespace skerry::redis {
namespace {

// The parameter says whether the server knows HELLO, and therefore RESP3.
class RedisProtocol : public RedisFixture, public ::testing::WithParamInterface<bool> {
 protected:
  TestServer server{GetParam() ? "" : "rename-command HELLO \"\""};
};
INSTANTIATE_TEST_SUITE_P(Resp3, RedisProtocol, ::testing::Bool());

TEST_P(RedisProtocol, shares_data_with_redis_cli) {
  server.cli({"HSET", "user:1", "name", "user-1"});
  server.cli({"ZADD", "scores", "1.5", "a"});
  run([&, url = server.url()]() -> Task<> {
    const redis::Client client = co_await redis::Client::make({.url = url});
    co_await client.set("greeting", "hello", 10min);
    const std::optional<std::string> greeting = co_await client.get("greeting");
    const redis::Reply user = co_await client.call("HGETALL", "user:1");
    const std::string& name = user.field("name").text();

    EXPECT_EQ(greeting, "hello");
    EXPECT_EQ(name, "user-1");
    EXPECT_EQ(user.type(), GetParam() ? Reply::Type::kMap : Reply::Type::kArray);
    EXPECT_EQ((co_await client.call("ZSCORE", "scores", "a")).real(), 1.5);
    EXPECT_EQ((co_await client.call("ZINCRBY", "scores", 40.5, "a")).integer(), 42);
    EXPECT_EQ((co_await client.call("ZRANGE", "scores", 0, -1, "WITHSCORES")).field("a").integer(), 42);
    EXPECT_EQ(co_await client.get("missing"), std::nullopt);
    EXPECT_CONTAINS(co_await outcome_of(client.get("scores")), "FAILED_PRECONDITION: Redis: WRONGTYPE");
    const std::string binary = std::string(5'000'000, '\0') + "\r\n$";
    co_await client.set("binary", binary);
    EXPECT_TRUE(co_await client.get("binary") == binary);
  });
  EXPECT_EQ(server.cli({"GET", "greeting"}), "hello");
  EXPECT_GT(std::stoi(server.cli({"TTL", "greeting"})), 0);
}

TEST_P(RedisProtocol, subscribes_and_resumes_after_a_restart) {
  run([&]() -> Task<> {
    const Client client = client_for(server.url());
    redis::Subscription news = co_await client.subscribe({.channels = {"news"}});
    co_await client.call("PUBLISH", "news", "hello");
    const redis::Message message = co_await news.next();
    EXPECT_EQ(message.channel + " " + message.payload, "news hello");

    Subscription orders = co_await client.subscribe({.channels = {"a", "b"}, .patterns = {"o.*"}, .report_gaps = true});
    EXPECT_CONTAINS(co_await outcome_of(with_timeout(1ms, orders.next())), "DEADLINE_EXCEEDED");
    server.restart();
    EXPECT_EQ((co_await orders.next()).kind, Message::Kind::kInterrupted);
    EXPECT_EQ((co_await orders.next()).kind, Message::Kind::kResumed);
    server.cli({"PUBLISH", "o.1", "paid"});
    const Message order = co_await orders.next();
    EXPECT_EQ(order.pattern + " " + order.channel + " " + order.payload, "o.* o.1 paid");
  });
}

Task<> double_balance(Client client) {
  co_await client.watch({"balance"}, [&]() -> Task<std::vector<redis::Command>> {
    const redis::Reply reply = co_await client.call("GET", "balance");
    const std::int64_t balance = co_await reply.to_integer();
    co_return std::vector{redis::Command("SET", "balance", balance * 2)};
  });
}

TEST_P(RedisProtocol, repeats_a_watched_transaction_after_a_conflict) {
  run([&]() -> Task<> {
    const Client client = client_for(server.url());
    co_await client.set("balance", "1");
    co_await concurrently(10, [&](int) { return double_balance(client); });
    EXPECT_EQ(server.cli({"GET", "balance"}), "1024");
    co_await client.set("balance", "12.50");
    EXPECT_CONTAINS(co_await outcome_of(double_balance(client)), "not an integer");
    EXPECT_EQ(server.cli({"GET", "balance"}), "12.50");

    const std::string failed = co_await outcome_of(
        client.watch({"balance"}, []() -> Task<std::vector<Command>> { co_return Error::aborted("by the caller"); }));
    EXPECT_EQ(failed, "ABORTED: by the caller");
  });
}

using RedisClient = ServerFixture;

TEST_F(RedisClient, pipelines_concurrent_calls_on_one_connection_per_worker) {
  run([&]() -> Task<> {
    const Client client = client_for(server.url());
    co_await concurrently(200, [&](int task) -> Task<> {
      for (int i = 1; i <= 20; ++i) EXPECT_EQ((co_await client.call("INCRBY", task, task)).integer(), i * task);
    });
    EXPECT_EQ(connections(), 2);
  });
  const std::string stats = server.cli({"INFO", "stats"});
  EXPECT_LT(std::stoi(stats.substr(stats.find(':', stats.find("total_reads_processed")) + 1)), 2000);
  EXPECT_CONTAINS(server.cli({"INFO", "clients"}), "connected_clients:1\r");
}

TEST_F(RedisClient, runs_pipelines_and_transactions) {
  run([&]() -> Task<> {
    const Client client = client_for(server.url());
    const std::vector<redis::Reply> replies =
        co_await client.transaction({redis::Command("INCR", "visits"), redis::Command("EXPIRE", "visits", 600)});
    EXPECT_EQ(replies.at(0).integer(), 1);

    const std::vector<Command> commands{Command("INCR", "visits"), Command("GET"), Command("INCR", "visits")};
    EXPECT_CONTAINS(co_await outcome_of(client.transaction(commands)), "wrong number of arguments");
    const std::vector<Reply> piped = co_await client.pipeline(commands);
    EXPECT_TRUE(piped.at(1).is_error());
    EXPECT_EQ(piped.at(2).integer(), 3);
    EXPECT_TRUE((co_await client.pipeline({})).empty());
    EXPECT_TRUE((co_await client.transaction({})).empty());
  });
}

TEST_F(RedisClient, sends_a_script_only_when_the_server_lacks_it) {
  run([&]() -> Task<> {
    const Client client = client_for(server.url());
    for (int i = 1; i <= 4; ++i) {
      if (i == 3) server.cli({"SCRIPT", "FLUSH"});
      static const redis::Script add("return redis.call('INCRBY', KEYS[1], ARGV[1])");
      const redis::Reply total = co_await client.eval(add, {"total"}, 5);
      EXPECT_EQ(total.integer(), 5 * i);
    }
  });
  EXPECT_CONTAINS(server.cli({"INFO", "commandstats"}), "cmdstat_eval:calls=2,");
}

TEST_F(RedisClient, keeps_blocking_commands_off_the_shared_connection) {
  run([&]() -> Task<> {
    const Client client = client_for(server.url());
    const std::string cancelled = co_await outcome_of(with_scope([&](Scope& scope) -> Task<> {
      scope.go([&] { return client.call("BLPOP", "jobs", 0); });
      co_await until_reported(server, {"INFO"}, "blocked_clients:1");
      co_await client.call("PING");
      scope.cancel();
    }));
    EXPECT_CONTAINS(cancelled, "CANCELLED");
    co_await until_reported(server, {"INFO"}, "blocked_clients:0");
    for (int job = 1; job <= 3; ++job) {
      const auto [popped, pushed] = co_await all(client.call("BLPOP", "jobs", 0), client.call("RPUSH", "jobs", job));
      EXPECT_EQ(popped[1].integer(), job);
    }
    EXPECT_EQ(connections(), 2);
  });
}

TEST_F(RedisClient, a_cancelled_pop_puts_back_what_it_has_taken) {
  run([&]() -> Task<> {
    const Client client = client_for(server.url());
    const std::vector<Command> pops{Command("BLPOP", "jobs", 0), Command("BRPOP", "none", "jobs", 0),
                                    Command("BLMPOP", 0, 2, "none", "jobs", "left", "COUNT", 2),
                                    Command("BZPOPMAX", "jobs", 0), Command("BZMPOP", 0, 1, "jobs", "MIN", "COUNT", 2)};
    const std::vector<std::string> fill_list{"RPUSH", "jobs", "a", "b", "c"};
    const std::vector<std::string> fill_set{"ZADD", "jobs", "-inf", "a", "0.1", "b", "0.3", "c"};
    for (const Command& pop : pops) {
      const bool is_sorted = pop[0].starts_with("BZ");
      const std::string outcome = co_await outcome_of(with_scope([&](Scope& scope) -> Task<> {
        scope.go([&] { return client.call(pop); });
        co_await until_reported(server, {"INFO"}, "blocked_clients:1");
        // This blocks the worker, so the reply is still unread.
        server.cli(is_sorted ? fill_set : fill_list);
        scope.cancel();
      }));
      EXPECT_CONTAINS(outcome, "CANCELLED");
      const Reply left = co_await client.call(is_sorted ? "ZRANGE" : "LRANGE", "jobs", 0, -1);
      EXPECT_EQ(left[0].text() + left[1].text() + left[2].text() + left[3].text(), "abc") << pop[0];
      co_await client.call("DEL", "jobs");
    }
  });
}

TEST_F(RedisClient, rejects_commands_that_would_change_the_shared_connection) {
  run([&]() -> Task<> {
    const Client client = client_for(server.url());
    for (const Command& command : {Command("multi"), Command("SELECT", 1), Command("CLIENT", "reply", "off"),
                                   Command("script", "debug", "yes")}) {
      EXPECT_CONTAINS(co_await outcome_of(client.call(command)), "would change a shared Redis connection");
    }
    EXPECT_CONTAINS(co_await outcome_of(client.call("GET key")), "separate argument");
  });
}

TEST_F(RedisClient, selects_a_database_over_a_unix_socket_and_closes_idle_connections) {
  const disk::TemporaryDirectory directory;
  TestServer local("unixsocket " + directory.path("socket"));
  local.cli({"-n", "2", "SET", "key", "two"});
  run([&]() -> Task<> {
    const Client client = co_await Client::make({.url = "redis+unix://" + directory.path("socket?db=2"),
                                                 .name = "tests",
                                                 .resp3 = false,
                                                 .idle_timeout = 300ms});
    const Reply info = co_await client.call("CLIENT", "INFO");
    EXPECT_CONTAINS(info.text(), "name=tests");
    EXPECT_CONTAINS(info.text(), "resp=2");
    co_await eventually([&] { return connections() == 0; });
    EXPECT_EQ(co_await client.get("key"), "two");
  });
}

TEST_F(RedisClient, a_deadline_fails_the_span_of_a_command) {
  observed.spans().open();
  run([&]() -> Task<> {
    const Client client = client_for(server.url());
    const telemetry::Span request = telemetry::Span::start("request");
    EXPECT_FALSE(co_await with_timeout(std::chrono::milliseconds(100), client.call("BLPOP", "jobs", 0)).result());
  });
  const auto spans = observed.spans().drain(10);
  ASSERT_EQ(spans.size(), 2u);
  EXPECT_CONTAINS(spans[0]->status.message, "DEADLINE_EXCEEDED");
  EXPECT_EQ(spans[0]->attributes.at(1), (telemetry::Attribute{"db.system.name", "redis"}));
}

TEST_F(RedisClient, records_spans_and_metrics_without_keys_or_values) {
  observed.spans().open();
  run([&]() -> Task<> {
    const Client client = client_for(server.url());
    co_await client.set("untraced", "");
    const telemetry::Span request = telemetry::Span::start("request");
    co_await client.call("set", "secret", "secret");
    EXPECT_EQ(co_await outcome_of(client.call("TYPO", "secret")), "UNIMPLEMENTED: Redis: ERR unknown command 'TYPO'");
  });
  const auto spans = observed.spans().drain(10);
  ASSERT_EQ(spans.size(), 3u);
  EXPECT_EQ(spans[0]->name, "SET");
  EXPECT_EQ(spans[0]->parent_id, spans[2]->context.span_id);
  const std::vector<telemetry::Attribute> attributes{{"db.system.name", "redis"},
                                                     {"db.operation.name", "SET"},
                                                     {"server.address", "127.0.0.1"},
                                                     {"server.port", std::int64_t{server.port()}}};
  EXPECT_EQ(spans[0]->attributes, attributes);
  EXPECT_EQ(spans[1]->status.message, "ERR");
  EXPECT_CONTAINS(observed.metrics().text(), "redis_client_call_seconds_count{command=\"SET\"} 2\n");
  EXPECT_CONTAINS(observed.metrics().text(), "redis_client_errors_total{code=\"UNIMPLEMENTED\"} 1\n");
}

}  // namespace
}  // namespace skerry::redis
