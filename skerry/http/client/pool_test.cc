// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "skerry/async/scope.h"
#include "skerry/http/http_error.h"
#include "skerry/http/testing/socket.h"
#include "skerry/sim/simulation.h"
#include "skerry/testing/eventually.h"

namespace skerry::http {
namespace {

using skerry::testing::eventually;
using testing::any_port;
using testing::run_limited;
using testing::run_served;
using testing::Served;
using namespace std::chrono_literals;

// A handler that counts in-flight requests and blocks them until released.
struct PoolGate {
  Event open;
  std::atomic<int> inside = 0;
  std::atomic<int> most = 0;

  Handler handler() {
    return Handler([this](Request) -> Task<Response> {
      most = std::max(most.load(), ++inside);
      co_await open.wait();
      --inside;
      co_return text("through");
    });
  }
};

Task<> get_through(Client* client, std::string url, Result<std::string>* outcome) {
  Result<Response> response = co_await client->get(url).result();
  if (!response) {
    *outcome = skerry::fail(std::move(response).error());
    co_return;
  }
  *outcome = co_await response->body.read_all(100).result();
}

TEST(ClientPool, requests_wait_when_all_connections_are_busy) {
  PoolGate gate;
  run_served(gate.handler(), [&](Served served) -> Task<> {
    Client client({.max_connections_per_endpoint = 3});
    std::vector<Result<std::string>> outcomes(10);
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (Result<std::string>& outcome : outcomes) scope.go(get_through, &client, served.url("/"), &outcome);
      co_await eventually([&] { return gate.inside == 3; });
      co_await sleep(5ms);
      gate.open.set();
    });
    for (const Result<std::string>& outcome : outcomes) EXPECT_EQ(outcome, "through");
    EXPECT_EQ(gate.most, 3);
    EXPECT_EQ(served.server.counters().connections, 3U);
  });
}

TEST(ClientPool, rejects_requests_when_wait_queue_is_full) {
  PoolGate gate;
  run_served(gate.handler(), [&](Served served) -> Task<> {
    Client client({.max_connections_per_endpoint = 1, .max_waiting_requests = 2});
    std::vector<Result<std::string>> outcomes(5);
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go(get_through, &client, served.url("/"), &outcomes[0]);
      co_await eventually([&] { return gate.inside == 1; });
      for (std::size_t i = 1; i < outcomes.size(); ++i) {
        scope.go(get_through, &client, served.url("/"), &outcomes[i]);
      }
      co_await eventually([&] { return !outcomes[4] && !outcomes[3]; });
      gate.open.set();
    });
    for (const std::size_t refused : {3U, 4U}) {
      EXPECT_EQ(outcomes[refused].error().code(), Code::kResourceExhausted);
      EXPECT_TRUE(is_retry_safe(outcomes[refused].error()));
    }
    for (const std::size_t served_one : {0U, 1U, 2U}) EXPECT_EQ(outcomes[served_one], "through");
  });
}

TEST(ClientPool, a_request_that_is_cancelled_while_it_waits_is_never_sent) {
  PoolGate gate;
  run_served(gate.handler(), [&](Served served) -> Task<> {
    Client client({.max_connections_per_endpoint = 1});
    Result<std::string> outcome;
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go(get_through, &client, served.url("/"), &outcome);
      co_await eventually([&] { return gate.inside == 1; });
      const Result<Response> late = co_await with_timeout(5ms, client.get(served.url("/"))).result();
      EXPECT_FALSE(late);
      gate.open.set();
    });
    EXPECT_EQ(outcome, "through");
    Response next = co_await client.get(served.url("/"));
    EXPECT_EQ(next.status, 200);
    EXPECT_EQ(served.server.counters().requests, 2U);
  });
}

