// SPDX-License-Identifier: Apache-2.0
//
// Connector opens sessions to the right host: the one that accepts writes, or the replicas in turn. Thread-safe.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <vector>

#include "skerry/net/dns_cache.h"
#include "skerry/sql/postgres/session.h"
#include "skerry/sql/postgres/timelines.h"

namespace skerry::sql::internal::postgres {

enum class Role : std::uint8_t { kPrimary, kReplica };

class Connector {
 public:
  /// Fails with INVALID_ARGUMENT for a malformed URL.
  static Result<std::shared_ptr<Connector>> make(DatabaseOptions options, Role role);

  /// Tries each address of each host once. Replicas come first, and the primary stands in if none is reachable.
  Task<std::unique_ptr<Session>> connect();
  /// Repeats attempt() while the servers are down or full, up to the acquire timeout. Fails with UNAVAILABLE or
  /// RESOURCE_EXHAUSTED, because a code such as UNAUTHENTICATED would blame the client of a running service.
  Task<> keep_trying(std::function<Task<>()> attempt) const;

  /// Whether both connect to the same hosts, database and schema.
  bool has_same_target(const Connector& other) const;
  /// Shares what `previous` knows of failovers. Call it before the first connect().
  void succeed(const Connector& previous) { timelines_ = previous.timelines_; }
  const Timelines& timelines() const { return *timelines_; }

  const DatabaseOptions& options() const { return options_; }
  Role role() const { return replicas_.empty() ? Role::kPrimary : Role::kReplica; }
  std::string_view role_name() const { return role() == Role::kPrimary ? "primary" : "replica"; }

 private:
  Connector(DatabaseOptions options, std::vector<Host> primaries, std::vector<Host> replicas);
  Task<std::unique_ptr<Session>> connect_to(Host host);
  Task<std::unique_ptr<Session>> open_session(Host host);

  const DatabaseOptions options_;
  const std::vector<Host> primaries_;
  const std::vector<Host> replicas_;
  std::atomic<std::size_t> last_primary_{0};
  std::atomic<std::size_t> next_replica_;
  net::DnsCache names_;
  std::shared_ptr<Timelines> timelines_ = std::make_shared<Timelines>();
};

}  // namespace skerry::sql::internal::postgres
