// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/tcp/tcp_server.h"

#include <array>
#include <utility>

#include "platform/gateway/tls/client_hello.h"
#include "skerry/async/go.h"
#include "skerry/async/race.h"
#include "skerry/async/runtime.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/net/internal/descriptors.h"
#include "skerry/net/proxy_protocol.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::string_view kNoTcpRoute = "none";

class CountedConnection {
 public:
  explicit CountedConnection(std::atomic<std::size_t>& open, telemetry::Gauge gauge = {})
      : open_(open), gauge_(gauge), others_(open_++) {
    gauge_.add(1);
  }
  ~CountedConnection() {
    --open_;
    gauge_.subtract(1);
  }
  CountedConnection(const CountedConnection&) = delete;
  CountedConnection& operator=(const CountedConnection&) = delete;

  bool exceeds(std::optional<std::size_t> limit) const { return limit && others_ >= *limit; }

 private:
  std::atomic<std::size_t>& open_;
  const telemetry::Gauge gauge_;
  const std::size_t others_;
};

Task<TcpClient> arrived(std::unique_ptr<net::Stream> stream) { co_return TcpClient(std::move(stream)); }

/// Returns false at the end of the stream.
Task<bool> read_more(TcpClient* client) {
  std::array<char, 2048> buffer;
  const std::size_t size = co_await net::read_some(*client->stream, buffer);
  client->first_bytes.append(buffer.data(), size);
  co_return size > 0;
}

/// Returns false if the peer closes first, as a load balancer's health check does.
Task<bool> read_proxy_header(TcpClient* client) {
  while (co_await read_more(client)) {
    const std::optional<net::ProxyHeader> header = co_await net::parse_proxy_header(client->first_bytes);
    if (!header) continue;
    client->first_bytes.erase(0, header->size);
    client->source = header->source.value_or(client->source);
    client->destination = header->destination.value_or(client->destination);
    co_return true;
  }
  co_return false;
}

Task<std::string> read_server_name(TcpClient* client) {
  while (true) {
    if (std::optional<ClientHello> hello = parse_client_hello(client->first_bytes))
      co_return std::move(hello->server_name);
    if (!co_await read_more(client)) co_return std::string();
  }
}

}  // namespace

TcpServer::TcpServer(CurrentRoutes routes, const GatewayOptions& options, telemetry::Metrics& metrics)
    : routes_(std::move(routes)), options_(options.server), metrics_(metrics) {
  options_.max_connections = net::internal::affordable_connections(options_.max_connections);
  open_.try_emplace(std::string(kMainListener));
  for (const auto& [name, listener] : options.settings.get<ListenerKeys>().listeners) open_.try_emplace(name);
}

Task<net::Address> TcpServer::listen(std::string listener, net::Address address) {
  if (stopping_.is_set()) co_return Error::failed_precondition("the server was stopped");
  const net::ListenAddress bound = co_await net::bind_listen_address(address);
  Runtime& runtime = Runtime::current();
  Channel<Result<>> opened(runtime.worker_count());
  for (std::size_t i = 0; i < runtime.worker_count(); ++i)
    go_on(runtime.worker(i), "tcp listener", accept_on_worker, Running{shared_from_this(), tasks_.enter()}, listener,
          bound, opened);
  for (std::size_t i = 0; i < runtime.worker_count(); ++i) {
    std::optional<Result<>> one = co_await opened.receive();
    co_await *std::move(one);
  }
  co_return bound.address;
}

Task<> TcpServer::accept_on_worker(Running self, std::string listener, net::ListenAddress bound,
                                   Channel<Result<>> opened) {
  // Connections must not become children of the span that started the gateway.
  const telemetry::AttachTelemetry attached(telemetry::current());
  Result<std::unique_ptr<net::Listener>> socket = net::Listener::open(bound);
  bound.holder.reset();
  opened.try_send(socket ? Result<>() : fail(socket.error()));
  if (!socket) co_return;
  TcpServer& server = *self.server;
  (void)co_await race(server.accept_all(self, socket->get(), listener), server.stopping_.wait()).result();
  (*socket)->stop_queueing();
  while (auto stream = (*socket)->accept_waiting()) server.start(self, listener, arrived(std::move(stream)), nullptr);
}