TEST(ClientPool, reconnects_after_server_restart) {
  run_limited([]() -> Task<> {
    const Handler handler = [](Request) -> Task<Response> { co_return text("here"); };
    for (const Protocol protocol : {Protocol::kHttp1, Protocol::kHttp2}) {
      Client client({.protocol = protocol, .backoff = {.first = 5ms, .max = 20ms}, .max_attempts = 1});
      auto server = std::make_unique<Server>(handler);
      const net::Address address = co_await server->listen(any_port());
      const std::string url = "http://" + address.to_string() + "/";
      Response before = co_await client.get(url);
      (void)co_await before.body.read_all(10);
      co_await server->stop(1s);
      const Result<Response> down = co_await client.get(url).result();
      EXPECT_FALSE(down);
      // During backoff, requests fail without a connection attempt.
      const Result<Response> backing_off = co_await client.get(url).result();
      EXPECT_FALSE(backing_off);
      if (!backing_off) EXPECT_TRUE(is_retry_safe(backing_off.error()));
      server = std::make_unique<Server>(handler);
      (void)co_await server->listen(address);
      Result<Response> up = skerry::fail(Error::unavailable(""));
      while (!up) {
        up = co_await client.get(url).result();
        co_await sleep(1ms);
      }
      const std::string body = co_await up->body.read_all(10);
      EXPECT_EQ(body, "here");
      co_await server->stop(1s);
    }
  });
}

TEST(ClientPool, backs_off_from_failing_endpoint) {
  int accepted = 0;
  sim::Simulation simulation;
  // An HTTP/2 server that closes immediately: the connection succeeds but is unusable.
  simulation.add_host("server", [&](sim::Host& host) -> Task<> {
    const std::unique_ptr<net::Listener> listener = co_await net::Listener::open({host.address(80), nullptr});
    while (true) {
      (void)co_await listener->accept();
      ++accepted;
    }
  });
  (void)simulation.run([&]() -> Task<> {
    Client client({.protocol = Protocol::kHttp2,
                   .backoff = {.first = 100ms, .max = 100s, .factor = 4, .jitter = 0},
                   .max_attempts = 1});
    co_await with_timeout(4s, [](Client* asking) -> Task<> {
      while (true) {
        (void)co_await asking->get("http://server/").result();
        co_await sleep(1ms);
      }
    }(&client));
  });
  // After 0, 0.1, 0.5 and 2.1 s.
  EXPECT_EQ(accepted, 4);
}

// Responds with the server's name.
Handler named_handler(const std::string& name) {
  return Handler([name](Request) -> Task<Response> {
    return [](std::string who) -> Task<Response> { co_return text(who); }(name);
  });
}

struct TwoServers {
  Server one{named_handler("one")};
  Server two{named_handler("two")};
  Endpoint first;
  Endpoint second;

  static Task<> start(TwoServers* servers) {
    const net::Address first = co_await servers->one.listen(any_port());
    const net::Address second = co_await servers->two.listen(any_port());
    servers->first = {.address = {first.ip(), first.port()}};
    servers->second = {.address = {second.ip(), second.port()}};
  }
  static Task<> stop(TwoServers* servers) {
    co_await servers->one.stop(1s);
    co_await servers->two.stop(1s);
  }
};

Task<std::string> who_answers(Client* client) {
  Response response = co_await client->get("http://shop/");
  co_return co_await response.body.read_all(10);
}

TEST(ClientPool, requests_follow_the_resolver) {
  run_limited([]() -> Task<> {
    TwoServers servers;
    co_await TwoServers::start(&servers);
    auto resolver = std::make_shared<StaticResolver>();
    resolver->set("shop", {servers.first});
    {
      Client client({.resolver = resolver});
      std::string who = co_await who_answers(&client);
      EXPECT_EQ(who, "one");
      resolver->set("shop", {servers.second});
      while (who != "two") who = co_await who_answers(&client);
      // The connection to the removed endpoint is closed.
      co_await eventually([&] { return servers.one.counters().open_connections == 0; });
      resolver->set("shop", {});
      Result<std::string> nobody = who;
      while (nobody) nobody = co_await who_answers(&client).result();
      EXPECT_EQ(nobody.error().code(), Code::kUnavailable);
      EXPECT_TRUE(is_retry_safe(nobody.error()));
    }
    co_await TwoServers::stop(&servers);
  });
}

TEST(ClientPool, balances_requests_and_skips_down_endpoint) {
  run_limited([]() -> Task<> {
    TwoServers servers;
    co_await TwoServers::start(&servers);
    auto resolver = std::make_shared<StaticResolver>();
    resolver->set("shop", {servers.first, servers.second});
    {
      Client client({.resolver = resolver});
      std::map<std::string, int> answers;
      for (int i = 0; i < 200; ++i) ++answers[co_await who_answers(&client)];
      EXPECT_GT(answers["one"], 20);
      EXPECT_GT(answers["two"], 20);
      co_await servers.one.stop(1s);
      for (int i = 0; i < 50; ++i) {
        const std::string who = co_await who_answers(&client);
        EXPECT_EQ(who, "two");
      }
    }
    co_await TwoServers::stop(&servers);
  });
}

