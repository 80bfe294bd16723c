// SPDX-License-Identifier: Apache-2.0
//
// The samples from this module's public headers, with the declarations they need. Compiled, but never linked or run.
#include <gtest/gtest.h>

#include <cstdint>

#include "skerry/net/stream.h"
#include "skerry/sim/host.h"
#include "skerry/sim/network.h"
#include "skerry/sim/seeds.h"
#include "skerry/sim/simulation.h"

using namespace skerry;

namespace host_header {

Task<> serve(disk::Disk&, net::Address);

void host_sample(sim::Simulation& simulation) {
  sim::Host& server =
      simulation.add_host("server", [](sim::Host& host) -> Task<> { co_await serve(host.disk(), host.address(80)); });
  server.crash();
  server.start();
}

}  // namespace host_header

Task<> serve(sim::Host&);
Task<> send_requests();

void network_sample(sim::Simulation& simulation, sim::Host& server, sim::Host& client) {
  simulation.network().cut(server, client);
  simulation.network().heal();
}

void simulation_sample(std::uint64_t seed) {
  sim::Simulation simulation({.seed = seed});
  sim::Host& server = simulation.add_host("server", serve);
  Result<> outcome = simulation.run([&]() -> Task<> {
    auto stream = co_await net::connect(net::HostPort{"server", 80});
    server.crash();
  });
}

TEST(Pool, handles_each_request_once) {
  sim::for_each_seed(1000, [](std::uint64_t seed) {
    sim::Simulation simulation({.seed = seed});
    EXPECT_TRUE(simulation.run(send_requests));
  });
}