Task<> TcpServer::accept_all(Running self, net::Listener* socket, std::string listener) {
  while (true) {
    // A failed accept affects only that connection.
    if (auto stream = co_await socket->accept().result()) start(self, listener, arrived(*std::move(stream)), nullptr);
    co_await yield();
  }
}

void TcpServer::adopt(std::string listener, Task<TcpClient> arrival, std::shared_ptr<const TcpRoute> route) {
  if (auto pass = tasks_.enter())
    start({shared_from_this(), std::move(pass)}, std::move(listener), std::move(arrival), std::move(route));
}

void TcpServer::start(Running self, std::string listener, Task<TcpClient> arrival,
                      std::shared_ptr<const TcpRoute> route) {
  const auto run = [](Running running, Task<> serving) -> Task<> {
    (void)co_await race(std::move(serving), running.server->cutting_.wait()).result();
  };
  go_named("tcp connection", run, std::move(self), serve(std::move(listener), std::move(arrival), std::move(route)));
}

Task<> TcpServer::serve(std::string listener, Task<TcpClient> arrival, std::shared_ptr<const TcpRoute> route) {
  TcpClient client = co_await std::move(arrival);
  const CountedConnection counted(open_.at(listener));
  if (counted.exceeds(options_.max_connections)) {
    count(kNoTcpRoute, "too_many",
          "too many TCP connections are open; if this is normal, raise gateway.max_connections or the limit on open "
          "files");
    co_return;
  }
  if (!route) route = co_await choose_route(&client, std::move(listener));
  if (route) co_await pass_on(&client, route.get());
}

Task<std::shared_ptr<const TcpRoute>> TcpServer::choose_route(TcpClient* client, std::string listener) {
  const auto deadline = steady_now() + options_.header_timeout;
  if (options_.expects_proxy_header && options_.expects_proxy_header(client->source)) {
    const Result<bool> read = co_await with_deadline(deadline, read_proxy_header(client)).result();
    if (!read) count(kNoTcpRoute, "no_proxy_header", "a peer in proxy_protocol.from sent no valid PROXY header");
    if (!read.value_or(false)) co_return nullptr;
  }
  std::string host;
  // In some protocols the server speaks first, so a silent client gets the route without hosts.
  if (routes_()->has_hosts(listener))
    host = (co_await with_deadline(deadline, read_server_name(client)).result()).value_or("");
  std::shared_ptr<const TcpRoute> route = routes_()->find(listener, host);
  // Health checks connect and send nothing.
  if (!route && (!client->first_bytes.empty() || !routes_()->has_hosts(listener)))
    count(kNoTcpRoute, "no_route",
          fmt::format("no TCP route of the listener {} takes the host \"{}\"", listener, host));
  co_return route;
}

Task<> TcpServer::pass_on(TcpClient* client, const TcpRoute* route) {
  const TcpRouteSettings& settings = route->settings;
  if (!settings.addresses.admits(client->source.ip())) co_return count(settings.name, "denied");
  const CountedConnection counted(
      route->open->count, metrics_.gauges("gateway_tcp_connections_open", "Open connections of TCP routes", {"route"})
                              .with({settings.name}));
  if (counted.exceeds(settings.max_connections))
    co_return count(settings.name, "too_many", "the route has max_connections open; raise it if this is normal");
  const Result<> ended = co_await relay(client, route, &metrics_).result();
  if (ended) co_return count(settings.name, "closed");
  if (ended.error().code() == Code::kDeadlineExceeded) co_return count(settings.name, "idle");
  count(settings.name, "unavailable", ended.error().message());
}

void TcpServer::count(std::string_view route, std::string_view outcome, std::string_view problem) {
  metrics_
      .counters("gateway_tcp_connections_total", "Connections of TCP routes that have ended, by outcome",
                {"route", "outcome"})
      .with({route, outcome})
      .increment();
  if (problem.empty() || !warnings_.allows()) return;
  log::warning("a TCP connection was not passed on", {{"route", route}, {"error", problem}});
}

Task<> TcpServer::stop(std::chrono::nanoseconds limit) {
  stopping_.set();
  (void)co_await with_timeout(limit, tasks_.close()).result();
  cutting_.set();
  co_await tasks_.close();
}

}  // namespace skerry::platform::gateway