// Records the calls it receives.
class RecordingBalancer final : public Balancer {
 public:
  std::optional<std::size_t> pick(const Endpoints& endpoints, const std::vector<EndpointState>& states,
                                  std::optional<std::size_t>) override {
    EXPECT_EQ(endpoints.size(), states.size());
    in_flight.push_back(states.empty() ? 0 : states[0].in_flight);
    return endpoints.empty() ? std::nullopt : std::optional<std::size_t>(0);
  }
  void record(const Endpoint&, const EndpointOutcome& outcome) override {
    statuses.push_back(outcome.error != nullptr ? -1 : outcome.status);
    EXPECT_GT(outcome.latency.count(), 0);
  }
  std::vector<std::uint32_t> in_flight;
  std::vector<int> statuses;
};

TEST(ClientPool, reports_request_outcomes_to_balancer) {
  Handler handler = [](Request request) -> Task<Response> {
    if (request.target == "/slow") co_await sleep(1h);
    co_return text("x", request.target == "/bad" ? 503 : 200);
  };
  run_served(handler, [](Served served) -> Task<> {
    auto balancer = std::make_shared<RecordingBalancer>();
    Client client({.balancer = balancer});
    for (const std::string target : {"/good", "/bad"}) {
      Response response = co_await client.get(served.url(target));
      (void)co_await response.body.read_all(10);
    }
    (void)co_await with_timeout(10ms, client.get(served.url("/slow"))).result();
    EXPECT_EQ(balancer->statuses, (std::vector<int>{200, 503, -1}));
    EXPECT_EQ(balancer->in_flight, (std::vector<std::uint32_t>{0, 0, 0}));
  });
}

// Sends 600 requests, 12 at a time, to two instances that take 50 ms and one that responds at once with `failure`.
Task<int> requests_to_broken_instance(std::function<Response()> failure) {
  int broken_requests = 0;
  const Handler sound = [](Request) -> Task<Response> {
    co_await sleep(50ms);
    co_return text("sound");
  };
  Server broken([&](Request) -> Task<Response> {
    ++broken_requests;
    co_return failure();
  });
  Server one(sound);
  Server two(sound);
  Endpoints endpoints;
  for (Server* server : {&broken, &one, &two}) {
    const net::Address address = co_await server->listen(any_port());
    endpoints.push_back({.address = {address.ip(), address.port()}});
  }
  auto resolver = std::make_shared<StaticResolver>();
  resolver->set("shop", endpoints);
  Client client({.resolver = resolver});
  co_await with_scope([&](Scope& scope) -> Task<> {
    for (int caller = 0; caller < 12; ++caller) {
      scope.go([&]() -> Task<> {
        for (int i = 0; i < 50; ++i) (void)co_await who_answers(&client);
      });
    }
    co_return;
  });
  for (Server* server : {&broken, &one, &two}) co_await server->stop(0s);
  co_return broken_requests;
}

TEST(ClientPool, an_endpoint_that_fails_at_once_attracts_no_requests) {
  const auto grpc_failure = [] {
    Response response(200);
    response.headers.add_validated("grpc-status", "13");
    return response;
  };
  sim::Simulation simulation({.seed = 1});
  const Result<> outcome = simulation.run([&]() -> Task<> {
    EXPECT_LT(co_await requests_to_broken_instance([] { return Response(500); }), 200);
    EXPECT_LT(co_await requests_to_broken_instance([] { return Response(429); }), 200);
    EXPECT_LT(co_await requests_to_broken_instance(grpc_failure), 200);
  });
  EXPECT_TRUE(outcome) << outcome.error().to_string();
}

TEST(ClientPool, several_instances_may_have_one_address) {
  run_served(named_handler("shop"), [](Served served) -> Task<> {
    auto resolver = std::make_shared<StaticResolver>();
    const auto instance = [&] {
      return Endpoint{.address = {served.address.ip(), served.address.port()}, .tag = std::make_shared<int>()};
    };
    resolver->set("shop", {instance(), instance(), instance(), instance()});
    resolver->set("other", {instance()});
    Client client({.resolver = resolver});
    for (int i = 0; i < 20; ++i) {
      EXPECT_EQ(co_await who_answers(&client), "shop");
      Response other = co_await client.get("http://other/");
      EXPECT_EQ(co_await other.body.read_all(10), "shop");
    }
  });
}

