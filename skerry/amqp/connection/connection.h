// SPDX-License-Identifier: Apache-2.0
//
// Connection is one AMQP connection: its handshake, heartbeats and channels. A detached task on the worker that opened
// it owns the socket.
#pragma once

#include <atomic>
#include <chrono>
#include <map>
#include <memory>
#include <string>

#include "skerry/amqp/connection/session.h"
#include "skerry/amqp/connection/settings.h"

namespace skerry::amqp::internal {

/// How long a closing connection waits for the broker.
inline constexpr std::chrono::seconds kCloseTimeout{2};
/// Beyond this many shared sessions, the idle ones are closed.
inline constexpr std::size_t kMaxIdleSessions = 64;

inline Error client_closed_error() { return Error::failed_precondition("the AMQP client is closed"); }

/// Thread-safe. Stays open until close() or a failure.
class Connection {
 public:
  /// Connects and logs in. `tls` may be null.
  static Task<std::shared_ptr<Connection>> open(net::HostPort host, Settings settings,
                                                std::shared_ptr<net::TlsClient> tls);
  Connection(std::string peer, Settings settings) : peer_(std::move(peer)), settings_(std::move(settings)) {}

  bool is_open() const { return open_; }
  /// Why the connection has ended or the broker blocks it.
  std::optional<Error> problem() const;

  /// The caller closes the session.
  Result<std::shared_ptr<Session>> open_session();
  /// Returns the session that all callers with this key use, and replaces it if it has failed.
  Result<std::shared_ptr<Session>> shared_session(const std::string& key);
  /// Sends the request on a channel of its own, because a refusal closes the channel.
  Task<std::string> call(Request request);

  void close();
  /// Waits until the socket is closed.
  Event::EventWait closed() { return closed_.wait(); }

 private:
  static Task<> run(std::shared_ptr<Connection> self, std::unique_ptr<net::Stream> stream);
  Task<> read_frames(net::Stream& stream);
  Task<> write_frames(net::Stream& stream);
  Task<> exchange_heartbeats();
  Task<> limit_closing();
  /// Removes and handles the complete frames.
  Result<> on_bytes(std::string_view& bytes);

  // These require the output's mutex.
  Result<> on_method(Reader in);
  Result<> log_in(Reader& start);
  void tune(Reader& proposal);
  Result<std::shared_ptr<Session>> add_session();
  void end(const Error& error);

  const std::string peer_;
  const Settings settings_;
  const std::shared_ptr<Output> output_ = std::make_shared<Output>();
  std::atomic<bool> open_ = true;
  std::optional<Error> error_;
  std::map<std::uint16_t, std::shared_ptr<Session>> sessions_;
  std::map<std::string, std::shared_ptr<Session>> shared_sessions_;
  std::uint16_t last_channel_ = 0;
  /// Used only by the socket's worker.
  int silent_ticks_ = 0;
  bool established_ = false;
  Event handshake_ended_;
  Event closing_;
  Event closed_;
};

}  // namespace skerry::amqp::internal
