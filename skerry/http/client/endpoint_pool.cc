// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/client/endpoint_pool.h"

#include <algorithm>
#include <coroutine>

#include "skerry/async/go.h"
#include "skerry/async/internal/named_deadline.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/http/client/proxy_tunnel.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/failing_endpoints.h"
#include "skerry/http/internal/unsent.h"
#include "skerry/net/happy_eyeballs.h"
#include "skerry/resilience/circuit_breaker.h"

namespace skerry::http::internal {
namespace {

/// The assumed stream limit of an HTTP/2 connection until the server announces its own.
constexpr std::size_t kExpectedStreams = 100;
constexpr std::string_view kHttp2Protocol = "h2";
/// The DNS cache decides how many of these checks are lookups.
constexpr std::chrono::seconds kNameCheckInterval{5};

/// Runs one connection setup step with a timeout. The timeout error names the step.
Task<std::unique_ptr<net::Stream>> within(std::chrono::milliseconds limit, std::string_view step,
                                          Task<std::unique_ptr<net::Stream>> task) {
  Result<std::unique_ptr<net::Stream>> stream = co_await with_timeout(limit, std::move(task)).result();
  if (!stream && stream.error().code() == Code::kDeadlineExceeded) {
    co_return Error::deadline_exceeded("{} timed out after {} ms", step, limit.count());
  }
  co_return co_await std::move(stream);
}

Task<> wait_for_connection(Signal* done) { co_await done->wait("connection"); }

ClientSettings settings_for(ClientSettings settings, const ClientRoute& route) {
  if (route.tunnel_to.empty()) settings.proxy = route.proxy;
  return settings;
}

}  // namespace

struct EndpointPool::LiveConnection final : ClientConnectionEvents {
  LiveConnection(EndpointPool& of, Connection& what, ClientProtocol& speaks)
      : pool(of), connection(what), protocol(speaks) {}
  void on_slots_changed() override {
    pool.busy_before_ = std::min(pool.busy_before_, position);
    pool.serve_waiters();
  }
  void on_alive() override {
    alive = true;
    pool.failures_ = 0;
  }

