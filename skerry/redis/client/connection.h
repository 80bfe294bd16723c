// SPDX-License-Identifier: Apache-2.0
//
// One pipelined connection to a server, used on one worker. Tasks append commands to a buffer and wait in a queue. The
// writer runs after all tasks that are ready, so their commands leave in one system call. A connection never reopens.
#pragma once

#include <chrono>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "skerry/async/sync.h"
#include "skerry/redis/client/settings.h"
#include "skerry/redis/command.h"
#include "skerry/redis/reply.h"

namespace skerry::redis::internal {

enum class ServerRole : std::uint8_t { kData, kSentinel };

/// Commands that are sent back to back, and the places for their replies.
struct Batch {
  std::span<const Command> commands;
  std::span<Reply> replies;
  /// Extends the timeout.
  std::chrono::milliseconds block_time{0};
  /// Sends ASKING first, after an ASK redirection.
  bool asking = false;
  /// Makes the connection queue published messages from now on.
  bool subscribes = false;
  /// The replies are stored even after a cancellation, so their places must outlive the connection's next close().
  bool pops = false;
};

class Connection {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  class Exchange;

  /// Starts to connect in a task of its own, which keeps the object alive until it is closed.
  static std::shared_ptr<Connection> open(std::shared_ptr<const Settings> settings, net::HostPort address,
                                          ServerRole role);
  Connection(std::shared_ptr<const Settings> settings, net::HostPort address, ServerRole role);

  /// Waits for the handshake, at most for the timeout. The caller keeps the connection alive.
  Task<> wait_until_ready();
  /// Awaiting the result sends the batch, which must not be empty, and returns a Result<>. An error reply is a success.
  Exchange exchange(const Batch& batch);
  /// Returns the next published message. Fails once the connection is closed and no message is left.
  Task<Reply> next_message();
  void close(Error reason);
  /// Takes the connection out of service, and closes it after the outstanding replies.
  void retire();

  bool is_ready() const { return was_ready_ && !error_; }
  bool was_ready() const { return was_ready_; }
  bool is_idle() const { return pending_.empty(); }
  /// The reply to CLIENT ID, which precedes the first batch that pops. Null until it has arrived.
  const Reply& id() const { return id_; }
  /// Why the connection was closed.
  const std::optional<Error>& error() const { return error_; }
  /// Whether a closed connection found the server down: it could not be opened, or the server stopped responding.
  bool found_server_down() const { return !was_ready_ || timed_out_; }
  TimePoint closed_at() const { return closed_at_; }

 private:
  struct Pending {
    /// Null if nobody waits for the replies.
    Exchange* exchange;
    std::size_t missing_replies;
    /// Empty if the replies are dropped.
    std::span<Reply> replies;
  };

  static Task<> run(std::shared_ptr<Connection> self);
  Task<> serve();
  Task<std::unique_ptr<net::Stream>> connect();
  Task<> shake_hands();
  Task<> read_replies(net::Stream& stream);
  Task<> write_commands(net::Stream& stream);
  Task<> watch_silence();
  Result<> check_capacity() const;
  Pending& enqueue(std::span<const Command> commands, std::span<Reply> replies, Exchange* exchange);
  void send_and_forget(std::string_view name);
  void ask_for_id();
  void dispatch(Reply& reply);
  void queue_message(Reply& message);

  const std::shared_ptr<const Settings> settings_;
  const net::HostPort address_;
  const ServerRole role_;
  Reply id_;
  std::string unsent_;
  std::deque<Pending> pending_;
  std::deque<Reply> messages_;
  std::size_t message_bytes_ = 0;
  Event has_unsent_;
  Event has_messages_;
  Event ready_or_closed_;
  Event closed_;
  /// When bytes last arrived, or the connection stopped being idle.
  TimePoint active_at_;
  TimePoint closed_at_;
  std::chrono::milliseconds block_time_{0};
  std::optional<Error> error_;
  bool was_ready_ = false;
  bool timed_out_ = false;
  bool subscribed_ = false;
  bool retired_ = false;
};

class [[nodiscard]] Connection::Exchange final : public skerry::internal::Wait {
 public:
  Exchange(Connection& connection, const Batch& batch) : Wait("Redis reply"), connection_(connection), batch_(batch) {}

  bool await_ready() const noexcept { return false; }
  template <class P>
  std::coroutine_handle<> await_suspend(std::coroutine_handle<P> frame) {
    return suspend(&frame.promise());
  }
  Result<> await_resume() noexcept { return std::move(result_); }
  bool cancel() noexcept override;

 private:
  friend class Connection;
  std::coroutine_handle<> suspend(skerry::internal::PromiseBase* frame);
  void wake();

  Connection& connection_;
  const Batch& batch_;
  Pending* pending_ = nullptr;
  skerry::internal::Fiber* fiber_ = nullptr;
  Result<> result_;
};

inline Connection::Exchange Connection::exchange(const Batch& batch) { return {*this, batch}; }

}  // namespace skerry::redis::internal
