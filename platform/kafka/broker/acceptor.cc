// SPDX-License-Identifier: Apache-2.0
#include "platform/kafka/broker/acceptor.h"

#include <atomic>
#include <utility>

#include "platform/kafka/broker_limits.h"
#include "skerry/async/channel.h"
#include "skerry/async/go.h"
#include "skerry/async/internal/gate.h"
#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/internal/throttle.h"
#include "skerry/net/listener.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform::kafka {
namespace {

constexpr std::chrono::seconds kRefusalLogInterval{10};

using Opened = Channel<Result<>>;

// The connections of one worker.
struct OpenConnections {
  std::size_t count = 0;
  /// Set while no connection is open.
  Event none;
};

}  // namespace

class Acceptor::Impl : public std::enable_shared_from_this<Impl> {
 public:
  Impl(Serve serve, std::size_t max_connections, std::shared_ptr<net::TlsServer> tls)
      : serve_(std::move(serve)), max_connections_(max_connections), tls_(std::move(tls)) {}

  Task<net::Address> listen(net::Address address);
  Task<> stop(std::chrono::nanoseconds limit);

 private:
  static Task<> serve_worker(std::shared_ptr<Impl> self, skerry::internal::Gate::Pass, net::ListenAddress bound,
                             Opened opened);
  Task<> serve_connections(std::unique_ptr<net::Listener> listener);
  Task<> accept_until_stopped(Scope& connections, net::Listener* listener, OpenConnections* open);
  Task<> accept_all(Scope& connections, net::Listener* listener, OpenConnections* open);
  Task<> serve_one(std::unique_ptr<net::Stream> stream, OpenConnections* open);
  void report_refusal();

  const Serve serve_;
  const std::size_t max_connections_;
  const std::shared_ptr<net::TlsServer> tls_;
  std::atomic<std::size_t> open_connections_{0};
  skerry::internal::Gate workers_;
  skerry::internal::Throttle refusal_warnings_{kRefusalLogInterval};
  Event stopping_;
  std::chrono::steady_clock::time_point stop_deadline_{};
};

Task<net::Address> Acceptor::Impl::listen(net::Address address) {
  net::ListenAddress bound = co_await net::bind_listen_address(address);
  Runtime& runtime = Runtime::current();
  Opened opened(runtime.worker_count());
  for (std::size_t i = 0; i < runtime.worker_count(); ++i)
    go_on(runtime.worker(i), "kafka acceptor", &Impl::serve_worker, shared_from_this(), workers_.enter(), bound,
          opened);
  Result<> outcome;
  for (std::size_t i = 0; i < runtime.worker_count(); ++i) {
    std::optional<Result<>> one = co_await opened.receive();
    if (outcome && !*one) outcome = std::move(*one);
  }
  co_await std::move(outcome);
  co_return bound.address;
}

Task<> Acceptor::Impl::serve_worker(std::shared_ptr<Impl> self, skerry::internal::Gate::Pass, net::ListenAddress bound,
                                    Opened opened) {
  Result<std::unique_ptr<net::Listener>> listener = net::Listener::open(bound);
  bound.holder.reset();
  opened.try_send(listener ? Result<>() : fail(Error(listener.error())));
  if (!listener) co_return;
  (void)co_await self->serve_connections(*std::move(listener)).result();
}

Task<> Acceptor::Impl::serve_connections(std::unique_ptr<net::Listener> listener) {
  OpenConnections open;
  open.none.set();
  co_await with_scope([&](Scope& connections) -> Task<> {
    (void)co_await accept_until_stopped(connections, listener.get(), &open).result();
    listener.reset();
    (void)co_await with_deadline(stop_deadline_, open.none.wait()).result();
    connections.cancel();
  });
}

Task<> Acceptor::Impl::accept_until_stopped(Scope& connections, net::Listener* listener, OpenConnections* open) {
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go([&] { return accept_all(connections, listener, open); });
    co_await stopping_.wait();
    scope.cancel();
  });
}

Task<> Acceptor::Impl::accept_all(Scope& connections, net::Listener* listener, OpenConnections* open) {
  for (;;) {
    // A failure to accept one connection does not affect the others.
    Result<std::unique_ptr<net::Stream>> stream = co_await listener->accept().result();
    if (!stream) {
      co_await yield();
      continue;
    }
    if (open_connections_.load() >= max_connections_) {
      report_refusal();
      continue;
    }
    if (tls_) *stream = tls_->accept(std::move(*stream));
    connections.go([this, open](std::unique_ptr<net::Stream> accepted) { return serve_one(std::move(accepted), open); },
                   *std::move(stream));
  }
}

void Acceptor::Impl::report_refusal() {
  if (!refusal_warnings_.allows()) return;
  skerry::log::warning("the broker refuses new connections because its limit is reached; if this is normal load, " +
                           limit_advice("max_connections"),
                       {{"max_connections", max_connections_}});
}

Task<> Acceptor::Impl::serve_one(std::unique_ptr<net::Stream> stream, OpenConnections* open) {
  struct Counted {
    Impl* impl;
    OpenConnections* open;
    Counted(Impl* by, OpenConnections* at) : impl(by), open(at) {
      impl->open_connections_.fetch_add(1);
      ++open->count;
      open->none.reset();
    }
    ~Counted() {
      impl->open_connections_.fetch_sub(1);
      if (--open->count == 0) open->none.set();
    }
  } counted(this, open);
  try {
    (void)co_await serve_(std::move(stream), stopping_).result();
  } catch (const std::exception& panic) {
    // A panic while serving a client closes only that client's connection.
    skerry::log::error("panic while serving a Kafka connection", {{"panic", panic.what()}});
  }
}

Task<> Acceptor::Impl::stop(std::chrono::nanoseconds limit) {
  if (!stopping_.is_set()) {
    stop_deadline_ = steady_now() + limit;
    stopping_.set();
  }
  co_await workers_.close();
}

Acceptor::Acceptor(Serve serve, std::size_t max_connections, std::shared_ptr<net::TlsServer> tls)
    : impl_(std::make_shared<Impl>(std::move(serve), max_connections, std::move(tls))) {}
Acceptor::~Acceptor() = default;
Task<net::Address> Acceptor::listen(net::Address address) { return impl_->listen(address); }
Task<> Acceptor::stop(std::chrono::nanoseconds limit) { return impl_->stop(limit); }

}  // namespace skerry::platform::kafka
