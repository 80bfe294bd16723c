// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "skerry/async/go.h"
#include "skerry/async/scope.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/screened_handler.h"
#include "skerry/http/testing/simulated.h"
#include "skerry/http/testing/socket.h"

namespace skerry::http {
namespace {

using testing::any_port;
using testing::eventually;
using testing::RawConnection;
using testing::RawHttp2;
using testing::run_limited;
using testing::run_served;
using testing::Served;
using testing::simulate_served;
using namespace std::chrono_literals;

struct HeldRequests {
  Event began;
  Event release;
  std::atomic<int> cancelled = 0;

  Handler handler() {
    return Handler([this](Request) -> Task<Response> {
      struct Told {
        std::atomic<int>* count;
        ~Told() {
          if (count != nullptr) ++*count;
        }
      } told{&cancelled};
      began.set();
      co_await release.wait();
      told.count = nullptr;
      co_return text("finished");
    });
  }
};

TEST(ServerStop, requests_in_flight_are_finished_over_http1) {
  HeldRequests held;
  run_served(held.handler(), [&](Served served) -> Task<> {
    auto connection = co_await RawConnection::open(served.address);
    co_await connection->send("GET / HTTP/1.1\r\nHost: h\r\n\r\n");
    co_await held.began.wait();
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> { co_await served.server.stop(20s); });
      // New connections are refused as soon as it stops.
      bool refused = false;
      while (!refused) {
        refused = !(co_await net::connect(served.address).result());
        co_await sleep(1ms);
      }
      held.release.set();
      const auto response = co_await connection->response();
      EXPECT_EQ(response.body, "finished");
      EXPECT_FALSE(response.keep_alive);
    });
    EXPECT_EQ(served.server.counters().open_connections, 0U);
  });
}

TEST(ServerStop, with_a_successor_an_idle_connection_may_send_a_last_request) {
  HeldRequests held;
  held.release.set();
  Event asked;
  const auto has_successor = [&asked] {
    asked.set();
    return true;
  };
  const internal::ScreenedHandler handler{[](Request&) {}, held.handler(), has_successor};
  run_served(handler, [&](Served served) -> Task<> {
    auto connection = co_await RawConnection::open(served.address);
    co_await connection->send("GET / HTTP/1.1\r\nHost: h\r\n\r\n");
    const auto first = co_await connection->response();
    EXPECT_TRUE(first.keep_alive);
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> { co_await served.server.stop(20s); });
      co_await asked.wait();
      co_await connection->send("GET / HTTP/1.1\r\nHost: h\r\n\r\n");
      const auto last = co_await connection->response();
      EXPECT_EQ(last.body, "finished");
      EXPECT_FALSE(last.keep_alive);
    });
  });
}

TEST(ServerStop, requests_in_flight_are_finished_over_http2_after_goaway) {
  HeldRequests held;
  run_served(held.handler(), [&](Served served) -> Task<> {
    auto raw = co_await RawHttp2::open(served.address);
    const std::int32_t id = raw->get("/").id();
    co_await raw->flush();
    co_await held.began.wait();
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> { co_await served.server.stop(20s); });
      co_await raw->until([&] { return raw->events.goaways.size() == 2; });
      EXPECT_EQ(raw->events.goaways[0].second, Http2Error::kNoError);
      EXPECT_EQ(raw->events.goaways[1].first, id);
      held.release.set();
      co_await raw->until([&] { return raw->seen(id).ended; });
      EXPECT_EQ(raw->seen(id).body, "finished");
      co_await raw->until_closed();
    });
    EXPECT_EQ(served.server.counters().open_connections, 0U);
  });
}

TEST(ServerStop, a_connection_that_has_sent_nothing_yet_is_answered_once) {
  HeldRequests held;
  held.release.set();
  run_served(held.handler(), [&](Served served) -> Task<> {
    auto one = co_await RawConnection::open(served.address);
    auto two = co_await RawHttp2::open(served.address);
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> { co_await served.server.stop(20s); });
      while (co_await net::connect(served.address).result()) co_await sleep(1ms);
      co_await one->send("GET / HTTP/1.1\r\nHost: h\r\n\r\n");
      const auto response = co_await one->response();
      EXPECT_EQ(response.body, "finished");
      EXPECT_FALSE(response.keep_alive);
      const std::int32_t id = two->get("/").id();
      co_await two->until([&] { return two->seen(id).ended; });
      EXPECT_EQ(two->seen(id).body, "finished");
      co_await two->until_closed();
      two.reset();
    });
    EXPECT_EQ(served.server.counters().open_connections, 0U);
  });
}

TEST(ServerStop, idle_connections_are_closed) {
  HeldRequests held;
  held.release.set();
  run_served(held.handler(), [&](Served served) -> Task<> {
    auto silent = co_await RawConnection::open(served.address);
    auto idle = co_await RawConnection::open(served.address);
    co_await idle->send("GET / HTTP/1.1\r\nHost: h\r\n\r\n");
    const auto response = co_await idle->response();
    EXPECT_TRUE(response.keep_alive);
    co_await eventually([&] { return served.server.counters().open_connections == 2; });
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> { co_await served.server.stop(20s); });
      (void)co_await idle->receive_to_end();
      (void)co_await silent->receive_to_end();
      idle.reset();
      silent.reset();
    });
    EXPECT_EQ(served.server.counters().open_connections, 0U);
  });
}

