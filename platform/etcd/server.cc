// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/server.h"

#include <limits>

#include "platform/etcd/api/health_pages.h"
#include "platform/etcd/api/json_gateway.h"
#include "platform/etcd/api/services.h"
#include "platform/etcd/engine/engine.h"
#include "platform/etcd/engine/engine_metrics.h"
#include "platform/etcd/protocol/version.h"
#include "skerry/async/blocking.h"
#include "skerry/async/scope.h"

namespace skerry::platform::etcd {
namespace {

// etcd's receive limit: the largest request plus overhead.
constexpr std::size_t kReceiveBytes = (std::size_t{1536} + 512) << 10;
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

}  // namespace

Server::Server(disk::DirectoryLock lock, ServerOptions options)
    : lock_(std::move(lock)),
      options_(std::move(options)),
      grpc_({.receive_message_bytes_max = kReceiveBytes}),
      json_gateway_(
          std::make_unique<JsonGateway>([this](http::Request call) { return grpc_.handle(std::move(call)); })) {}

Server::~Server() = default;

Task<std::unique_ptr<Server>> Server::open(ServerOptions options) {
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
  for (auto& service : make_services(*engine_, {.name = options_.name, .client_url = [this] { return url(); }}))
    grpc_.add(std::move(service));
  grpc_.add(grpc::health_definition(health_statuses_));
  health_statuses_->set("", grpc::ServingStatus::kServing);
}

std::string Server::url() const { return (options_.tls ? "https://" : "http://") + address_.to_string(); }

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
    return grpc_.accepts(request) ? grpc_.handle(std::move(request)) : handle_page(std::move(request));
  };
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
