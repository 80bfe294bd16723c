// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/tcp/relay.h"

#include <netinet/in.h>

#include <optional>

#include "platform/gateway/load_balancing/upstream_attempt.h"
#include "platform/gateway/load_balancing/upstream_client.h"
#include "skerry/async/race.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"

namespace skerry::platform::gateway {
namespace {

/// For each direction of each connection.
constexpr std::size_t kRelayBufferBytes = 16 * 1024;
/// A fast connection lets the worker's others run after this many reads.
constexpr unsigned kRelayReadsPerTurn = 16;

/// A side that accepts no more may have sent a last answer, which gets this long to pass.
constexpr std::chrono::seconds kLastAnswerTime{1};

template <class T>
void append_raw(std::string& out, const T& field) {
  out.append(reinterpret_cast<const char*>(&field), sizeof field);
}

/// Sections 2.1 and 2.2 of HAProxy's "The PROXY protocol".
std::string proxy_header_for(const TcpClient& client, ProxyHeaderVersion version) {
  const net::Address& from = client.source;
  const net::Address& to = client.destination;
  const bool is_known = from.family() == to.family() && !from.is_unix();
  const bool is_ipv4 = from.family() == AF_INET;
  if (version == ProxyHeaderVersion::kV1) {
    if (!is_known) return "PROXY UNKNOWN\r\n";
    return fmt::format("PROXY TCP{} {} {} {} {}\r\n", is_ipv4 ? 4 : 6, from.ip(), to.ip(), from.port(), to.port());
  }
  constexpr std::string_view kSignatureAndCommand("\r\n\r\n\0\r\nQUIT\n\x21", 13);
  std::string header(kSignatureAndCommand);
  if (!is_known) return header.append(3, '\0');
  header.push_back(is_ipv4 ? '\x11' : '\x21');
  append_raw(header, htons(is_ipv4 ? 12 : 36));
  for (const net::Address* address : {&from, &to}) {
    if (is_ipv4) append_raw(header, reinterpret_cast<const sockaddr_in*>(address->data())->sin_addr);
    if (!is_ipv4) append_raw(header, reinterpret_cast<const sockaddr_in6*>(address->data())->sin6_addr);
  }
  for (const net::Address* address : {&from, &to}) append_raw(header, htons(address->port()));
  return header;
}

class Relay {
 public:
  Relay(TcpClient& client, const TcpRoute& route) : client_(client), route_(route) {}
  ~Relay() {
    if (is_complete_) return;
    client_.stream->reset_on_close();
    if (server_) server_->reset_on_close();
  }
  Relay(const Relay&) = delete;
  Relay& operator=(const Relay&) = delete;

  Task<> connect() {
    Upstream& upstream = *route_.upstream;
    if (upstream.instances().get()->instances.empty()) (void)co_await upstream.resolve().result();
    PickHistory history{.client = client_key_of(client_.source.ip())};
    Error failure = Error::unavailable("{} has no instance that is switched on", upstream.name());
    while (history.excluded.size() < route_.max_attempts) {
      Result<UpstreamAttempt> attempt =
          UpstreamAttempt::begin(upstream, *upstream.instances().get(), nullptr, history, {}, steady_now());
      if (!attempt) break;
      const InstancePtr instance = attempt->instance();
      auto stream = co_await with_timeout(upstream.options().connect_timeout, net::connect(instance->address)).result();
      if (stream) {
        attempt->report({.status = 200}, steady_now());
        attempt_.emplace(*std::move(attempt));
        server_ = *std::move(stream);
        co_return;
      }
      failure = Error::unavailable("cannot connect to {}: {}", instance->name, stream.error().message());
      instance->connection->trip("unreachable", failure.message(), steady_now() + kMaxReconnectDelay);
      attempt->report({.error = &failure}, steady_now());
      history.excluded.push_back(instance);
    }
    co_await std::move(failure);
  }

  Task<> copy_both(telemetry::Counter received, telemetry::Counter sent) {
    received.add(static_cast<double>(client_.first_bytes.size()));
    std::string first = std::exchange(client_.first_bytes, {});
    if (route_.settings.proxy_header) first.insert(0, proxy_header_for(client_, *route_.settings.proxy_header));
    const Result<> copied = co_await with_scope([&](Scope& scope) -> Task<> {
                              scope.go([&] { return copy(server_.get(), client_.stream.get(), "", sent); });
                              co_await copy(client_.stream.get(), server_.get(), std::move(first), received);
                            }).result();
    is_complete_ = copied.has_value();
  }

  Task<> watch_silence() {
    for (active_ = steady_now(); steady_now() < active_ + route_.settings.idle_timeout;)
      co_await sleep_until(active_ + route_.settings.idle_timeout);
    co_await Error::deadline_exceeded("the connection was silent for its idle_timeout");
  }

 private:
  Task<> copy(net::Stream* from, net::Stream* to, std::string first, telemetry::Counter bytes) {
    if (!first.empty()) co_await write(to, first);
    std::string().swap(first);
    const auto buffer = std::make_unique_for_overwrite<char[]>(kRelayBufferBytes);
    for (unsigned reads = 1;; ++reads) {
      const std::size_t size = co_await net::read_some(*from, {buffer.get(), kRelayBufferBytes});
      active_ = steady_now();
      if (size == 0) break;
      co_await write(to, {buffer.get(), size});
      bytes.add(static_cast<double>(size));
      if (reads % kRelayReadsPerTurn == 0) co_await yield();
    }
    // The kernel reports a reset only once. If a write has got it, reading ends as if all were well.
    if (from == broken_) co_await Error::unavailable("the connection was reset");
    to->shutdown_write();
  }

  Task<> write(net::Stream* to, std::string_view bytes) {
    Result<> written = co_await net::write_all(*to, bytes).result();
    if (written) co_return;
    broken_ = to;
    co_await sleep(kLastAnswerTime);
    co_await std::move(written);
  }

  TcpClient& client_;
  const TcpRoute& route_;
  std::optional<UpstreamAttempt> attempt_;
  std::unique_ptr<net::Stream> server_;
  std::chrono::steady_clock::time_point active_;
  const net::Stream* broken_ = nullptr;
  bool is_complete_ = false;
};

}  // namespace

Task<> relay(TcpClient* client, const TcpRoute* route, telemetry::Metrics* metrics) {
  Relay relay(*client, *route);
  co_await relay.connect();
  const telemetry::CounterFamily bytes =
      metrics->counters("gateway_tcp_bytes_total", "Bytes that TCP routes have passed on", {"route", "from"});
  const std::string& name = route->settings.name;
  co_await race(relay.copy_both(bytes.with({name, "client"}), bytes.with({name, "upstream"})), relay.watch_silence());
}

}  // namespace skerry::platform::gateway
