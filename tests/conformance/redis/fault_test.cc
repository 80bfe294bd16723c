// SPDX-License-Identifier: Apache-2.0
//
// One server that fails, fills up or turns the client away.
#include <netinet/in.h>
#include <sys/socket.h>

#include <numeric>

#include "tests/conformance/redis/fixture.h"
#include "tests/support/fault_proxy.h"

#include "skerry/async/blocking.h"
#include "skerry/async/sleep.h"
#include "skerry/testing/certificate_authority.h"

namespace skerry::redis {
namespace {

using RedisFaults = ServerFixture;

Task<std::string> outcome_of_get(ClientOptions options) {
  const Client client = co_await Client::make(std::move(options));
  co_return co_await outcome_of(client.get("key"));
}

TEST_F(RedisFaults, repeats_a_read_but_not_a_write_whose_reply_is_lost) {
  conformance::FaultProxy proxy(server.port());
  run([&]() -> Task<> {
    const Client client = client_for(fmt::format("redis://127.0.0.1:{}", proxy.port()));
    const Command increment("INCR", "n");
    proxy.drop_reply_to("INCR");
    EXPECT_CONTAINS(co_await outcome_of(client.call(increment)), "the command may have run");
    proxy.drop_reply_to("EXEC");
    EXPECT_CONTAINS(co_await outcome_of(client.transaction({Command("GET", "n"), increment})), "may have run");
    proxy.drop_reply_to("EXEC");
    const std::string watched = co_await outcome_of(
        client.watch({"n"}, [&]() -> Task<std::vector<Command>> { co_return std::vector{increment}; }));
    EXPECT_CONTAINS(watched, "may have run");
    proxy.drop_reply_to("GET");
    EXPECT_EQ(co_await client.get("n"), "3");
    EXPECT_EQ(proxy.accepted_connections(), 5u);
  });
}

TEST_F(RedisFaults, discards_the_replies_of_cancelled_calls_and_limits_the_queue) {
  run([&]() -> Task<> {
    const Client client = co_await Client::make({.url = server.url(), .timeout = kPatience, .max_pending_calls = 3});
    co_await client.call("PING");
    server.process().freeze();
    std::string outcome;
    do {
      outcome = co_await outcome_of(with_timeout(5ms, client.call("INCR", "n")));
    } while (outcome.starts_with("DEADLINE_EXCEEDED"));
    EXPECT_CONTAINS(outcome, "raise max_pending_calls");
    server.process().thaw();
    co_await until_reachable(client);
    EXPECT_EQ(co_await client.get("n"), "3");
  });
}

TEST_F(RedisFaults, gives_up_on_a_frozen_server_and_recovers) {
  run([&]() -> Task<> {
    const Client client = co_await Client::make({.url = server.url(), .timeout = 500ms});
    std::optional<Subscription> news;
    co_await eventually([&]() -> Task<bool> {
      auto subscribed = co_await client.subscribe({.channels = {"news"}, .report_gaps = true}).result();
      if (subscribed) news = std::move(*subscribed);
      // A command may block for longer than the timeout.
      const std::string blocked = co_await outcome_of(client.call("BLPOP", "jobs", 0.6));
      co_return subscribed.has_value() && blocked == "ok";
    });
    co_await until_reachable(client);
    server.process().freeze();
    const auto [written, popped, message] =
        co_await all(outcome_of(client.call("INCR", "n")), outcome_of(client.call("BLPOP", "jobs", 0.1)), news->next());
    EXPECT_CONTAINS(written, "no reply within 500 ms; the command may have run");
    EXPECT_CONTAINS(popped, "no reply within 600 ms");
    EXPECT_EQ(message.kind, Message::Kind::kInterrupted);
    // While the server is known to be down, calls fail before the timeout.
    co_await eventually([&]() -> Task<bool> {
      co_return (co_await outcome_of(with_timeout(1ms, client.call("INCR", "n")))).starts_with("UNAVAILABLE");
    });
    server.process().thaw();
    co_await until_reachable(client);
    EXPECT_EQ(server.cli({"GET", "n"}), "1");
  });
}

TEST_F(RedisFaults, names_the_limit_that_is_exhausted) {
  run([&]() -> Task<> {
    const Client client = client_for(server.url());
    co_await client.set("key", std::string(20'000, 'x'));
    const ClientOptions small{.url = server.url(), .max_reply_bytes = 10'000};
    EXPECT_CONTAINS(co_await outcome_of_get(small), "exceeds max_reply_bytes");
    const Client shared = co_await Client::make({.url = server.url(), .timeout = 1ms, .max_dedicated_connections = 0});
    EXPECT_CONTAINS(co_await outcome_of(shared.call("BLPOP", "jobs", 0)), "raise max_dedicated_connections");

    co_await client.call("CONFIG", "SET", "maxmemory", 1, "maxclients", 1);
    EXPECT_CONTAINS(co_await outcome_of(client.set("key", "")), "RESOURCE_EXHAUSTED: Redis: OOM");
    EXPECT_EQ(co_await outcome_of(client.get("key")), "ok");
    const Client second = client_for(server.url());
    EXPECT_CONTAINS(co_await outcome_of(second.get("key")), "raise maxclients");
    co_await client.call("CONFIG", "SET", "maxclients", 10);
    co_await until_reachable(second);
  });
}

TEST_F(RedisFaults, a_reply_that_is_too_large_fails_no_other_read) {
  run([&]() -> Task<> {
    const Client client = co_await Client::make({.url = server.url(), .timeout = kPatience, .max_reply_bytes = 10'000});
    co_await client.set("large", std::string(20'000, 'x'));
    const auto [large, small] = co_await all(outcome_of(client.get("large")), outcome_of(client.get("small")));
    EXPECT_CONTAINS(large, "RESOURCE_EXHAUSTED");
    EXPECT_EQ(small, "ok");
  });
}

TEST_F(RedisFaults, reports_its_own_trouble_as_the_servers_fault) {
  run([&]() -> Task<> {
    for (const ClientOptions& options :
         std::vector<ClientOptions>{{.url = server.url() + "/99", .timeout = kPatience},
                                    {.url = server.url(), .timeout = kPatience, .user = "nobody", .password = "x"},
                                    {.url = server.url(), .timeout = kPatience, .max_pending_calls = 0}}) {
      const Client client = co_await Client::make(options);
      const Error error = (co_await client.get("key").result()).error();
      EXPECT_TRUE(error.is_server_fault()) << error.to_string();
    }
  });
}

TEST_F(RedisFaults, probes_a_connection_on_which_it_only_waits) {
  run([&]() -> Task<> {
    const Client client = client_for(server.url());
    co_await client.call("BLPOP", "jobs", 0.01);
    int probed = 0;
    for (int fd = 0; fd < 1024; ++fd) {
      sockaddr_in peer{};
      socklen_t size = sizeof peer;
      if (::getpeername(fd, reinterpret_cast<sockaddr*>(&peer), &size) != 0) continue;
      size = sizeof probed;
      if (ntohs(peer.sin_port) == server.port()) ::getsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &probed, &size);
    }
    EXPECT_EQ(probed, 1);
  });
}

TEST_F(RedisFaults, interrupts_a_subscriber_that_does_not_read) {
  run([&]() -> Task<> {
    const Client client = co_await Client::make({.url = server.url(), .max_buffered_bytes = 1000});
    Subscription news = co_await client.subscribe({.channels = {"news"}, .report_gaps = true});
    co_await until_reported(server, {"PUBLISH", "news", std::string(1000, 'x')}, "0");
    EXPECT_EQ((co_await news.next()).kind, Message::Kind::kPublished);
    EXPECT_EQ((co_await news.next()).kind, Message::Kind::kInterrupted);
  });
}

TEST_F(RedisFaults, logs_in_as_an_acl_user_and_reports_refusals) {
  TestServer guarded("requirepass main-secret\nuser reader on >reader-secret ~key +get\nuser guest on nopass");
  run([&]() -> Task<> {
    for (const auto& [credentials, expected] :
         std::vector<std::pair<std::string, std::string>>{{":main-secret@", "ok"},
                                                          {"reader:reader-secret@", "ok"},
                                                          {"", "UNAUTHENTICATED"},
                                                          {"reader:wrong-secret@", "UNAUTHENTICATED"},
                                                          {"guest:@", "PERMISSION_DENIED"}}) {
      const std::string outcome = co_await outcome_of_get({"redis://" + credentials + guarded.address()});
      EXPECT_TRUE(outcome.starts_with(expected) && !outcome.contains("secret")) << outcome;
    }
  });
}

TEST_F(RedisFaults, reports_that_commands_ran_although_multi_was_refused) {
  server.cli({"ACL", "SETUSER", "default", "-@transaction"});
  run([&]() -> Task<> {
    const Client client = client_for(server.url());
    const Error error = (co_await client.transaction({Command("INCR", "n")}).result()).error();
    EXPECT_EQ(error.code(), Code::kPermissionDenied);
    EXPECT_EQ(error.detail("outcome"), "unknown");
    EXPECT_EQ(co_await client.get("n"), "1");
  });
}

TEST_F(RedisFaults, verifies_certificates_in_both_directions) {
  const disk::TemporaryDirectory directory;
  const auto save = [&](const std::string& name, const std::string& text) {
    std::ofstream(directory.path(name)) << text;
    return directory.path(name);
  };
  const testing::CertificateAuthority authority;
  const std::string port = std::to_string(conformance::free_port());
  const std::string ca = save("ca", authority.certificate());
  const auto serve = [&](const std::string& name, const net::TlsCertificate& certificate) {
    const std::string file = save(name, certificate.chain + certificate.key);
    EXPECT_EQ(server.cli({"CONFIG", "SET", "tls-cert-file", file, "tls-key-file", file, "tls-ca-cert-file", ca,
                          "tls-port", port}),
              "OK");
  };
  run([&]() -> Task<> {
    const ClientOptions anonymous{.url = "rediss://127.0.0.1:" + port + "?ca=" + ca};
    const ClientOptions known{.url = anonymous.url, .tls = {.certificate = authority.issue({})}};
    serve("valid", authority.issue({}));
    EXPECT_EQ(co_await outcome_of_get(known), "ok");
    EXPECT_NE(co_await outcome_of_get(anonymous), "ok");
    serve("old", authority.issue({.valid_from = -48h, .valid_until = -24h}));
    EXPECT_CONTAINS(co_await outcome_of_get(known), "expired");
    serve("foreign", authority.issue({.names = {"other.test"}}));
    EXPECT_CONTAINS(co_await outcome_of_get(known), "UNAUTHENTICATED");
  });
}

TEST_F(RedisFaults, verifies_cluster_nodes_that_announce_addresses_against_the_server_name) {
  const disk::TemporaryDirectory directory;
  const testing::CertificateAuthority authority;
  const net::TlsCertificate certificate = authority.issue({.names = {"localhost"}});
  const std::string ca = directory.path("ca"), pem = directory.path("pem");
  std::ofstream(ca) << authority.certificate();
  std::ofstream(pem) << certificate.chain << certificate.key;
  const std::uint16_t port = conformance::free_port();
  TestServer node(
      fmt::format("cluster-enabled yes\ncluster-port {}\ncluster-announce-ip 127.0.0.1\ntls-cluster yes\ntls-port {}\n"
                  "tls-auth-clients no\ntls-cert-file {}\ntls-key-file {}\ntls-ca-cert-file {}",
                  conformance::free_port(), port, pem, pem, ca));
  node.cli({"CLUSTER", "ADDSLOTSRANGE", "0", "16383"});
  run([&]() -> Task<> {
    co_await until_reported(node, {"CLUSTER", "INFO"}, "cluster_state:ok");
    const ClientOptions plain{.url = fmt::format("rediss+cluster://localhost:{}?ca={}", port, ca)};
    const ClientOptions named{.url = plain.url + "&server_name=localhost"};
    EXPECT_CONTAINS(co_await outcome_of_get(plain), "not for 127.0.0.1");
    EXPECT_EQ(co_await outcome_of_get(named), "ok");
  });
}

// Each transaction increments its own field in two hashes.
TEST_F(RedisFaults, neither_loses_nor_repeats_nor_splits_transactions_across_kills) {
  const char* const kills = std::getenv("SKERRY_REDIS_KILLS");  // NOLINT(concurrency-mt-unsafe)
  // With the default, everysec, Redis may reply before it has written the log.
  TestServer durable("appendonly yes\nappendfsync always\nauto-aof-rewrite-percentage 0");
  run([&]() -> Task<> {
    const Client client = client_for(durable.url());
    std::atomic<bool> done = false;
    std::atomic<int> next_id = 0;
    std::atomic<int> confirmed = 0;
    std::array<std::map<int, int>, 8> expected;
    co_await concurrently(8, [&](int task) -> Task<> {
      for (int left = kills != nullptr ? std::stoi(kills) : 10; task == 0 && !done; done = --left <= 0) {
        co_await eventually([&, goal = confirmed + 20] { return confirmed >= goal; });
        co_await blocking([&] { durable.restart(); });
      }
      while (!done) {
        const int id = ++next_id;
        const std::vector<Command> commands{Command("HINCRBY", "a", id, 1), Command("HINCRBY", "b", id, 1)};
        const auto replies = co_await client.transaction(commands).result();
        if (replies) ++confirmed;
        if (replies || replies.error().detail("outcome") != "unknown") expected[task][id] = replies ? 1 : 0;
        if (!replies) co_await sleep(5ms);
      }
    });
    co_await until_reachable(client);
    std::vector<int> ids(next_id + 1);
    std::iota(ids.begin(), ids.end(), 0);
    const Reply counts = co_await client.call("HMGET", "a", ids);
    EXPECT_TRUE(counts == co_await client.call("HMGET", "b", ids));
    for (const Reply& count : counts.elements()) EXPECT_LE(count.integer(), 1);
    for (const auto& of_task : expected) {
      for (const auto& [id, count] : of_task) EXPECT_EQ(counts[id].integer(), count) << id;
    }
    EXPECT_LE(connections(), 2);
  });
}

TEST_F(RedisFaults, an_error_that_quotes_a_long_key_fails_no_other_command) {
  run([&]() -> Task<> {
    const Client client = client_for(server.url());
    const std::vector commands{Command("XPENDING", std::string(200'000, 'k'), "group"), Command("INCR", "n")};
    const std::vector<Reply> replies = co_await client.pipeline(commands);
    EXPECT_EQ(replies.at(0).error_prefix(), "NOGROUP");
    EXPECT_EQ(replies.at(1).integer(), 1);
  });
}

TEST_F(RedisFaults, a_script_that_is_forbidden_broken_or_missing_is_the_servers_fault) {
  run([&]() -> Task<> {
    server.cli({"ACL", "SETUSER", "default", "-del"});
    const Client client = client_for(server.url());
    const std::vector commands{Command("EVAL", "redis.call('DEL', 'key')", 0), Command("EVAL", "not Lua", 0),
                               Command("EVAL", "redis.call('TYPO')", 0), Command("FCALL", "missing", 0),
                               Command("EVALSHA", std::string(40, '0'), 0)};
    for (const Reply& reply : co_await client.pipeline(commands)) {
      EXPECT_TRUE(reply.error().is_server_fault()) << reply.text();
    }
  });
}

}  // namespace
}  // namespace skerry::redis
