// SPDX-License-Identifier: Apache-2.0
//
// Decides which sentinels or cluster nodes a worker asks for the topology, in which order, and which of them it waits
// for. Does no I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <vector>

#include "skerry/net/address.h"

namespace skerry::redis::internal {

class Informants {
 public:
  struct Question {
    net::HostPort server;
    /// Whether the round goes on to the next server after a short wait.
    bool is_brief = false;
  };
  struct CrossCheck {
    net::HostPort sentinel;
    /// Whether the round waits for the answer.
    bool is_awaited = false;
    friend bool operator==(const CrossCheck&, const CrossCheck&) = default;
  };

  explicit Informants(std::vector<net::HostPort> seeds);

  /// Replaces all informants but the seeds.
  void learn(std::set<net::HostPort> servers);
  /// Makes the next round ask this server first.
  void prefer(const net::HostPort& server);
  /// Makes the next round ask this server last.
  void doubt(const net::HostPort& server) { doubted_ = server; }

  void begin_round(std::uint64_t random);
  /// Returns nullopt once the round has tried all servers.
  std::optional<Question> next();

  /// Returns the other sentinels, except those whose previous cross-check is still running.
  std::vector<CrossCheck> begin_cross_checks(const net::HostPort& answered);
  void end_cross_check(const net::HostPort& sentinel, bool failed);

 private:
  const std::vector<net::HostPort> seeds_;
  std::deque<net::HostPort> order_;
  std::optional<net::HostPort> doubted_;
  std::size_t left_in_round_ = 0;
  bool seeks_second_opinion_ = false;
  /// The sentinels with a running cross-check, and those whose last one failed.
  std::set<net::HostPort> checking_;
  std::set<net::HostPort> failing_;
};

}  // namespace skerry::redis::internal
