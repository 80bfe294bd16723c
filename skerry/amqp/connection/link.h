// SPDX-License-Identifier: Apache-2.0
//
// Link provides a connection on demand: it tries the hosts in turn and restores the client's declarations.
#pragma once

#include <memory>
#include <mutex>
#include <optional>

#include "skerry/amqp/connection/connection.h"
#include "skerry/amqp/connection/declarations.h"
#include "skerry/async/timeout.h"
#include "skerry/resilience/backoff.h"

namespace skerry::amqp::internal {

inline constexpr BackoffPolicy kReconnectBackoff{.first = std::chrono::milliseconds(20),
                                                 .max = std::chrono::seconds(1)};

/// Thread-safe.
class Link : public std::enable_shared_from_this<Link> {
 public:
  enum class Role : std::uint8_t { kMain, kPublishing };

  Link(Settings settings, std::shared_ptr<net::TlsClient> tls, std::shared_ptr<Declarations> declarations, Role role);
  ~Link();

  /// Returns the open connection, or null.
  std::shared_ptr<Connection> current() const;
  /// Waits for an open connection. Fails only for reasons that waiting does not cure.
  Task<std::shared_ptr<Connection>> connection();
  Declarations& declarations() const { return *declarations_; }
  /// Applies the client's timeout, reports what the task was waiting for, and keeps its error from a service's clients.
  template <class T>
  Task<T> bounded(Task<T> task) {
    Result<T> result = co_await with_timeout(settings_.timeout, std::move(task)).result();
    if (!result) co_await error_for_caller(result.error());
    co_return co_await std::move(result);
  }
  Task<> close();

 private:
  /// One pass over the hosts. It runs detached, so that callers with short deadlines cannot keep it from finishing.
  struct Attempt {
    Event ended;
    Result<> outcome;
  };

  Result<std::shared_ptr<Attempt>> join_attempt();
  static Task<> run_attempt(std::shared_ptr<Link> self, std::shared_ptr<Attempt> attempt);
  Task<> connect_to(net::HostPort host);
  Task<> restore_declarations(Connection& connection);
  Error error_for_caller(Error error) const;
  Error timeout_error() const;

  const Settings settings_;
  const std::shared_ptr<net::TlsClient> tls_;
  const std::shared_ptr<Declarations> declarations_;
  const Role role_;

  // Used only by the running attempt.
  std::size_t next_host_ = 0;
  std::uint32_t failed_attempts_ = 0;

  mutable std::mutex mutex_;
  std::shared_ptr<Connection> connection_;
  std::shared_ptr<Attempt> attempt_;
  std::optional<Error> connect_error_;
  bool closed_ = false;
};

}  // namespace skerry::amqp::internal
