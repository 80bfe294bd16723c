// SPDX-License-Identifier: Apache-2.0
//
// PooledSession is a connection to a database server, as the pool sees it. For one task at a time, which must call
// attach() first. A cancelled call leaves the session busy until recover().
#pragma once

#include <chrono>

#include "skerry/base/clock.h"
#include "skerry/sql/pool/host.h"
#include "skerry/sql/pool/socket_watch.h"

namespace skerry::sql::internal {

class PooledSession {
 public:
  using Timeout = std::chrono::milliseconds;

  explicit PooledSession(Host host) : host_(std::move(host)) {}
  virtual ~PooledSession() = default;

  /// Moves the session to this worker and reads what arrived while it was idle. Fails if the server has closed it.
  virtual Result<> attach() = 0;
  virtual Task<> ping(Timeout timeout) = 0;
  /// Stops a running statement and rolls back. If that takes a cancel request, the session is not reusable afterwards,
  /// because a late request could hit another statement.
  virtual Task<> recover(Timeout timeout) = 0;
  virtual bool in_transaction() const = 0;
  virtual std::string_view database() const = 0;
  /// OpenTelemetry's db.system.name.
  virtual std::string_view system_name() const = 0;

  /// A request has been sent and not answered in full.
  bool busy() const { return busy_; }
  bool lost() const { return lost_; }
  bool reusable() const { return !lost_ && !retired_ && !busy_ && !in_transaction(); }
  /// Keeps the session from being reused.
  void retire() { retired_ = true; }

  SocketWatch& watch() { return watch_; }
  const Host& host() const { return host_; }
  std::chrono::steady_clock::time_point opened_at() const { return opened_at_; }

 protected:
  /// An abandoned statement that ends within this time needs no cancel request and no new connection.
  static constexpr Timeout kCancelDelay{10};

  const Host host_;
  const std::chrono::steady_clock::time_point opened_at_ = steady_now();
  SocketWatch watch_;
  bool busy_ = false;
  bool lost_ = false;
  bool retired_ = false;
};

}  // namespace skerry::sql::internal