TEST(ClientPool, evicts_hosts_without_connections_over_limit) {
  run_served(named_handler("shop"), [](Served served) -> Task<> {
    auto resolver = std::make_shared<StaticResolver>();
    const Endpoint server{.address = {served.address.ip(), served.address.port()}};
    resolver->set("shop", {server});
    resolver->set("late", {server});
    Client client({.resolver = resolver});
    EXPECT_EQ(co_await who_answers(&client), "shop");
    for (std::size_t i = 1; i < kMaxClientTargets; ++i) {
      const std::string name = "host-" + std::to_string(i);
      resolver->set(name, {});
      const Result<Response> nobody = co_await client.get("http://" + name + "/").result();
      if (nobody || nobody.error().code() != Code::kUnavailable) co_await Error::internal("{} answers", name);
      co_await yield();
    }
    Response late = co_await client.get("http://late/");
    EXPECT_EQ(co_await late.body.read_all(10), "shop");
    // The first host was not evicted: its connection is reused.
    EXPECT_EQ(co_await who_answers(&client), "shop");
    EXPECT_EQ(served.server.counters().connections, 1U);
  });
}

Task<std::vector<net::Address>> addresses_of(std::vector<net::Address> addresses) { co_return std::move(addresses); }

TEST(ClientPool, resolves_name_once_and_uses_reachable_address) {
  run_served(named_handler("shop"), [](Served served) -> Task<> {
    int look_ups = 0;
    net::DnsCacheOptions options;
    options.look_up = [&](const net::HostPort& target) {
      ++look_ups;
      // Nothing listens on the first address.
      return addresses_of({*net::Address::from_ip("127.0.0.2", target.port), served.address});
    };
    const auto dns = std::make_shared<net::DnsCache>(std::move(options));
    const std::string url = "http://shop.test:" + std::to_string(served.address.port()) + "/";
    for (int i = 0; i < 2; ++i) {
      Client client({.dns = dns});
      Response response = co_await client.get(url);
      EXPECT_EQ(co_await response.body.read_all(10), "shop");
    }
    EXPECT_EQ(look_ups, 1);
  });
}

Task<std::vector<net::Address>> no_addresses() { co_return Error::unavailable("no answer"); }

TEST(ClientPool, busy_connections_follow_a_name_that_moves_and_outlast_failed_lookups) {
  for (const Protocol protocol : {Protocol::kHttp1, Protocol::kHttp2}) {
    sim::Simulation simulation;
    const Result<> outcome = simulation.run([protocol]() -> Task<> {
      Server old_server(named_handler("old"));
      Server new_server(named_handler("new"));
      const net::Address old_address = co_await old_server.listen(*net::Address::from_ip("127.0.0.1", 80));
      const net::Address new_address = co_await new_server.listen(*net::Address::from_ip("127.0.0.2", 80));
      std::vector<net::Address> answer;
      net::DnsCacheOptions options;
      options.look_up = [&](const net::HostPort&) { return answer.empty() ? no_addresses() : addresses_of(answer); };
      ClientOptions client_options{.protocol = protocol};
      client_options.dns = std::make_shared<net::DnsCache>(std::move(options));
      Client client(std::move(client_options));
      std::string servers;
      const std::vector<std::vector<net::Address>> answers{{old_address}, {}, {new_address}};
      for (const std::vector<net::Address>& next : answers) {
        answer = next;
        for (int second = 0; second < 40; ++second) {
          EXPECT_TRUE(co_await who_answers(&client).result());
          co_await sleep(1s);
        }
        servers += (co_await who_answers(&client).result()).value_or("nobody") + " ";
      }
      EXPECT_EQ(servers, "old old new ");
      EXPECT_EQ(old_server.counters().connections, 1U);
      co_await old_server.stop(0s);
      co_await new_server.stop(0s);
    });
    EXPECT_TRUE(outcome) << outcome.error().to_string();
  }
}

TEST(ClientPool, explicit_endpoint_overrides_authority) {
  run_limited([]() -> Task<> {
    TwoServers servers;
    co_await TwoServers::start(&servers);
    {
      Client client;
      Response response =
          co_await client.send(Request({.target = "/", .authority = "nowhere.invalid"}), servers.second.address);
      const std::string who = co_await response.body.read_all(10);
      EXPECT_EQ(who, "two");
    }
    co_await TwoServers::stop(&servers);
  });
}

}  // namespace
}  // namespace skerry::http
