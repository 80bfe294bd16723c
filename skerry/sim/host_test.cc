// SPDX-License-Identifier: Apache-2.0
#include "skerry/sim/host.h"

#include <gtest/gtest.h>

#include <array>
#include <string>

#include "skerry/async/blocking.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/defer.h"
#include "skerry/net/listener.h"
#include "skerry/sim/seeds.h"
#include "skerry/sim/simulation.h"

namespace skerry::sim {
namespace {

using namespace std::chrono_literals;

TEST(SimulatedHost, a_crash_ends_its_tasks_before_it_returns) {
  int alive = 0;
  Simulation simulation;
  Host& host = simulation.add_host("host", [&](Host&) -> Task<> {
    ++alive;
    const Defer gone([&] { --alive; });
    // Cleanup runs on the host's private clock; no time passes elsewhere.
    co_await shielded(1h, []() -> Task<> { co_await sleep(30min); }());
    co_await sleep(24h);
  });
  const Result<> outcome = simulation.run([&]() -> Task<> {
    co_await sleep(1ms);
    EXPECT_EQ(alive, 1);
    const auto now = steady_now();
    host.crash();
    EXPECT_EQ(alive, 0);
    EXPECT_FALSE(host.is_up());
    host.start();
    co_await sleep(1ms);
    EXPECT_EQ(alive, 1);
    EXPECT_LE(steady_now() - now, 2ms);
  });
  EXPECT_TRUE(outcome) << outcome.error().to_string();
  EXPECT_EQ(alive, 0);
}

/// Writes one file and syncs it, and another that is not synced.
Task<> write_two_files(Host& host) {
  co_await blocking([&disk = host.disk()]() -> Result<> {
    for (const char* name : {"synced", "not-synced"}) {
      auto file = disk.create(name);
      if (!file) return {};
      (void)(*file)->append("bytes");
      if (std::string(name) == "synced") {
        (void)(*file)->sync();
        (void)disk.sync_directory(".");
      }
    }
    return {};
  });
}

TEST(SimulatedHost, loses_unsynced_data_on_power_loss_but_not_on_kill) {
  int lost = 0;
  for_each_seed(50, [&](std::uint64_t seed) {
    Simulation simulation({.seed = seed});
    Host& host = simulation.add_host("host", write_two_files);
    (void)simulation.run([&]() -> Task<> {
      co_await sleep(10ms);
      host.kill();
      EXPECT_EQ(host.disk().size("not-synced").value_or(0), 5U);
      host.start();
      co_await sleep(10ms);
      host.crash();
      EXPECT_EQ(host.disk().read("synced", 0, 10).value_or("lost"), "bytes");
      lost += host.disk().read("not-synced", 0, 10).value_or("") != "bytes";
    });
  });
  EXPECT_GT(lost, 0);
}

TEST(SimulatedHost, crashes_at_the_configured_disk_change) {
  Simulation simulation;
  Host& host = simulation.add_host("host", write_two_files);
  host.disk().crash_after(1);
  const Result<> outcome = simulation.run([&]() -> Task<> {
    co_await sleep(10ms);
    EXPECT_FALSE(host.is_up());
  });
  EXPECT_TRUE(outcome) << outcome.error().to_string();
}

/// Accepts one connection and keeps it.
Task<> hold_connection(Host& host) {
  auto listener = co_await net::Listener::open({host.address(80), nullptr});
  auto stream = co_await listener->accept();
  co_await sleep(1000h);
}

TEST(SimulatedHost, peers_detect_crash_only_on_next_send) {
  for_each_seed(50, [](std::uint64_t seed) {
    Simulation simulation({.seed = seed});
    Host& host = simulation.add_host("host", hold_connection);
    const Result<> outcome = simulation.run([&]() -> Task<> {
      co_await sleep(1ms);
      auto stream = co_await net::connect(net::HostPort{"host", 80});
      co_await sleep(10ms);
      host.crash();
      std::array<char, 10> buffer;
      const auto silent = co_await with_timeout(1h, net::read_some(*stream, buffer)).result();
      EXPECT_EQ(silent.error().code(), Code::kDeadlineExceeded);
      host.start();
      co_await net::write_all(*stream, "hello?");
      const auto broken = co_await net::read_some(*stream, buffer).result();
      EXPECT_EQ(broken.error().code(), Code::kUnavailable);
    });
    EXPECT_TRUE(outcome) << outcome.error().to_string();
  });
}

TEST(SimulatedHost, peers_see_their_connections_break_when_the_process_is_killed) {
  Simulation simulation;
  Host& host = simulation.add_host("host", hold_connection);
  const Result<> outcome = simulation.run([&]() -> Task<> {
    co_await sleep(1ms);
    auto stream = co_await net::connect(net::HostPort{"host", 80});
    co_await sleep(10ms);
    host.kill();
    std::array<char, 10> buffer;
    const auto broken = co_await net::read_some(*stream, buffer).result();
    EXPECT_EQ(broken.error().code(), Code::kUnavailable);
    const auto refused = co_await with_timeout(1s, net::connect(net::HostPort{"host", 80})).result();
    EXPECT_FALSE(refused);
  });
  EXPECT_TRUE(outcome) << outcome.error().to_string();
}

TEST(SimulatedHost, makes_no_progress_while_paused) {
  int ticks = 0;
  Simulation simulation;
  Host& host = simulation.add_host("host", [&](Host&) -> Task<> {
    for (;; ++ticks) co_await sleep(1s);
  });
  const Result<> outcome = simulation.run([&]() -> Task<> {
    co_await sleep(10s);
    const int before = ticks;
    EXPECT_GT(before, 8);
    host.pause();
    co_await sleep(10s);
    EXPECT_EQ(ticks, before);
    host.resume();
    co_await sleep(5s);
    EXPECT_GT(ticks, before);
  });
  EXPECT_TRUE(outcome) << outcome.error().to_string();
}

TEST(SimulatedHost, has_its_own_wall_clock) {
  std::chrono::system_clock::time_point date;
  Simulation simulation;
  Host& host = simulation.add_host("host", [&](Host&) -> Task<> {
    co_await sleep(1ms);
    date = system_now();
  });
  host.set_date_error(-1h);
  (void)simulation.run([&]() -> Task<> {
    co_await sleep(10ms);
    EXPECT_LT(date, system_now() - 59min);
  });
}

}  // namespace
}  // namespace skerry::sim
