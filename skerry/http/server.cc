// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/server.h"

#include <algorithm>
#include <atomic>
#include <vector>

#include "skerry/async/channel.h"
#include "skerry/async/go.h"
#include "skerry/async/internal/gate.h"
#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/sync.h"
#include "skerry/base/check.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/internal/throttle.h"
#include "skerry/http/server/connection.h"
#include "skerry/http/server/running_write.h"
#include "skerry/net/internal/descriptors.h"
#include "skerry/net/listener.h"
#include "skerry/net/proxy_protocol.h"
#include "skerry/resilience/backoff.h"
#include "skerry/telemetry/log.h"

namespace skerry::http {

using internal::Connection;
using internal::ServerWorker;

namespace {

/// The jitter of max_connection_age, as a fraction.
constexpr double kAgeSpread = 0.1;
/// Refused connections are all counted, but logged no more often than this.
constexpr std::chrono::seconds kRefusalLogInterval{10};

void cut_off_writes(ServerWorker& worker) {
  worker.has_stop_expired = true;
  for (internal::RunningWrite* write : worker.abandoned_writes) write->cut_off("the service stopped");
}

}  // namespace

class Server::Impl : public std::enable_shared_from_this<Impl> {
 public:
  Impl(Handler handler, ServerOptions options) : handler_(std::move(handler)), options_(std::move(options)) {}

  Task<net::Address> listen(net::Address address);
  Task<> stop(std::chrono::nanoseconds limit);
  ServerCounters counters() const;

 private:
  using Opened = Channel<Result<>>;
  /// A connection that is registered with its worker from accept until its task ends.
  struct Hosted;

  void make_workers();
  static Task<> serve_worker(std::shared_ptr<Impl> self, skerry::internal::Gate::Pass, ServerWorker* worker,
                             net::ListenAddress bound, Opened opened);
  Task<> accept_until_stopped(ServerWorker* worker, net::Listener* listener);
  Task<> accept_all(ServerWorker* worker, net::Listener* listener);
  void start_connection(ServerWorker* worker, std::unique_ptr<net::Stream> stream);
  Task<> drain(ServerWorker* worker);

  const Handler handler_;
  const ServerOptions options_;
  /// Guards the initialization of the next two members, which do not change afterwards.
  mutable std::mutex make_workers_;
  std::size_t max_connections_ = 0;
  std::vector<std::shared_ptr<ServerWorker>> workers_;
  std::atomic<std::size_t> open_connections_{0};
  skerry::internal::Gate listeners_;
  skerry::internal::Throttle refusal_warnings_{kRefusalLogInterval};
  Event stopping_;
  std::chrono::steady_clock::time_point stop_deadline_{};
};

void Server::Impl::make_workers() {
  const std::lock_guard lock(make_workers_);
  if (!workers_.empty()) return;
  max_connections_ = net::internal::affordable_connections(options_.max_connections);
  Runtime& runtime = Runtime::current();
  // A server that starts on the control worker stays there.
  const bool is_control = Worker::current() == runtime.control_worker();
  while (workers_.size() < (is_control ? 1 : runtime.worker_count()))
    workers_.push_back(std::make_shared<ServerWorker>());
  for (std::size_t i = 0; i < workers_.size(); ++i) {
    workers_[i]->home = is_control ? Worker::current() : &runtime.worker(i);
    workers_[i]->all = workers_;
    workers_[i]->handler = &handler_;
    workers_[i]->options = &options_;
    workers_[i]->screened = handler_.target<internal::ScreenedHandler>();
  }
}

Task<net::Address> Server::Impl::listen(net::Address address) {
  if (stopping_.is_set()) co_return Error::failed_precondition("the server was stopped");
  make_workers();
  net::ListenAddress bound = co_await net::bind_listen_address(address);
  Opened opened(workers_.size());
  for (const auto& worker : workers_) {
    go_on(*worker->home, "http server", &Impl::serve_worker, shared_from_this(), listeners_.enter(), worker.get(),
          bound, opened);
  }
  Result<> outcome;
  for (std::size_t i = 0; i < workers_.size(); ++i) {
    std::optional<Result<>> one = co_await opened.receive();
    if (outcome && !*one) outcome = std::move(*one);
  }
  co_await std::move(outcome);
  co_return bound.address;
}

Task<> Server::Impl::serve_worker(std::shared_ptr<Impl> self, skerry::internal::Gate::Pass, ServerWorker* worker,
                                  net::ListenAddress bound, Opened opened) {
  // Attach per worker, so that workers do not share one reference count, and so that requests do not become children of
  // the span that started the server.
  const telemetry::AttachTelemetry attached(telemetry::current());
  if (!worker->telemetry) worker->telemetry.emplace(telemetry::current());
  Result<std::unique_ptr<net::Listener>> listener = net::Listener::open(bound);
  // A port is reserved until all listeners are bound; a Unix socket path is held until they close.
  bound.holder.reset();
  const bool open = listener.has_value();
  opened.try_send(open ? Result<>() : skerry::fail(Error(listener.error())));
  if (!open) co_return;
  // A runtime that ends without a stop, as in a simulated crash, cancels this task but no shielded one.
  const Defer last([worker] { cut_off_writes(*worker); });
  (void)co_await self->accept_until_stopped(worker, listener->get()).result();
  (*listener)->stop_queueing();
  while (auto stream = (*listener)->accept_waiting()) self->start_connection(worker, std::move(stream));
  listener->reset();
  co_await self->drain(worker);
}

Task<> Server::Impl::accept_until_stopped(ServerWorker* worker, net::Listener* listener) {
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go([&]() -> Task<> { co_await accept_all(worker, listener); });
    co_await stopping_.wait();
    scope.cancel();
  });
}

