// SPDX-License-Identifier: Apache-2.0
#include "skerry/net/happy_eyeballs.h"

#include <gtest/gtest.h>

#include "skerry/async/sleep.h"
#include "skerry/async/sync.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/net/listener.h"
#include "skerry/sim/simulation.h"

namespace skerry::net {
namespace {

using namespace std::chrono_literals;

std::vector<Address> addresses(std::initializer_list<std::string> ips) {
  std::vector<Address> made;
  for (const std::string& ip : ips) made.push_back(*Address::from_ip(ip, 80));
  return made;
}

std::vector<std::string> mixed(std::initializer_list<std::string> ips) {
  std::vector<std::string> order;
  for (const Address& address : interleave_families(addresses(ips))) order.push_back(address.ip());
  return order;
}

TEST(HappyEyeballs, interleaves_families_starting_with_the_first_address) {
  using Order = std::vector<std::string>;
  EXPECT_EQ(mixed({"::1", "::2", "::3", "10.0.0.1", "10.0.0.2"}), (Order{"::1", "10.0.0.1", "::2", "10.0.0.2", "::3"}));
  EXPECT_EQ(mixed({"10.0.0.1", "::1", "::2"}), (Order{"10.0.0.1", "::1", "::2"}));
  EXPECT_EQ(mixed({}), Order{});
}

/// Two simulated hosts: a healthy one, and one that a test may make unreachable.
struct TwoHosts {
  sim::Simulation simulation{{.seed = 1}};
  sim::Host& broken = simulation.add_host("broken", listen);
  sim::Host& healthy = simulation.add_host("healthy", listen);

  static Task<> listen(sim::Host& host) {
    const std::unique_ptr<Listener> listener = co_await Listener::open({host.address(80), nullptr});
    Event never;
    co_await never.wait();
  }
  void run(std::function<Task<>()> test) {
    const Result<> outcome = simulation.run(std::move(test));
    EXPECT_TRUE(outcome) << outcome.error().to_string();
  }
  /// Connects to the healthy host and checks that no other connection remains. Returns the elapsed simulated time,
  /// which does not depend on the machine's load.
  Task<std::chrono::nanoseconds> reach(std::vector<Address> to) {
    const auto began = steady_now();
    const std::unique_ptr<Stream> stream = co_await connect_any(std::move(to));
    EXPECT_EQ(stream->peer_address().ip(), healthy.address(80).ip());
    EXPECT_EQ(simulation.network().open_streams(simulation.test_host()), 1U);
    co_return steady_now() - began;
  }
};

TEST(HappyEyeballs, an_unreachable_address_costs_the_attempt_delay) {
  TwoHosts hosts;
  hosts.run([&]() -> Task<> {
    co_await sleep(1s);
    hosts.simulation.network().isolate(hosts.broken);
    const auto simulated_time = co_await hosts.reach({hosts.broken.address(80), hosts.healthy.address(80)});
    EXPECT_GE(simulated_time, kConnectAttemptDelay);
    EXPECT_LT(simulated_time, 2 * kConnectAttemptDelay);
  });
}

TEST(HappyEyeballs, tries_next_address_immediately_after_refusal) {
  TwoHosts hosts;
  hosts.run([&]() -> Task<> {
    co_await sleep(1s);
    const auto simulated_time = co_await hosts.reach({hosts.broken.address(81), hosts.healthy.address(80)});
    EXPECT_LT(simulated_time, kConnectAttemptDelay);
  });
}

TEST(HappyEyeballs, returns_the_last_error_when_all_attempts_fail) {
  TwoHosts hosts;
  hosts.run([&]() -> Task<> {
    co_await sleep(1s);
    const Result<std::unique_ptr<Stream>> refused =
        co_await connect_any({hosts.broken.address(81), hosts.healthy.address(82)}).result();
    EXPECT_FALSE(refused);
    if (!refused) {
      EXPECT_EQ(refused.error().code(), Code::kUnavailable);
    }
    hosts.simulation.network().isolate(hosts.broken);
    const std::vector<Address> isolated{hosts.broken.address(80), hosts.broken.address(81)};
    const auto late = co_await with_timeout(1s, connect_any(isolated)).result();
    EXPECT_FALSE(late);
    if (!late) {
      EXPECT_EQ(late.error().code(), Code::kDeadlineExceeded);
    }
    const Result<std::unique_ptr<Stream>> nowhere = co_await connect_any({}).result();
    EXPECT_FALSE(nowhere);
  });
}

}  // namespace
}  // namespace skerry::net
