// SPDX-License-Identifier: Apache-2.0
//
// A model of a Redis cluster, or of replicated servers and their sentinels, on simulated hosts. The servers speak RESP2
// to the client over the simulated network. What they would agree on among themselves, the test decides.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "skerry/net/stream.h"
#include "skerry/redis/reply.h"
#include "skerry/sim/simulation.h"

namespace skerry::redis {

class RedisModel {
 public:
  /// Without a cluster, the first kSentinels servers are the sentinels.
  static constexpr std::size_t kServers = 6;
  static constexpr std::size_t kSentinels = 3;
  static constexpr std::size_t kRanges = 4;

  struct Configuration {
    /// The primary of each range of slots. With sentinels, all ranges have the same.
    std::array<std::size_t, kRanges> primaries{};
    int epoch = 1;
  };
  struct Server {
    sim::Host* host = nullptr;
    Configuration known;
    /// Cut off from the other servers but not from the client, so that it learns nothing.
    bool is_separated = false;
    bool is_killed = false;
  };
  struct Migration {
    std::size_t range = 0;
    std::size_t target = 0;
    std::set<std::string> moved_keys = {};
  };

  RedisModel(sim::Simulation& simulation, bool is_cluster);

  std::string url() const;
  static std::size_t range_of(std::string_view key);
  std::size_t primary_of(std::string_view key) const { return current.primaries.at(range_of(key)); }
  /// Gives the slots of `primary` to a running server that has none, and tells all servers.
  void fail_over(std::size_t primary);
  /// Tells the current configuration to all servers that are not separated.
  void gossip();
  /// Ends the server's process. Its host stays up, and refuses connections.
  void kill(std::size_t server);

  std::array<Server, kServers> servers;
  Configuration current;
  std::optional<Migration> migration;
  /// For each value, the servers that ran a SET with it.
  std::map<std::string, std::vector<std::size_t>> writes;
  int moved_replies = 0;
  int ask_replies = 0;

 private:
  Task<> listen(std::size_t server, sim::Host& host);
  Task<> converse(std::size_t server, std::unique_ptr<net::Stream> stream);
  /// GET returns its key, and BLPOP never returns.
  std::string answer(std::size_t server, const Reply& command, bool asking);
  std::optional<std::string> cluster_refusal(std::size_t server, const std::string& key, bool asking);

  const bool is_cluster_;
};

}  // namespace skerry::redis
