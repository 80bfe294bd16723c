// SPDX-License-Identifier: Apache-2.0
#include "skerry/sim/internal/host_network.h"

#include <algorithm>
#include <cerrno>
#include <deque>
#include <utility>

#include "skerry/base/ids.h"
#include "skerry/sim/network.h"

namespace skerry::sim {
namespace {

// Linux's ephemeral port range, used for clients and port 0 (ip_local_port_range).
constexpr std::uint16_t kFirstPort = 32'768;
constexpr std::uint16_t kLastPort = 60'999;

class SimulatedStream final : public net::Stream {
 public:
  SimulatedStream(std::shared_ptr<Connection> connection, Connection::Side side)
      : Stream(io_), connection_(std::move(connection)), side_(side) {
    connection_->attach(side_, io_);
  }
  ~SimulatedStream() override { connection_->close(side_); }

  net::IoResult try_read(std::span<char> buffer) override { return connection_->read(side_, buffer); }
  net::IoResult try_write(std::span<const iovec> parts) override { return connection_->write(side_, parts); }
  void shutdown_write() override { connection_->shutdown_write(side_); }
  net::Address local_address() const override { return connection_->place(side_).address; }
  net::Address peer_address() const override {
    return connection_->place(side_ == Connection::kClient ? Connection::kServer : Connection::kClient).address;
  }

 private:
  std::shared_ptr<Connection> connection_;
  Connection::Side side_;
  internal::IoWatch io_;
};

bool is_any(const net::Address& address) { return address.ip() == "0.0.0.0"; }

}  // namespace

class SimulatedListener final : public net::Listener {
 public:
  SimulatedListener(HostNetwork& network, net::Address address) : network_(network), address_(std::move(address)) {
    network_.listeners_.push_back(this);
  }
  ~SimulatedListener() override {
    std::erase(network_.listeners_, this);
    // Like the kernel, reset connections that were never accepted.
    for (const std::shared_ptr<Connection>& connection : waiting_) connection->close(Connection::kServer);
  }

  Task<std::unique_ptr<net::Stream>> accept() override {
    while (waiting_.empty()) {
      watch_.readable = false;
      co_await net::ReadyWait(watch_, net::ReadyWait::Direction::kRead);
    }
    co_return accept_waiting();
  }

  std::unique_ptr<net::Stream> accept_waiting() override {
    if (waiting_.empty()) return nullptr;
    auto stream = std::make_unique<SimulatedStream>(std::move(waiting_.front()), Connection::kServer);
    waiting_.pop_front();
    return stream;
  }

  const net::Address& address() const override { return address_; }

  bool has_room() const { return waiting_.size() < net::kListenBacklog; }
  void push(std::shared_ptr<Connection> connection) {
    waiting_.push_back(std::move(connection));
    internal::set_readable(watch_);
  }

 private:
  HostNetwork& network_;
  net::Address address_;
  internal::IoWatch watch_;
  std::deque<std::shared_ptr<Connection>> waiting_;
};

HostNetwork::HostNetwork(sim::Network& network, std::size_t host)
    : network_(network), host_(host), last_port_(kFirstPort) {}

HostNetwork::~HostNetwork() = default;

bool HostNetwork::is_down() const { return network_.hosts_[host_].up != this; }

bool HostNetwork::lacks_descriptors() const {
  const std::optional<std::size_t> limit = network_.hosts_[host_].max_streams;
  return limit && network_.open_streams(host_) >= *limit;
}

std::uint16_t HostNetwork::next_port() { return last_port_ = last_port_ == kLastPort ? kFirstPort : last_port_ + 1; }

net::Address HostNetwork::client_address(const net::Address& server) {
  if (server.is_unix()) return {};
  return server.is_loopback() ? *net::Address::from_ip(server.ip(), next_port())
                              : network_.address_of(host_, next_port());
}

Task<std::unique_ptr<net::Stream>> HostNetwork::connect(net::Address address) {
  if (is_down()) co_return system_error(ENETDOWN, "connect").annotate(address.to_string());
  if (lacks_descriptors()) co_return system_error(EMFILE, "socket").annotate(address.to_string());
  const std::size_t to = network_.host_at(address, host_);
  if (to == network_.hosts_.size() && network_.on_unknown_host_) network_.on_unknown_host_(address.ip());
  if (to == network_.hosts_.size()) co_return system_error(EHOSTUNREACH, "connect").annotate(address.to_string());
  auto connection = std::make_shared<Connection>(network_, Connection::Place{host_, client_address(address)},
                                                 Connection::Place{to, address});
  network_.add_connection(connection);
  auto stream = std::make_unique<SimulatedStream>(connection, Connection::kClient);
  connection->open();
  co_await stream->writable();
  if (const int error = connection->error(Connection::kClient); error != 0) {
    co_return system_error(error, "connect").annotate(address.to_string());
  }
  co_return std::move(stream);
}

std::vector<SimulatedListener*> HostNetwork::listeners_at(const net::Address& address) const {
  std::vector<SimulatedListener*> found;
  for (SimulatedListener* listener : listeners_) {
    const net::Address& own = listener->address();
    const bool any = is_any(own) || is_any(address);
    if (any ? own.port() == address.port() : own.to_string() == address.to_string()) found.push_back(listener);
  }
  return found;
}

Result<net::ListenAddress> HostNetwork::bind_listen_address(const net::Address& address) {
  if (!is_any(address) && network_.host_at(address, host_) != host_) {
    return fail(system_error(EADDRNOTAVAIL, "cannot listen on " + address.to_string()));
  }
  if (address.port() == 0 && !address.is_unix()) {
    return net::ListenAddress{*net::Address::from_ip(address.ip(), next_port()), nullptr};
  }
  if (!listeners_at(address).empty()) {
    return fail(Error::failed_precondition("cannot listen on {}: the port is in use", address.to_string()));
  }
  return net::ListenAddress{address, nullptr};
}

Result<std::unique_ptr<net::Listener>> HostNetwork::open_listener(const net::ListenAddress& bound) {
  if (is_down()) return fail(system_error(ENETDOWN, "cannot listen on " + bound.address.to_string()));
  return std::make_unique<SimulatedListener>(*this, bound.address);
}

Result<std::vector<net::Address>> HostNetwork::resolve(const net::HostPort& target) {
  if (target.host == "localhost") return std::vector{*net::Address::from_ip("127.0.0.1", target.port)};
  for (std::size_t i = 0; i < network_.hosts_.size(); ++i) {
    if (network_.hosts_[i].name == target.host || network_.hosts_[i].outside_name == target.host)
      return std::vector{network_.address_of(i, target.port)};
  }
  if (network_.on_unknown_host_) network_.on_unknown_host_(target.host);
  return fail(Error::not_found("cannot resolve \"{}\": no simulated host has this name", target.host));
}

bool HostNetwork::skips_tls(const net::Address& server) const {
  const std::size_t host = network_.host_at(server, host_);
  return host < network_.hosts_.size() && !network_.hosts_[host].outside_name.empty();
}

bool HostNetwork::take_connection(const std::shared_ptr<Connection>& connection) {
  std::vector<SimulatedListener*> listeners = listeners_at(connection->place(Connection::kServer).address);
  std::erase_if(listeners, [](const SimulatedListener* listener) { return !listener->has_room(); });
  if (listeners.empty() || lacks_descriptors()) return false;
  listeners[random_below(listeners.size())]->push(connection);
  return true;
}

}  // namespace skerry::sim
