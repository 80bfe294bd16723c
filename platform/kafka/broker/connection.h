// SPDX-License-Identifier: Apache-2.0
//
// Connection serves one client. Requests are started in order, and responses are sent in the same order. A waiting
// request (Produce for the disk, Fetch for records, JoinGroup for other members) delays later responses, but not the
// processing of later requests.
//
//   Connection connection(broker, std::move(stream));
//   co_await connection.run(draining);       // until the client closes, or sends an invalid request
//
// Everything stays on the worker that accepted the connection.
#pragma once

#include <chrono>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "platform/kafka/broker/broker.h"
#include "platform/kafka/broker/dispatch.h"
#include "platform/kafka/broker/frame_reader.h"
#include "skerry/async/scope.h"
#include "skerry/async/sync.h"
#include "skerry/net/stream.h"

namespace skerry::platform::kafka {

/// Maximum in-flight requests per connection. Reading pauses at this limit.
inline constexpr std::size_t kMaxOutstandingRequests = 256;
/// The same limit in frame bytes. One request of any size may exceed it.
inline constexpr std::size_t kMaxOutstandingBytes = std::size_t{32} << 20;
/// A connection without a request for this long is closed (Kafka's connections.max.idle.ms).
inline constexpr std::chrono::minutes kIdleLimit{10};
/// A client that does not read kWritePieceBytes within kWriteLimit is considered dead.
inline constexpr std::size_t kWritePieceBytes = std::size_t{1} << 20;
inline constexpr std::chrono::seconds kWriteLimit{60};
/// If the broker requires a login, a connection has this long for it, and until then sends only frames of this size.
inline constexpr std::chrono::seconds kLoginTimeout{60};
inline constexpr std::int32_t kMaxLoginFrameBytes = 64 * 1024;

class Connection {
 public:
  /// The broker outlives the connection.
  Connection(Broker& broker, std::unique_ptr<net::Stream> stream);
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  /// Serves until the client disconnects, misbehaves or idles out, or `draining` is set. Draining stops reading and
  /// first completes the requests that cannot block indefinitely. Returns immediately on cancellation. Call only once.
  /// The event must outlive the task.
  Task<> run(Event& draining);

 private:
  /// A slot in the ordered response queue.
  struct Reply {
    std::string frame;
    bool is_complete = false;
    std::size_t request_bytes = 0;
    /// As in Kafka, the next Fetch does not start until this one completes, so a client cannot make the broker buffer
    /// many maximum-size responses.
    bool is_fetch = false;
    /// May block indefinitely.
    bool is_parked = false;
    const protocol::Api* api = nullptr;
    std::chrono::steady_clock::time_point since;
  };

  Task<> read_until(Event& draining, Scope& scope);
  Task<> read_requests(Scope& scope);
  Task<> log_in(Scope& scope);
  Task<> take_login_frame(Scope& scope, std::string frame);
  Task<> answer_bare_message(std::string message);
  Task<> check_login();
  Task<std::optional<std::string>> next_frame();
  Task<> begin_one(Scope& scope, std::string frame);
  Task<> complete_later(std::shared_ptr<Reply> reply, Task<std::string> rest);
  void complete(Reply& reply, std::string frame);
  Task<> write_replies();
  /// Pops the ready replies from the front of the queue and returns their bytes.
  std::string take_ready();
  Caller caller_of(const protocol::RequestHead& head);
  Task<> wait_for_room(std::size_t bytes);
  std::size_t count_parked() const;

  Broker& broker_;
  const std::unique_ptr<net::Stream> stream_;
  const std::string client_host_;
  const net::HostPort local_;
  FrameReader frames_;
  /// Unset if the broker requires no login.
  std::optional<sasl::Login> login_;
  /// The client has sent version 0 of SaslHandshake, so its SASL messages have no request header.
  bool sends_bare_messages_ = false;
  std::deque<std::shared_ptr<Reply>> replies_;
  std::size_t outstanding_bytes_ = 0;
  std::size_t outstanding_fetches_ = 0;
  bool is_writing_ = false;
  /// Set when a reply is complete, and when some were sent.
  Event complete_;
  Event sent_;
  /// Held while starting a request, so that draining does not interrupt it.
  Mutex beginning_;
};

}  // namespace skerry::platform::kafka