  EndpointPool& pool;
  Connection& connection;
  ClientProtocol& protocol;
  /// In `live_`.
  std::size_t position = pool.live_.size();
  bool alive = false;
  std::string peer_ip;
};

EndpointPool::EndpointPool(std::shared_ptr<const ClientConfig> config, Endpoint endpoint, ClientRoute route)
    : config_(std::move(config)),
      endpoint_(std::move(endpoint)),
      route_(std::move(route)),
      settings_(settings_for(config_->settings, route_)),
      speaks_http2_(!route_.tls_host.empty() || config_->options.protocol == Protocol::kHttp2) {
  const net::HostPort& address = endpoint_.address;
  if (!address.is_unix() && !net::Address::from_ip(address.host, address.port))
    next_name_check_ = steady_now() + kNameCheckInterval;
}

EndpointPool::~EndpointPool() = default;

EndpointState EndpointPool::state() const {
  return {.in_flight = in_flight_, .backing_off = live_.empty() && is_backing_off()};
}

ClientEndpoint EndpointPool::describe() const {
  return {.address = endpoint_.address.to_string(),
          .worker = Worker::current()->index(),
          .connections = live_.size(),
          .in_flight = in_flight_,
          .waiting = waiters_.size(),
          .failure = failures_ > 0 && last_failure_ ? last_failure_->message() : std::string()};
}

void EndpointPool::on_outcome(const Error* error, int status, std::chrono::nanoseconds latency) {
  if (error != nullptr ? blames_target(*error) : is_failing_status(status)) {
    failing_until_ = steady_now() + kFailingPeriod;
  } else if (error == nullptr) {
    failing_until_.reset();
  }
  config_->options.balancer->record(endpoint_, {.error = error, .status = status, .latency = latency});
}

ClientProtocol* EndpointPool::free_connection() {
  for (; busy_before_ < live_.size(); ++busy_before_) {
    if (ClientProtocol& protocol = live_[busy_before_]->protocol; protocol.free_slots() > 0) return &protocol;
  }
  return nullptr;
}

Result<std::shared_ptr<ClientExchange>> EndpointPool::start_on(ClientProtocol& protocol, const RequestHead& head,
                                                               bool end) {
  auto exchange = std::make_shared<ClientExchange>(shared_from_this());
  ++in_flight_;
  if (Result<> started = protocol.start(exchange, head, end); !started) {
    exchange->withdraw();
    return fail(std::move(started));
  }
  return exchange;
}

Task<std::shared_ptr<ClientExchange>> EndpointPool::start(const RequestHead* head, bool end) {
  if (closed_) co_return mark_retry_safe(Error::unavailable("the client is closed"));
  follow_name();
  if (waiters_.empty()) {
    if (ClientProtocol* protocol = free_connection()) co_return co_await start_on(*protocol, *head, end);
  }
  if (waiters_.size() >= config_->options.max_waiting_requests) {
    co_return mark_retry_safe(
        Error::resource_exhausted("{} requests are already waiting for a connection to {} (max_waiting_requests)",
                                  waiters_.size(), endpoint_.address.to_string())
            .as_server_fault());
  }
  Waiter waiter{.head = head, .end = end};
  const auto place = waiters_.insert(waiters_.end(), &waiter);
  // A cancelled request must not be started later.
  Defer leave([&] {
    if (!waiter.result) {
      waiters_.erase(place);
    } else if (*waiter.result) {
      (**waiter.result)->abandon(Error::cancelled("cancelled"));
    }
  });
  connect_as_needed();
  while (!waiter.result) {
    auto woken = co_await skerry::internal::at_boundary(wait_for_connection(&waiter.done));
    if (woken.result) continue;
    Error cancelled = std::move(woken.result).error();
    const bool started = waiter.result && waiter.result->has_value();
    if (!started) cancelled = mark_cancelled_unsent(std::move(cancelled));
    if (!started && live_.size() >= config_->options.max_connections_per_endpoint && coming_connections() == 0) {
      cancelled = std::move(cancelled).caused_by(Error::resource_exhausted(
          "all {} connections to {} are in use", live_.size(), endpoint_.address.to_string()));
    }
    co_await skerry::internal::PassFailureOn{.error = std::move(cancelled), .by_cancellation = true};
  }
  leave.cancel();
  co_return co_await std::move(*waiter.result);
}

void EndpointPool::finish_waiter(Waiter& waiter, Result<std::shared_ptr<ClientExchange>> result) {
  waiters_.remove(&waiter);
  waiter.result.emplace(std::move(result));
  waiter.done.notify();
}

void EndpointPool::fail_waiters(const Error& error) {
  while (!waiters_.empty()) finish_waiter(*waiters_.front(), fail(Error(error)));
}

void EndpointPool::serve_waiters() {
  // Starting a request changes the slots, which re-enters this function.
  if (std::exchange(serving_waiters_, true)) return;
  while (!waiters_.empty()) {
    ClientProtocol* protocol = free_connection();
    if (protocol == nullptr) break;
    Waiter& waiter = *waiters_.front();
    finish_waiter(waiter, start_on(*protocol, *waiter.head, waiter.end));
  }
  serving_waiters_ = false;
  connect_as_needed();
}

std::size_t EndpointPool::coming_connections() const {
  const auto has_not_spoken = [](const LiveConnection* live) { return !live->alive; };
  return connecting_ + static_cast<std::size_t>(std::ranges::count_if(live_, has_not_spoken));
}

void EndpointPool::connect_as_needed() {
  while (!waiters_.empty() && coming_connections() * (speaks_http2_ ? kExpectedStreams : 1) < waiters_.size() &&
         live_.size() + connecting_ < config_->options.max_connections_per_endpoint) {
    if (is_backing_off()) {
      // If there are busy connections, one will eventually become free.
      if (live_.empty() && connecting_ == 0) fail_waiters(mark_retry_safe(Error(*last_failure_)));
      return;
    }
    ++connecting_;
    go_named("http client connection", &EndpointPool::keep_connection, shared_from_this());
  }
}

Task<> EndpointPool::keep_connection(std::shared_ptr<EndpointPool> self) {
  Defer not_connecting([&] { --self->connecting_; });
  Result<std::unique_ptr<net::Stream>> stream = co_await self->connect().result();
  not_connecting.cancel();
  --self->connecting_;
  if (!stream) {
    self->connect_failed(stream.error());
  } else {
    co_await self->run_connection(std::move(*stream));
  }
}

Task<std::unique_ptr<net::Stream>> EndpointPool::reach_server() {
  net::DnsCache& dns = *config_->options.dns;
  std::vector<net::Address> addresses = co_await dns.resolve(endpoint_.address);
  // If no address responds, the host may have moved.
  Defer moved([&] { dns.forget(endpoint_.address); });
  std::unique_ptr<net::Stream> stream = co_await net::connect_any(std::move(addresses));
  moved.cancel();
  if (route_.tunnel_to.empty()) co_return std::move(stream);
  co_return co_await open_tunnel(std::move(stream), route_.tunnel_to, route_.proxy->authorization);
}

Task<std::unique_ptr<net::Stream>> EndpointPool::connect() {
  const ClientOptions& options = config_->options;
  std::unique_ptr<net::Stream> stream = co_await within(options.connect_timeout, "connecting", reach_server());
  if (route_.tls_host.empty()) co_return std::move(stream);
  std::vector<std::string> protocols;
  if (options.protocol == Protocol::kHttp2) protocols.emplace_back(kHttp2Protocol);
  co_return co_await within(options.tls_timeout, "the TLS handshake",
                            options.tls->connect(std::move(stream), route_.tls_host, std::move(protocols)));
}

Task<> EndpointPool::run_connection(std::unique_ptr<net::Stream> stream) {
  const std::shared_ptr<const net::TlsInfo> tls = stream->tls();
  const bool http2 = config_->options.protocol == Protocol::kHttp2 || (tls && tls->protocol == kHttp2Protocol);
  speaks_http2_ = http2;
  std::string peer_ip = stream->peer_address().ip();
  Connection connection(std::move(stream), config_->options.write_timeout);
  // The protocol and its event handler depend on each other; the forwarder breaks the cycle.
  struct Forward final : ClientConnectionEvents {
    LiveConnection* to = nullptr;
    void on_slots_changed() override {
      if (to != nullptr) to->on_slots_changed();
    }
    void on_alive() override {
      if (to != nullptr) to->on_alive();
    }
  } forward;
  const auto make = http2 ? &make_http2_client : &make_http1_client;
  std::unique_ptr<ClientProtocol> protocol = make(connection, forward, settings_);
  LiveConnection live(*this, connection, *protocol);
  live.peer_ip = std::move(peer_ip);
  connection.set_protocol(std::move(protocol));
  forward.to = &live;
  live_.push_back(&live);
  const Defer ended([&] {
    forward.to = nullptr;
    std::erase(live_, &live);
    for (std::size_t i = live.position; i < live_.size(); ++i) live_[i]->position = i;
    busy_before_ = std::min(busy_before_, live.position);
    connection_ended(live);
  });
  // An HTTP/1.1 server never sends first, so an open port counts as alive.
  if (!http2) live.on_alive();
  if (closed_) live.protocol.drain();
  serve_waiters();
  co_await connection.run();
}

void EndpointPool::follow_name() {
  if (!next_name_check_ || live_.empty() || steady_now() < *next_name_check_) return;
  next_name_check_ = TimePoint::max();
  go_named("http client name check", &EndpointPool::leave_old_addresses, shared_from_this());
}

Task<> EndpointPool::leave_old_addresses(std::shared_ptr<EndpointPool> self) {
  const ClientOptions& options = self->config_->options;
  const Result<std::vector<net::Address>> current =
      co_await with_timeout(options.connect_timeout, options.dns->resolve(self->endpoint_.address)).result();
  self->next_name_check_ = steady_now() + kNameCheckInterval;
  // Working connections outlast an outage of DNS.
  if (!current) co_return;
  const std::vector<LiveConnection*> open = self->live_;
  for (LiveConnection* live : open) {
    if (live->alive && std::ranges::count(*current, live->peer_ip, &net::Address::ip) == 0) live->protocol.drain();
  }
}

void EndpointPool::back_off() { next_attempt_ = steady_now() + backoff_delay(config_->options.backoff, ++failures_); }

void EndpointPool::connect_failed(const Error& error) {
  back_off();
  last_failure_ = Error::unavailable("cannot connect to {}: {}", endpoint_.address.to_string(), error.message())
                      .caused_by(error)
                      .as_server_fault();
  if (live_.empty() && connecting_ == 0) fail_waiters(mark_retry_safe(Error(*last_failure_)));
}

void EndpointPool::connection_ended(const LiveConnection& connection) {
  // A server that accepts but sends nothing counts as down.
  if (!connection.alive && !closed_) {
    back_off();
    last_failure_ = connection.connection.broken(endpoint_.address.to_string() + " closed the connection immediately")
                        .as_server_fault();
  }
  if (!closed_) connect_as_needed();
}

void EndpointPool::close() {
  closed_ = true;
  fail_waiters(mark_retry_safe(Error::unavailable("the client is closed")));
  const std::vector<LiveConnection*> open = live_;
  for (LiveConnection* live : open) live->protocol.drain();
}

}  // namespace skerry::http::internal
