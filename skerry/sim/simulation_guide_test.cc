// SPDX-License-Identifier: Apache-2.0
//
// The samples of docs/reference/simulation.md.
#include <gtest/gtest.h>

#include <array>
#include <memory>

#include "skerry/async/blocking.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/ids.h"
#include "skerry/net/listener.h"
#include "skerry/sim/seeds.h"
#include "skerry/sim/simulation.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;

Result<std::unique_ptr<disk::File>> open_book(disk::Disk& disk) {
  if (auto book = disk.open("visitors")) return book;
  auto book = disk.create("visitors");
  // The name of a new file stays only once its directory is synced.
  if (Result<> synced = disk.sync_directory("."); !synced) return fail(std::move(synced));
  return book;
}

/// Records each visitor in a book, and greets them once the entry is durable.
Task<> greet_visitors(sim::Host& host) {
  const std::unique_ptr<disk::File> book = co_await blocking([&] { return open_book(host.disk()); });
  const std::unique_ptr<net::Listener> listener = co_await net::Listener::open({host.address(80), nullptr});
  for (;;) {
    const std::unique_ptr<net::Stream> visitor = co_await listener->accept();
    co_await blocking([&] { return book->append("x"); });
    co_await blocking([&] { return book->sync(); });
    (void)co_await net::write_all(*visitor, "hello").result();
  }
}

/// True when the server has greeted.
Task<bool> visit() {
  const std::unique_ptr<net::Stream> stream = co_await net::connect(net::HostPort{"server", 80});
  std::array<char, 5> greeting;
  const std::size_t size = co_await net::read_some(*stream, greeting);
  co_return size > 0;
}

TEST(SimulationGuide, no_greeted_visitor_is_forgotten) {
  sim::for_each_seed(300, [](std::uint64_t seed) {
    sim::Simulation simulation({.seed = seed});
    sim::Host& server = simulation.add_host("server", greet_visitors);
    const Result<> outcome = simulation.run([&]() -> Task<> {
      std::uint64_t greeted = 0;
      for (int visitor = 0; visitor < 30; ++visitor) {
        // The power fails at one of the next disk changes.
        if (random_below(4) == 0) server.disk().crash_after(static_cast<int>(random_below(4)));
        const Result<bool> answer = co_await with_timeout(1s, visit()).result();
        if (answer && *answer) ++greeted;
        server.start();
      }
      server.crash();
      EXPECT_GE(server.disk().size("visitors").value_or(0), greeted);
    });
    EXPECT_TRUE(outcome) << outcome.error().to_string();
  });
}

}  // namespace
}  // namespace skerry