Task<> Server::Impl::accept_all(ServerWorker* worker, net::Listener* listener) {
  while (true) {
    // A failed accept affects only that connection.
    Result<std::unique_ptr<net::Stream>> stream = co_await listener->accept().result();
    if (!stream) {
      co_await yield();
      continue;
    }
    start_connection(worker, std::move(*stream));
  }
}

struct Server::Impl::Hosted {
  Hosted(std::shared_ptr<Impl> by, ServerWorker* at, std::unique_ptr<net::Stream> stream)
      : impl(std::move(by)), worker(at), connection(std::move(stream), impl->options_.write_timeout) {
    connection.set_budget(*worker);
    connection.set_protocol(internal::make_sniffing_protocol(connection, *worker));
    if (impl->options_.max_connection_age.count() > 0) {
      // Jitter keeps clients that connected together from reconnecting together.
      const auto age = impl->options_.max_connection_age * (1 + kAgeSpread * (2 * random_fraction() - 1));
      connection.set_end(steady_now() + std::chrono::duration_cast<std::chrono::milliseconds>(age),
                         impl->options_.max_connection_age_grace);
    }
    worker->empty.reset();
    listed = worker->connections.insert(worker->connections.end(), &connection);
    worker->connection_count.add();
    worker->open_connections.add();
  }
  ~Hosted() {
    if (connection.reached_end()) worker->telemetry->count_limit("max_connection_age");
    if (connection.write_timed_out()) worker->telemetry->count_limit("write_timeout");
    worker->connections.erase(listed);
    worker->open_connections.add(-1);
    impl->open_connections_.fetch_sub(1);
    if (worker->connections.empty()) worker->empty.set();
  }

  std::shared_ptr<Impl> impl;
  ServerWorker* worker;
  Connection connection;
  std::list<Connection*>::iterator listed;
};

void Server::Impl::start_connection(ServerWorker* worker, std::unique_ptr<net::Stream> stream) {
  if (open_connections_.fetch_add(1) >= max_connections_) {
    open_connections_.fetch_sub(1);
    worker->refused_connections.add();
    worker->telemetry->count_limit("max_connections");
    if (refusal_warnings_.allows()) {
      log::warning(
          max_connections_ < options_.max_connections
              ? "refusing new connections to keep file descriptors; raise the hard limit (ulimit -Hn, LimitNOFILE)"
              : "refusing new connections because the limit is reached; raise max_connections if this is normal load",
          {{"max_connections", max_connections_}});
    }
    return;
  }
  if (options_.expects_proxy_header && options_.expects_proxy_header(stream->peer_address())) {
    stream = net::accept_proxied(std::move(stream));
  }
  if (options_.tls) stream = options_.tls->accept(std::move(stream));
  go_named(
      "http connection", [](std::unique_ptr<Hosted> hosted) -> Task<> { co_await hosted->connection.run(); },
      std::make_unique<Hosted>(shared_from_this(), worker, std::move(stream)));
}

Task<> Server::Impl::drain(ServerWorker* worker) {
  worker->draining = true;
  worker->stopping.set();
  const std::vector<Connection*> open(worker->connections.begin(), worker->connections.end());
  for (Connection* connection : open) connection->protocol().drain();
  if (!worker->connections.empty()) (void)co_await with_deadline(stop_deadline_, worker->empty.wait()).result();
  cut_off_writes(*worker);
  const std::vector<Connection*> left(worker->connections.begin(), worker->connections.end());
  for (Connection* connection : left) connection->close_now();
  while (!worker->connections.empty()) co_await worker->empty.wait();
}

Task<> Server::Impl::stop(std::chrono::nanoseconds limit) {
  if (!stopping_.is_set()) {
    stop_deadline_ = steady_now() + limit;
    stopping_.set();
  }
  co_await listeners_.close();
}

ServerCounters Server::Impl::counters() const {
  ServerCounters sum;
  const std::lock_guard lock(make_workers_);
  for (const std::shared_ptr<ServerWorker>& worker : workers_) {
    sum.connections += worker->connection_count.value();
    sum.refused_connections += worker->refused_connections.value();
    sum.open_connections += worker->open_connections.value();
    sum.requests += worker->requests.value();
    sum.panics += worker->panics.value();
    sum.refused_requests += worker->refused_requests.value();
    sum.buffered_bytes += worker->buffered_bytes.value();
  }
  return sum;
}

Server::Server(Handler handler, ServerOptions options)
    : impl_(std::make_shared<Impl>(std::move(handler), std::move(options))) {}

Server::~Server() = default;

Task<net::Address> Server::listen(net::Address address) { return impl_->listen(address); }

Task<> Server::stop(std::chrono::nanoseconds limit) { return impl_->stop(limit); }

ServerCounters Server::counters() const { return impl_->counters(); }

}  // namespace skerry::http
