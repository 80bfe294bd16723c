// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/server.h"

#include <unistd.h>

#include <array>
#include <climits>
#include <limits>

#include "platform/etcd/api/health_pages.h"
#include "platform/etcd/api/json_gateway.h"
#include "platform/etcd/api/services.h"
#include "platform/etcd/engine/engine.h"
#include "platform/etcd/engine/engine_metrics.h"
#include "platform/etcd/protocol/version.h"
#include "skerry/async/blocking.h"
#include "skerry/async/scope.h"
#include "skerry/http/internal/counted_body.h"

namespace skerry::platform::etcd {
namespace {

// Like etcd, the server receives this much more than the largest request.
constexpr std::size_t kMessageOverheadBytes = std::size_t{512} << 10;
// Clients keep one connection for their lifetime, with an open call for each watch or keep-alive.
constexpr std::chrono::hours kIdleTimeout{2};
constexpr std::uint32_t kMaxStreams = 1'000'000;

http::ServerOptions http_options(std::shared_ptr<net::TlsServer> tls) {
  http::ServerOptions options;
  options.tls = std::move(tls);
  options.http2.max_concurrent_streams = kMaxStreams;
  options.idle_timeout = kIdleTimeout;
  // Request streams are unbounded; the size limit applies per message.
  options.max_body_bytes = std::numeric_limits<std::uint64_t>::max();
  options.body_timeout = std::chrono::hours(24 * 365);
  return options;
}

Result<> check_options(const ServerOptions& options) {
  if (options.engine.max_request_bytes > kLargestRequestBytes) {
    return fail(Error::invalid_argument("the request size limit cannot exceed {} bytes", kLargestRequestBytes));
  }
  for (const std::string& url : options.advertise) {
    if (is_member_url(url)) continue;
    return fail(Error::invalid_argument("cannot advertise '{}': expected http://HOST:PORT or https://HOST:PORT", url));
  }
  return {};
}

Task<> admit_fixed_user(const FixedLogin* login, std::string_view method, grpc::ServerNext next) {
  if (login != nullptr) co_await login->admit(method, credentials_of_call().token);
  co_await next();
}

}  // namespace

Server::Server(disk::DirectoryLock lock, ServerOptions options)
    : lock_(std::move(lock)),
      options_(std::move(options)),
      metrics_(options_.metrics != nullptr ? *options_.metrics : own_metrics_),
      received_bytes_(
          metrics_.counter("etcd_network_client_grpc_received_bytes_total", "Bytes received from gRPC clients")),
      sent_bytes_(metrics_.counter("etcd_network_client_grpc_sent_bytes_total", "Bytes sent to gRPC clients")),
      grpc_({.receive_message_bytes_max = options_.engine.max_request_bytes + kMessageOverheadBytes}),
      // Twice the size leaves room for base64 and for field names.
      json_gateway_(std::make_unique<JsonGateway>([this](http::Request call) { return grpc_.handle(std::move(call)); },
                                                  2 * (options_.engine.max_request_bytes + kMessageOverheadBytes))) {}

Server::~Server() = default;

Task<std::unique_ptr<Server>> Server::open(ServerOptions options) {
  co_await check_options(options);
  auto lock = co_await blocking([directory = options.data_directory]() -> Result<disk::DirectoryLock> {
    disk::PosixDisk disk;
    if (auto made = disk.create_directories(directory); !made) return fail(std::move(made));
    return disk::DirectoryLock::take(directory);
  });
  std::unique_ptr<Server> server(new Server(std::move(lock), std::move(options)));
  server->engine_ = co_await Engine::open(server->disk_, server->options_.data_directory, server->options_.engine);
  server->engine_metrics_ = std::make_unique<EngineMetrics>(*server->engine_, server->metrics_);
  server->http_ = std::make_unique<http::Server>(server->handler(), http_options(server->options_.tls));
  server->serve_over_grpc();
  // With a fixed port, a request may need the address before listen() returns. With port 0, no client knows it yet.
  server->address_ = server->options_.listen;
  const net::Address bound = co_await server->http_->listen(server->options_.listen);
  if (server->options_.listen.port() == 0) server->address_ = bound;
  co_return std::move(server);
}

void Server::serve_over_grpc() {
  if (!options_.login.empty()) {
    engine_->set_fixed_login(options_.login);
    grpc_.add_interceptor([this](grpc::ServerCall& call, grpc::ServerNext next) {
      return admit_fixed_user(engine_->fixed_login(), call.method().path, next);
    });
  }
  for (auto& service :
       make_services(*engine_, {.name = options_.name, .client_urls = [this] { return client_urls(); }}))
    grpc_.add(std::move(service));
  grpc_.add(grpc::health_definition(health_statuses_));
  health_statuses_->set("", grpc::ServingStatus::kServing);
}

std::string Server::url() const { return (options_.tls ? "https://" : "http://") + address_.to_string(); }

std::vector<std::string> Server::client_urls() const {
  if (!options_.advertise.empty()) return options_.advertise;
  const std::string listening = address_.to_string();
  std::array<char, HOST_NAME_MAX + 1> host{};
  const bool wildcard = listening.starts_with("0.0.0.0:") || listening.starts_with("[::]:");
  if (!wildcard || ::gethostname(host.data(), host.size() - 1) != 0) return {url()};
  return {fmt::format("{}://{}:{}", options_.tls ? "https" : "http", host.data(), address_.port())};
}

Task<> Server::run() {
  bool in_order = false;
  Result<> ended = co_await with_scope([&](Scope& scope) -> Task<> {
                     scope.go([&] { return engine_->run(); });
                     co_await stopped_.wait();
                     in_order = true;
                     scope.cancel();
                   }).result();
  if (!in_order) co_await std::move(ended);
}

Task<> Server::stop(std::chrono::nanoseconds limit) {
  health_statuses_->stop();
  engine_->end_streams();
  co_await http_->stop(limit);
  stopped_.set();
}

// ---- plain HTTP

http::Handler Server::handler() {
  return [this](http::Request&& request) {
    return grpc_.accepts(request) ? handle_grpc(std::move(request)) : handle_page(std::move(request));
  };
}

Task<http::Response> Server::handle_grpc(http::Request request) {
  const auto into = [](telemetry::Counter counter) {
    return [counter](std::size_t bytes) mutable { counter.add(static_cast<double>(bytes)); };
  };
  http::internal::count_body(request.body, into(received_bytes_));
  http::Response response = co_await grpc_.handle(std::move(request));
  http::internal::count_body(response, into(sent_bytes_));
  co_return std::move(response);
}

Task<http::Response> Server::handle_page(http::Request request) {
  const std::string_view path = request.path();
  if (JsonGateway::accepts(path)) co_return co_await json_gateway_->handle(std::move(request));
  if (request.method != "GET" && request.method != "HEAD") co_return http::not_found(request);
  if (auto health = health_page(*engine_, request)) co_return *std::move(health);
  if (path == "/version") {
    co_return http::json(fmt::format(R"({{"etcdserver":"{}","etcdcluster":"{}"}})", kEtcdVersion, kEtcdClusterVersion));
  }
  if (path == "/metrics") {
    http::Response response = http::text(metrics_.text());
    co_await response.headers.set("content-type", telemetry::kMetricsContentType);
    co_return std::move(response);
  }
  co_return http::not_found(request);
}

}  // namespace skerry::platform::etcd
