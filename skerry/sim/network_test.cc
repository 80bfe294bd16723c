// SPDX-License-Identifier: Apache-2.0
#include "skerry/sim/network.h"

#include <gtest/gtest.h>

#include <array>
#include <string>

#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/ids.h"
#include "skerry/net/listener.h"
#include "skerry/sim/seeds.h"
#include "skerry/sim/simulation.h"

namespace skerry::sim {
namespace {

using namespace std::chrono_literals;

const net::HostPort kServer{"server", 80};

Task<std::string> read_all(net::Stream* stream) {
  std::string all;
  std::array<char, 1000> buffer;
  for (;;) {
    const std::size_t size = co_await net::read_some(*stream, buffer);
    if (size == 0) co_return all;
    all.append(buffer.data(), size);
  }
}

Task<> echo(std::unique_ptr<net::Stream> stream) {
  std::array<char, 500> buffer;
  for (;;) {
    const std::size_t size = co_await net::read_some(*stream, buffer);
    if (size == 0) co_return;
    co_await net::write_all(*stream, {buffer.data(), size});
  }
}

Task<> serve_echo(Host& host) {
  auto listener = co_await net::Listener::open({host.address(80), nullptr});
  co_await with_scope([&](Scope& scope) -> Task<> {
    for (;;) {
      auto accepted = co_await listener->accept();
      scope.go([](std::unique_ptr<net::Stream> stream) -> Task<> { (void)co_await echo(std::move(stream)).result(); },
               std::move(accepted));
    }
  });
}

/// Runs the test against an echo server, with several seeds.
void beside_echo(std::function<Task<>(Simulation&, Host&)> test) {
  for_each_seed(50, [&](std::uint64_t seed) {
    Simulation simulation({.seed = seed});
    Host& server = simulation.add_host("server", serve_echo);
    const Result<> outcome = simulation.run([&]() -> Task<> {
      co_await sleep(1ms);
      co_await test(simulation, server);
    });
    EXPECT_TRUE(outcome) << outcome.error().to_string();
  });
}

TEST(SimulatedNetwork, delivers_bytes_in_order_with_backpressure) {
  beside_echo([](Simulation& simulation, Host&) -> Task<> {
    simulation.network().options().buffer_bytes = 1000;
    std::string sent;
    for (int i = 0; i < 2000; ++i) sent += std::to_string(i);
    std::string received;
    auto stream = co_await net::connect(kServer);
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        co_await net::write_all(*stream, sent);
        stream->shutdown_write();
      });
      received = co_await read_all(stream.get());
    });
    EXPECT_EQ(received, sent);
  });
}

TEST(SimulatedNetwork, a_peer_that_does_not_read_stops_the_writer) {
  beside_echo([](Simulation& simulation, Host&) -> Task<> {
    simulation.network().options().buffer_bytes = 1000;
    auto stream = co_await net::connect(kServer);
    // Both directions fill up because the echo is never read.
    const Result<> written = co_await with_timeout(1s, net::write_all(*stream, std::string(10'000, 'x'))).result();
    EXPECT_EQ(written.error().code(), Code::kDeadlineExceeded);
  });
}

TEST(SimulatedNetwork, refuses_closed_ports_and_does_not_resolve_unknown_names) {
  beside_echo([](Simulation&, Host& server) -> Task<> {
    const auto refused = co_await net::connect(server.address(81)).result();
    EXPECT_NE(refused.error().message().find("refused"), std::string::npos) << refused.error().message();
    const auto unknown = co_await net::connect(net::HostPort{"nobody", 80}).result();
    EXPECT_EQ(unknown.error().code(), Code::kNotFound);
    const auto nowhere = co_await net::connect(*net::Address::from_ip("10.9.9.9", 80)).result();
    EXPECT_EQ(nowhere.error().code(), Code::kUnavailable);
  });
}

TEST(SimulatedNetwork, port_binds_only_once_and_zero_picks_a_port) {
  const Result<> outcome = Simulation().run([]() -> Task<> {
    const net::Address any = *net::Address::from_ip("0.0.0.0", 80);
    const net::ListenAddress bound = co_await net::bind_listen_address(any);
    EXPECT_EQ(bound.address.port(), 80);
    auto listener = co_await net::Listener::open({any, nullptr});
    EXPECT_EQ(net::bind_listen_address(any).error().code(), Code::kFailedPrecondition);
    const net::ListenAddress chosen = co_await net::bind_listen_address(*net::Address::from_ip("127.0.0.1", 0));
    EXPECT_NE(chosen.address.port(), 0);
    auto stream = co_await net::connect(*net::Address::from_ip("127.0.0.1", 80));
    auto accepted = co_await listener->accept();
    EXPECT_EQ(accepted->peer_address().to_string(), stream->local_address().to_string());
  });
  EXPECT_TRUE(outcome) << outcome.error().to_string();
}

TEST(SimulatedNetwork, delivers_data_after_partition_heals) {
  beside_echo([](Simulation& simulation, Host& server) -> Task<> {
    auto stream = co_await net::connect(kServer);
    simulation.network().cut(server, simulation.test_host());
    co_await net::write_all(*stream, "ping");
    std::array<char, 10> buffer;
    const auto nothing = co_await with_timeout(10s, net::read_some(*stream, buffer)).result();
    EXPECT_EQ(nothing.error().code(), Code::kDeadlineExceeded);
    simulation.network().heal();
    std::string got;
    while (got.size() < 4) {
      const std::size_t size = co_await net::read_some(*stream, buffer);
      got.append(buffer.data(), size);
    }
    EXPECT_EQ(got, "ping");
    simulation.network().isolate(server);
    const auto silent = co_await net::connect(kServer).result();
    EXPECT_NE(silent.error().message().find("timed out"), std::string::npos) << silent.error().message();
  });
}

TEST(SimulatedNetwork, broken_connection_notifies_both_ends_and_leaks_no_stream) {
  beside_echo([](Simulation& simulation, Host& server) -> Task<> {
    auto stream = co_await net::connect(kServer);
    co_await sleep(10ms);
    EXPECT_EQ(simulation.network().open_streams(server), 1U);
    simulation.network().break_connections(server);
    std::array<char, 10> buffer;
    const auto broken = co_await net::read_some(*stream, buffer).result();
    EXPECT_EQ(broken.error().code(), Code::kUnavailable);
    co_await sleep(10ms);
    EXPECT_EQ(simulation.network().open_streams(server), 0U);
    EXPECT_EQ(simulation.network().open_streams(simulation.test_host()), 1U);
    stream.reset();
    EXPECT_EQ(simulation.network().open_streams(simulation.test_host()), 0U);
  });
}

TEST(SimulatedNetwork, data_sent_to_closed_end_triggers_reset) {
  const Result<> outcome = Simulation().run([]() -> Task<> {
    auto listener = co_await net::Listener::open({*net::Address::from_ip("127.0.0.1", 80), nullptr});
    auto stream = co_await net::connect(*net::Address::from_ip("127.0.0.1", 80));
    auto accepted = co_await listener->accept();
    accepted.reset();
    const std::string rest = co_await read_all(stream.get());
    EXPECT_EQ(rest, "");
    co_await net::write_all(*stream, "too late");
    co_await sleep(10ms);
    const auto broken = co_await net::write_all(*stream, "again").result();
    EXPECT_EQ(broken.error().code(), Code::kUnavailable);
  });
  EXPECT_TRUE(outcome) << outcome.error().to_string();
}

}  // namespace
}  // namespace skerry::sim
