// SPDX-License-Identifier: Apache-2.0
//
// ClientExchange is the state of one request and response, shared by the requesting tasks and the connection. It can
// outlive the connection.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "skerry/base/clock.h"
#include "skerry/http/head.h"
#include "skerry/http/transport/connection.h"
#include "skerry/http/transport/inbound.h"
#include "skerry/http/transport/interim_budget.h"

namespace skerry::http::internal {

class ClientExchange;

/// The client side of a protocol: the connection operations that an exchange needs.
class ClientProtocol : public ConnectionProtocol {
 public:
  /// The number of additional requests that the connection can accept now.
  virtual std::size_t free_slots() const = 0;
  /// Sends a request. Precondition: free_slots() > 0. InvalidArgument for a head that cannot be sent.
  virtual Result<> start(std::shared_ptr<ClientExchange> exchange, const RequestHead& head, bool end) = 0;

  virtual void push_chunk(ClientExchange& exchange, std::string chunk) = 0;
  virtual bool has_room(const ClientExchange& exchange) const = 0;
  virtual void end_request(ClientExchange& exchange, Headers trailers) = 0;
  virtual void consumed(ClientExchange& exchange, std::size_t bytes) = 0;
  /// Cancels the request.
  virtual void cancel(ClientExchange& exchange) = 0;
};

/// Callbacks from a connection to its pool.
class ClientConnectionEvents {
 public:
  /// The number of free slots changed; the pool should recheck it.
  virtual void on_slots_changed() = 0;
  /// The peer has shown that it speaks the protocol.
  virtual void on_alive() = 0;

 protected:
  ~ClientConnectionEvents() = default;
};

/// Observes exchange outcomes. Implemented by the target endpoint.
class ExchangeObserver {
 public:
  virtual ~ExchangeObserver() = default;
  /// Called once, when the response head arrives or the exchange fails before that.
  virtual void on_outcome(const Error* error, int status, std::chrono::nanoseconds latency) = 0;
  /// The exchange is over. Called once, last.
  virtual void on_over() = 0;
};

class ClientExchange final : public InboundSource, public std::enable_shared_from_this<ClientExchange> {
 public:
  explicit ClientExchange(std::shared_ptr<ExchangeObserver> observer)
      : inbound_(this), observer_(std::move(observer)), began_at_(steady_now()) {}

  // Called by the connection.

  void attach(ClientProtocol* protocol) { protocol_ = protocol; }
  /// Opaque data for the protocol's use.
  void* context = nullptr;
  void on_interim(ResponseHead head);
  void on_head(ResponseHead head);
  Inbound& inbound() { return inbound_; }
  bool has_head() const { return head_seen_; }
  /// There may be room to write again.
  void notify_room() { room_.notify(); }
  /// The response is complete. Further writes are dropped.
  void complete(Headers trailers);
  /// The exchange failed; no further events follow.
  void fail(Error error);
  /// The request was never started.
  void withdraw() { end_observation(); }
  bool is_over() const { return protocol_ == nullptr; }

  // Called by tasks.

  Task<> write(std::string chunk);
  void end(Headers trailers);
  /// Sends a fully buffered body. Does not wait: the memory is already allocated, and the server may not read further
  /// until the response is read.
  void send_whole(std::string bytes, Headers trailers);
  Task<ResponseHead> head();
  /// Waits until the whole request body has been submitted or is no longer needed.
  Task<> request_over();
  Task<std::optional<std::string>> read() { return inbound_.read(); }
  /// Cancels the request if it is still in flight.
  void abandon(const Error& error);
  /// Set if a reused connection closed before any response bytes arrived, so the server may not have seen the
  /// request.
  bool stale = false;
  /// The task that sends a streamed body; cancelled if the rest is not needed. Null once finished.
  skerry::internal::Fiber* sender = nullptr;
  /// Whether the whole response has arrived, so read_all can be skipped.
  bool is_complete() const { return completed_; }

  void on_consumed(std::size_t bytes) override;
  void on_wanted() override {}
  void on_abandoned() override {}

 private:
  void report(const Error* error, int status);
  void end_observation();
  void stop_sender();
  /// Passes the queued interim responses to the running task's InterimObserver.
  void deliver_interim();

  ClientProtocol* protocol_ = nullptr;
  Inbound inbound_;
  std::shared_ptr<ExchangeObserver> observer_;
  std::chrono::steady_clock::time_point began_at_;
  bool reported_ = false;
  std::vector<ResponseHead> interim_;
  InterimBudget interim_budget_;
  std::optional<ResponseHead> head_;
  std::optional<Error> error_;
  bool head_seen_ = false;
  bool ended_ = false;
  bool completed_ = false;
  Signal head_arrived_;
  Signal room_;
};

std::unique_ptr<ClientProtocol> make_http1_client(Connection& connection, ClientConnectionEvents& events,
                                                  const struct ClientSettings& settings);
std::unique_ptr<ClientProtocol> make_http2_client(Connection& connection, ClientConnectionEvents& events,
                                                  const struct ClientSettings& settings);

}  // namespace skerry::http::internal
