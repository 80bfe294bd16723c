// SPDX-License-Identifier: Apache-2.0
//
// One worker's connections to one server: a shared one, and a pool of dedicated ones for commands that block or change
// the connection's state. While the server is down, calls fail at once and single attempts probe it with backoff.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "skerry/redis/client/connection.h"
#include "skerry/resilience/backoff.h"

namespace skerry::redis::internal {

class Node : public std::enable_shared_from_this<Node> {
 public:
  /// The exclusive use of a dedicated connection.
  class Lease {
   public:
    Lease(std::shared_ptr<Node> node, std::shared_ptr<Connection> connection);
    /// Closes the connection unless it was marked as reusable. Closing also ends a blocking command on the server.
    ~Lease();
    Lease(const Lease&) = delete;
    Lease& operator=(const Lease&) = delete;

    Connection& connection() const { return *connection_; }
    void mark_reusable() { reusable_ = true; }

   private:
    const std::shared_ptr<Node> node_;
    const std::shared_ptr<Connection> connection_;
    bool reusable_ = false;
  };

  Node(std::shared_ptr<const Settings> settings, net::HostPort address, ServerRole role);

  const net::HostPort& address() const { return address_; }
  /// The shared connection, or null if it has to be opened first.
  Connection* ready_connection() const { return shared_ && shared_->is_ready() ? shared_.get() : nullptr; }
  /// Sends the batch on the shared connection, which it opens if necessary.
  Task<> send(Batch batch);
  /// Waits up to the timeout if all dedicated connections are in use.
  Task<std::unique_ptr<Lease>> lease();
  /// Makes later calls use new connections.
  void reconnect();
  /// For a server that is no longer a primary: closes the dedicated connections, and fails the calls that have not been
  /// sent yet, so that they can go to its successor.
  void abandon();

 private:
  /// Forgets a closed shared connection, and records what it says about the server.
  void note_closure();

  const std::shared_ptr<const Settings> settings_;
  const net::HostPort address_;
  const ServerRole role_;
  std::shared_ptr<Connection> shared_;
  Connection::TimePoint opened_at_;
  /// Why the server was down before the current attempt.
  std::optional<Error> outage_;
  Connection::TimePoint next_attempt_;
  Backoff backoff_;
  std::vector<std::shared_ptr<Connection>> idle_;
  std::set<std::shared_ptr<Connection>> leased_;
  Semaphore free_leases_;
  std::uint64_t times_abandoned_ = 0;
};

}  // namespace skerry::redis::internal