TEST(ServerStop, cancels_requests_after_shutdown_timeout) {
  HeldRequests held;
  run_served(held.handler(), [&](Served served) -> Task<> {
    auto one = co_await RawConnection::open(served.address);
    co_await one->send("GET / HTTP/1.1\r\nHost: h\r\n\r\n");
    auto two = co_await RawHttp2::open(served.address);
    two->get("/");
    co_await two->flush();
    co_await eventually([&] { return served.server.counters().requests == 2; });
    co_await served.server.stop(20ms);
    EXPECT_EQ(held.cancelled, 2);
    EXPECT_EQ(served.server.counters().open_connections, 0U);
  });
}

TEST(ServerStop, waits_for_requests_after_earlier_connections_closed) {
  HeldRequests held;
  run_served(held.handler(), [&](Served served) -> Task<> {
    auto first = co_await RawConnection::open(served.address);
    co_await eventually([&] { return served.server.counters().open_connections == 1; });
    first.reset();
    co_await eventually([&] { return served.server.counters().open_connections == 0; });
    auto connection = co_await RawConnection::open(served.address);
    co_await connection->send("GET / HTTP/1.1\r\nHost: h\r\n\r\n");
    co_await held.began.wait();
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> { co_await served.server.stop(20s); });
      co_await sleep(5ms);
      EXPECT_EQ(held.cancelled, 0);
      held.release.set();
      const auto response = co_await connection->response();
      EXPECT_EQ(response.body, "finished");
    });
  });
}

TEST(ServerStop, connection_at_max_age_closes_gracefully_and_others_are_served) {
  HeldRequests held;
  const ServerOptions options{.max_connection_age = 20ms};
  simulate_served(
      held.handler(),
      [&](Served served) -> Task<> {
        auto http1 = co_await RawConnection::open(served.address);
        co_await http1->send("GET / HTTP/1.1\r\nHost: h\r\n\r\n");
        auto http2 = co_await RawHttp2::open(served.address);
        const std::int32_t id = http2->get("/").id();
        co_await http2->until([&] { return http2->events.goaways.size() == 2; });
        EXPECT_EQ(http2->events.goaways[1], std::pair(id, Http2Error::kNoError));
        // Ages differ by a little, so the other connection may have some time left.
        co_await sleep(options.max_connection_age);
        held.release.set();
        co_await http2->until([&] { return http2->seen(id).ended; });
        EXPECT_EQ(http2->seen(id).body, "finished");
        co_await http2->until_closed();
        const auto response = co_await http1->response();
        EXPECT_EQ(response.body, "finished");
        EXPECT_FALSE(response.keep_alive);
        auto next = co_await RawConnection::open(served.address);
        co_await next->send("GET / HTTP/1.1\r\nHost: h\r\n\r\n");
        const auto answer = co_await next->response();
        EXPECT_EQ(answer.body, "finished");
      },
      options);
}

TEST(ServerStop, cancels_requests_after_max_age_grace_period) {
  HeldRequests held;
  simulate_served(held.handler(),
                  [&](Served served) -> Task<> {
                    auto raw = co_await RawHttp2::open(served.address);
                    raw->get("/");
                    co_await raw->until_closed();
                    co_await eventually([&] { return held.cancelled == 1; });
                  },
                  {.max_connection_age = 10ms, .max_connection_age_grace = 10ms});
}

TEST(ServerStop, disconnects_client_that_ignores_ping) {
  HeldRequests held;
  simulate_served(held.handler(),
                  [&](Served served) -> Task<> {
                    auto raw = co_await RawHttp2::open(served.address);
                    raw->get("/");
                    co_await raw->flush();
                    // It reads nothing from here on.
                    co_await eventually([&] { return held.cancelled == 1; });
                  },
                  {.keepalive_interval = 10ms, .keepalive_timeout = 20ms});
}

TEST(ServerStop, every_worker_serves_and_stops) {
  std::atomic<unsigned> workers_seen = 0;
  Handler handler([&](Request) -> Task<Response> {
    workers_seen.fetch_or(1U << Worker::current()->index());
    co_return text("fine");
  });
  run_served(
      handler,
      [&](Served served) -> Task<> {
        std::vector<std::unique_ptr<RawConnection>> connections;
        // The kernel spreads connections over the listeners by a hash.
        while (workers_seen != 7U) {
          connections.push_back(co_await RawConnection::open(served.address));
          co_await connections.back()->send("GET / HTTP/1.1\r\nHost: h\r\n\r\n");
          const auto response = co_await connections.back()->response();
          EXPECT_EQ(response.body, "fine");
        }
        EXPECT_EQ(served.server.counters().requests, connections.size());
        co_await served.server.stop(10s);
        EXPECT_EQ(served.server.counters().open_connections, 0U);
      },
      {}, 3);
}

TEST(ServerStop, fails_when_port_is_in_use) {
  run_limited([]() -> Task<> {
    const Handler handler = [](Request) -> Task<Response> { co_return text("x"); };
    Server first(handler);
    Server second(handler);
    const net::Address address = co_await first.listen(any_port());
    const Result<net::Address> taken = co_await second.listen(address).result();
    EXPECT_FALSE(taken);
    EXPECT_EQ(taken.error().code(), Code::kFailedPrecondition);
    co_await second.stop(1s);
    co_await first.stop(1s);
    // A stopped server releases the port.
    Server third(handler);
    (void)co_await third.listen(address);
    co_await third.stop(1s);
    const Result<net::Address> again = co_await third.listen(any_port()).result();
    EXPECT_FALSE(again);
  });
}

}  // namespace
}  // namespace skerry::http
