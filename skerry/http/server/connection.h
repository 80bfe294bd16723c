// SPDX-License-Identifier: Apache-2.0
//
// The version-independent part of the server. Each request runs its handler in its own task, and the outcome (a
// response, an error, a panic or a stream of chunks) goes to the ServerExchange.
#pragma once

#include <atomic>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "skerry/async/internal/cancel.h"
#include "skerry/async/sync.h"
#include "skerry/http/internal/error_responses.h"
#include "skerry/http/internal/screened_handler.h"
#include "skerry/http/message.h"
#include "skerry/http/server.h"
#include "skerry/http/server/telemetry.h"
#include "skerry/http/transport/connection.h"
#include "skerry/http/transport/interim_budget.h"

namespace skerry::http::internal {

/// A counter that one worker increments and any thread may read.
class WorkerCounter {
 public:
  void add(std::int64_t amount = 1) {
    value_.store(value_.load(std::memory_order_relaxed) + static_cast<std::uint64_t>(amount),
                 std::memory_order_relaxed);
  }
  std::uint64_t value() const { return value_.load(std::memory_order_relaxed); }

 private:
  std::atomic<std::uint64_t> value_{0};
};

class RunningWrite;

/// State shared by a server's connections on one worker.
struct alignas(64) ServerWorker final : MemoryBudget {
  void change(std::int64_t difference) override;
  /// Call it before starting the request's task.
  void note_arrival(Request& request) const {
    if (screened != nullptr && screened->on_arrival) screened->on_arrival(request);
  }

  Worker* home = nullptr;
  /// All workers of the server, including this one. Like the next two members, valid while connections exist.
  std::span<const std::shared_ptr<ServerWorker>> all;
  const Handler* handler = nullptr;
  const ServerOptions* options = nullptr;
  /// `handler`, if it is of this type.
  const ScreenedHandler* screened = nullptr;
  /// The listening task's telemetry. Created on the worker before the first connection.
  std::optional<ServerTelemetry> telemetry;
  /// Oldest first. An order by address would keep a simulation from repeating itself.
  std::list<Connection*> connections;
  /// Set while there are no connections.
  Event empty;
  bool draining = false;
  /// Set together with `draining`.
  Event stopping;
  /// The stop has waited long enough, and cancels what is left.
  bool has_stop_expired = false;
  /// See skerry/http/internal/hang_up.h.
  std::vector<RunningWrite*> abandoned_writes;
  WorkerCounter connection_count;
  WorkerCounter refused_connections;
  WorkerCounter open_connections;
  WorkerCounter requests;
  WorkerCounter panics;
  WorkerCounter refused_requests;
  /// The memory that this worker's connections count toward max_buffered_bytes.
  WorkerCounter buffered_bytes;

 private:
  bool is_over_budget() const;
  /// Closes connections by eviction weight until the total across all workers is within the budget.
  void make_room();

  std::atomic<bool> asked_for_room_ = false;
};

class ServerSink;

/// One request on a connection, as seen by the task that serves it. All calls come from that task.
class ServerExchange {
 public:
  virtual ~ServerExchange() = default;
  /// Sends a 1xx response ahead of the final one. Returns false if the client cannot receive it.
  virtual bool send_interim(const ResponseHead& head) = 0;
  /// Sends a complete response and consumes it.
  virtual void respond(Response& response) = 0;
  /// Starts a response whose body follows via `push_chunk`. Returns false if it is already complete (HEAD).
  virtual bool begin_stream(Response& response) = 0;
  virtual void push_chunk(std::string chunk) = 0;
  /// Whether `push_file` (sendfile) is available. Valid once the response has begun.
  virtual bool can_push_files() const { return false; }
  /// Push nothing else until `has_room` is true again.
  virtual void push_file(const net::FileSlice& slice) { (void)slice; }
  /// Whether the writer can continue without waiting.
  virtual bool has_room() const = 0;
  virtual void finish_stream(Headers trailers) = 0;
  /// Signals to the client that the body is incomplete.
  virtual void abort_stream() = 0;
  /// Sends 101 and runs `response.upgrade` on the connection until it finishes. HTTP/1.1 only.
  virtual Task<> upgrade(Response& response);
  /// Why the client has reset the request just now.
  skerry::internal::CancelState hang_up_cause() const {
    using skerry::internal::CancelState;
    const bool is_late = steady_now() >= times_out_from.load(std::memory_order_relaxed);
    return is_late ? CancelState::kDeadlineExceeded : CancelState::kCancelled;
  }

  /// The sink of a streaming response. Notify it when there is room and when the exchange ends.
  std::shared_ptr<ServerSink> sink;
  /// Set while a writing handler runs. Notify it when the client is gone.
  RunningWrite* running_write = nullptr;
  /// From then on, a reset means that the client has timed out. The handler sets it, possibly on another worker.
  std::atomic<skerry::internal::Deadline> times_out_from{skerry::internal::kNoDeadline};
};

/// The task-local state of a request until its handler returns.
struct RunningHandler {
  ServerWorker* worker;
  ServerExchange* exchange;
  /// Receives the routes' error format while a panic passes through them.
  const ErrorFormat** panic_format;
  InterimBudget budget = {};
  /// Set for a handler that runs on another worker, which must not call the exchange itself.
  const std::function<bool(const ResponseHead&)>* relay_interim = nullptr;
};

/// Receives a producer's output. Outlives the exchange if the application keeps the BodyWriter.
class ServerSink final : public BodySink {
 public:
  /// `response` holds the head and must stay valid until the head is sent or the exchange ends.
  ServerSink(ServerExchange* exchange, Response* response) : exchange_(exchange), unsent_(response) {}
  Task<> write(std::string chunk) override;
  /// Sends the rest of the file, including the text between ranges.
  Task<> write_files(FileReader* file);
  void set_trailers(Headers trailers) override { trailers_ = std::move(trailers); }
  ResponseHead* head() override { return unsent_; }
  /// Sends the head unless already sent. Returns false if no body follows or the exchange has ended.
  bool begin();
  /// Whether `write_files` may be called. Valid once the response has started.
  bool can_write_files() const { return exchange_ != nullptr && exchange_->can_push_files(); }
  Headers take_trailers() { return std::move(trailers_); }
  /// There may be room again.
  void notify_room() { room_.notify(); }
  /// The exchange is over.
  void detach() {
    exchange_ = nullptr;
    unsent_ = nullptr;
    room_.notify();
  }

 private:
  ServerExchange* exchange_;
  Response* unsent_;
  Headers trailers_;
  Signal room_;
};

/// Runs the handler and sends the response. Cancelled if the client disconnects. The exchange and the request must
/// outlive the task; the request is moved from.
Task<> serve_request(ServerWorker* worker, ServerExchange* exchange, Request* request);

/// The current Date header value, formatted once a second.
std::string_view current_date();

/// A protocol that detects the client's HTTP version (RFC 9113 section 3.4).
std::unique_ptr<ConnectionProtocol> make_sniffing_protocol(Connection& connection, ServerWorker& worker);
std::unique_ptr<ConnectionProtocol> make_http1_server(Connection& connection, ServerWorker& worker);
std::unique_ptr<ConnectionProtocol> make_http2_server(Connection& connection, ServerWorker& worker);

/// The addresses of a connection's two ends.
std::shared_ptr<const ConnectionInfo> connection_info(net::Stream& stream);

}  // namespace skerry::http::internal
