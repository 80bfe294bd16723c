// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/client.h"

#include <algorithm>
#include <iterator>
#include <mutex>
#include <utility>
#include <vector>

#include "skerry/async/go.h"
#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/http/client/named_request.h"
#include "skerry/http/client/pool.h"
#include "skerry/http/client/send.h"
#include "skerry/http/uri.h"

namespace skerry::http {

using internal::ClientCall;
using internal::ClientExchange;

namespace internal {

class ClientImpl {
 public:
  explicit ClientImpl(ClientOptions options)
      : config_(std::make_shared<ClientConfig>(make_config(std::move(options)))) {}

  /// The pool of the running task's worker.
  std::shared_ptr<ClientPool> pool() {
    std::shared_ptr<ClientPool>& pool = pool_here();
    if (!pool) pool = std::make_shared<ClientPool>(config_);
    return pool;
  }

  const ClientOptions& options() const { return config_->options; }
  /// The endpoints of the current worker's pool.
  std::vector<ClientEndpoint> endpoints() {
    const std::shared_ptr<ClientPool>& pool = pool_here();
    return pool ? pool->describe() : std::vector<ClientEndpoint>();
  }

  void close() {
    if (Worker::current() == nullptr) return;
    for (std::size_t i = 0; i < pools_.size(); ++i) {
      if (!pools_[i]) continue;
      go_on(
          Runtime::current().worker(i), "http client close",
          [](std::shared_ptr<ClientPool> closing) -> Task<> {
            closing->close();
            co_return;
          },
          std::move(pools_[i]));
    }
  }

 private:
  static ClientConfig make_config(ClientOptions options) {
    if (!options.resolver) options.resolver = std::make_shared<AuthorityResolver>();
    if (!options.tls) options.tls = net::TlsClient::with_system_authorities();
    if (!options.dns) options.dns = std::make_shared<net::DnsCache>();
    if (!options.balancer) options.balancer = std::make_shared<PowerOfTwoBalancer>();
    if (options.max_attempts == 0) options.max_attempts = 1;
    ClientSettings settings{.http1 = options.http1,
                            .http2 = options.http2,
                            .connect_timeout = options.connect_timeout,
                            .idle_timeout = options.idle_timeout,
                            .keepalive_interval = options.keepalive_interval,
                            .keepalive_timeout = options.keepalive_timeout,
                            .write_buffer_bytes = options.write_buffer_bytes};
    return {std::move(options), settings};
  }

  std::shared_ptr<ClientPool>& pool_here() {
    std::call_once(made_, [this] { pools_.resize(Runtime::current().all_worker_count()); });
    return pools_[Worker::current()->index()];
  }

  const std::shared_ptr<const ClientConfig> config_;
  std::once_flag made_;
  /// One pool per worker, created and used on that worker.
  std::vector<std::shared_ptr<ClientPool>> pools_;
};

}  // namespace internal

Exchange::Exchange(std::shared_ptr<ClientExchange> exchange) : exchange_(std::move(exchange)) {}
Exchange::Exchange(Exchange&&) noexcept = default;
Exchange& Exchange::operator=(Exchange&& other) noexcept {
  if (this == &other) return *this;
  if (exchange_) exchange_->abandon(internal::abandoned());
  exchange_ = std::move(other.exchange_);
  return *this;
}
Exchange::~Exchange() {
  if (exchange_) exchange_->abandon(internal::abandoned());
}

Task<> Exchange::write(std::string chunk) { return exchange_->write(std::move(chunk)); }
Task<> Exchange::finish(Headers trailers) {
  exchange_->end(std::move(trailers));
  co_return;
}
Task<ResponseHead> Exchange::head() { return exchange_->head(); }
Task<std::optional<std::string>> Exchange::read() { return exchange_->read(); }
const Headers& Exchange::trailers() const { return exchange_->inbound().trailers(); }
void Exchange::cancel() { exchange_->abandon(internal::abandoned()); }
Body Exchange::into_body() && { return internal::body_of(std::move(exchange_), {}); }

Client::Client(ClientOptions options) : impl_(std::make_shared<internal::ClientImpl>(std::move(options))) {}

Client::~Client() { impl_->close(); }

const ClientOptions& Client::options() const { return impl_->options(); }

Task<Response> Client::send(Request request) { return internal::send({.pool = impl_->pool()}, std::move(request)); }

Task<Response> Client::send(Request request, net::HostPort endpoint) {
  return internal::send({.pool = impl_->pool(), .endpoint = std::move(endpoint)}, std::move(request));
}

Task<Response> Client::get(std::string uri) {
  Request request = co_await request_to("GET", uri);
  co_return co_await internal::send_named(*this, std::move(request));
}

Task<Response> Client::post(std::string uri, Body body, std::string content_type) {
  Request request = co_await request_to("POST", uri, std::move(body));
  co_await request.headers.set("content-type", content_type);
  co_return co_await internal::send_named(*this, std::move(request));
}

Result<Request> request_to(std::string method, std::string_view uri, Body body) {
  Result<Uri> parsed = Uri::parse(uri);
  // The text may hold a key or a password anywhere, and no part of a malformed one can be told from them.
  if (!parsed) return fail(std::move(parsed).error().annotate("the URL of a request").as_server_fault());
  RequestHead head{.method = std::move(method),
                   .target = parsed->target(),
                   .authority = parsed->authority(),
                   .scheme = std::move(parsed->scheme)};
  return Request(std::move(head), std::move(body));
}

namespace {

Task<Exchange> open_exchange(ClientCall call, RequestHead head, bool end) {
  std::shared_ptr<ClientExchange> exchange = co_await call.start(&head, end);
  co_return Exchange(std::move(exchange));
}

Task<std::vector<ClientEndpoint>> endpoints_of(std::shared_ptr<internal::ClientImpl> client) {
  Runtime& runtime = Runtime::current();
  std::vector<std::vector<ClientEndpoint>> by_worker(runtime.all_worker_count());
  co_await with_scope([&](Scope& scope) -> Task<> {
    for (std::size_t i = 0; i < by_worker.size(); ++i) {
      scope.go_on(runtime.worker(i), [&client, &found = by_worker[i]]() -> Task<> {
        found = client->endpoints();
        co_return;
      });
    }
    co_return;
  });
  std::vector<ClientEndpoint> all;
  for (auto& some : by_worker) std::ranges::move(some, std::back_inserter(all));
  co_return std::move(all);
}

}  // namespace

Task<std::vector<ClientEndpoint>> Client::endpoints() { return endpoints_of(impl_); }

Task<Exchange> Client::open(RequestHead head, bool end) {
  return open_exchange({.pool = impl_->pool()}, std::move(head), end);
}

Task<Exchange> Client::open(RequestHead head, bool end, net::HostPort endpoint) {
  return open_exchange({.pool = impl_->pool(), .endpoint = std::move(endpoint)}, std::move(head), end);
}

}  // namespace skerry::http
