// SPDX-License-Identifier: Apache-2.0
#include "skerry/net/listener.h"

#include <linux/filter.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <utility>

#include "skerry/async/internal/worker.h"
#include "skerry/async/sleep.h"
#include "skerry/net/internal/ipv6_only.h"
#include "skerry/net/internal/offered_listeners.h"
#include "skerry/net/internal/port_in_use.h"
#include "skerry/net/network.h"
#include "skerry/net/socket/socket_file.h"
#include "skerry/net/socket/tcp.h"

namespace skerry::net {
namespace {

enum class Sharing { kExclusive, kReusePort };

struct Ipv6OnlyPorts {
  static Ipv6OnlyPorts& of_process() {
    static Ipv6OnlyPorts all;
    return all;
  }
  std::mutex mutex;
  std::set<std::uint16_t> ports;
};

bool is_ipv6_only(const Address& address) {
  if (address.family() != AF_INET6) return false;
  const std::lock_guard lock(Ipv6OnlyPorts::of_process().mutex);
  return Ipv6OnlyPorts::of_process().ports.contains(address.port());
}

Result<UniqueFd> bound_socket(const Address& address, Sharing sharing) {
  UniqueFd fd(::socket(address.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!fd) return fail(system_error(errno, "socket"));
  const int on = 1;
  ::setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (sharing == Sharing::kReusePort) ::setsockopt(fd.get(), SOL_SOCKET, SO_REUSEPORT, &on, sizeof on);
  if (is_ipv6_only(address)) ::setsockopt(fd.get(), IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on);
  if (::bind(fd.get(), address.data(), address.size()) == 0) return fd;
  if (errno == EADDRINUSE) {
    Error taken = Error::failed_precondition(
        "cannot listen on {}: the port is in use; stop the process that uses it or choose another port",
        address.to_string());
    return fail(std::move(taken).with_detail(kPortInUseDetail, std::to_string(address.port())));
  }
  return fail(system_error(errno, "cannot listen on " + address.to_string()));
}

Result<Address> address_of_socket(const UniqueFd& fd) {
  sockaddr_storage storage{};
  socklen_t size = sizeof storage;
  if (::getsockname(fd.get(), reinterpret_cast<sockaddr*>(&storage), &size) != 0) {
    return fail(system_error(errno, "getsockname"));
  }
  return Address(reinterpret_cast<const sockaddr*>(&storage), size);
}

class OfferedListeners {
 public:
  static OfferedListeners& of_process() {
    static OfferedListeners offered;
    return offered;
  }
  void replace(std::vector<UniqueFd> sockets) {
    const std::lock_guard lock(mutex_);
    by_address_.clear();
    for (UniqueFd& fd : sockets) {
      if (const Result<Address> address = address_of_socket(fd))
        by_address_.emplace(address->to_string(), std::move(fd));
    }
  }
  bool has(const Address& address) {
    const std::lock_guard lock(mutex_);
    return by_address_.contains(address.to_string());
  }
  /// Empty if none is left.
  UniqueFd take(const Address& address) {
    const std::lock_guard lock(mutex_);
    auto entry = by_address_.extract(address.to_string());
    return entry ? std::move(entry.mapped()) : UniqueFd();
  }

 private:
  std::mutex mutex_;
  std::multimap<std::string, UniqueFd> by_address_;
};

std::atomic<bool> are_listeners_shared = false;

bool is_out_of_descriptors(int error) {
  return error == EMFILE || error == ENFILE || error == ENOBUFS || error == ENOMEM;
}

class SocketListener final : public Listener {
 public:
  SocketListener(std::shared_ptr<UniqueFd> fd, Address address) : fd_(std::move(fd)), address_(std::move(address)) {}
  ~SocketListener() override {
    if (reactor_ != nullptr) reactor_->remove(watch_);
  }

  Result<> start_watch();
  Task<std::unique_ptr<Stream>> accept() override;
  std::unique_ptr<Stream> accept_waiting() override;
  void stop_queueing() override;
  const Address& address() const override { return address_; }

 private:
  /// A Unix domain socket is shared by all workers.
  std::shared_ptr<UniqueFd> fd_;
  Address address_;
  internal::IoWatch watch_;
  internal::Reactor* reactor_ = nullptr;
};

Result<> SocketListener::start_watch() {
  watch_.fd = fd_->get();
  internal::Reactor& reactor = Worker::current()->reactor();
  if (Result<> added = reactor.add(watch_); !added) return added;
  reactor_ = &reactor;
  return {};
}

Task<std::unique_ptr<Stream>> SocketListener::accept() {
  for (;;) {
    UniqueFd fd(::accept4(fd_->get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
    if (fd) co_return co_await TcpStream::adopt(std::move(fd));
    const int error = errno;
    if (error == EAGAIN || error == EWOULDBLOCK) {
      watch_.readable = false;
      co_await ReadyWait(watch_, ReadyWait::Direction::kRead);
    } else if (is_out_of_descriptors(error)) {
      co_await sleep(kAcceptRetry);
    } else if (error == EBADF || error == EINVAL || error == ENOTSOCK) {
      co_return system_error(error, "accept");
    }
  }
}

std::unique_ptr<Stream> SocketListener::accept_waiting() {
  for (;;) {
    UniqueFd fd(::accept4(fd_->get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
    if (!fd && errno != EINTR && errno != ECONNABORTED) return nullptr;
    if (!fd) continue;
    if (auto stream = TcpStream::adopt(std::move(fd))) return *std::move(stream);
  }
}

// Linux has no call for this, so a filter drops the first segment of each handshake. It sees the TCP header.
void SocketListener::stop_queueing() {
  if (address_.is_unix() || are_listeners_shared) return;
  constexpr std::uint32_t kFlagsOffset = 13;
  std::array<sock_filter, 4> code{{BPF_STMT(BPF_LD | BPF_B | BPF_ABS, kFlagsOffset),
                                   BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, TH_SYN, 0, 1), BPF_STMT(BPF_RET | BPF_K, 0),
                                   BPF_STMT(BPF_RET | BPF_K, ~0U)}};
  const sock_fprog filter{code.size(), code.data()};
  // Where a sandbox forbids filters, a connection that arrives just before the close is reset.
  ::setsockopt(fd_->get(), SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter);
}

}  // namespace

void set_listeners_shared(bool are_shared) { are_listeners_shared = are_shared; }

void offer_listeners(std::vector<UniqueFd> sockets) { OfferedListeners::of_process().replace(std::move(sockets)); }

void leave_ipv4_free(std::uint16_t port) {
  const std::lock_guard lock(Ipv6OnlyPorts::of_process().mutex);
  Ipv6OnlyPorts::of_process().ports.insert(port);
}

Result<ListenAddress> bind_listen_address(const Address& address) {
  if (Network* network = Network::current()) return network->bind_listen_address(address);
  if (address.is_unix()) {
    Result<std::shared_ptr<UniqueFd>> socket = bind_socket_file(address);
    if (!socket) return fail(std::move(socket));
    return ListenAddress{address, *std::move(socket)};
  }
  if (OfferedListeners::of_process().has(address)) return ListenAddress{address, nullptr};
  // A system-chosen port is never one that is shared, so it can be held with SO_REUSEPORT right away.
  const Sharing sharing = address.port() == 0 ? Sharing::kReusePort : Sharing::kExclusive;
  Result<UniqueFd> fd = bound_socket(address, sharing);
  if (!fd) return fail(std::move(fd));
  const Result<Address> chosen = address_of_socket(*fd);
  if (!chosen) return fail(chosen.error());
  ListenAddress bound{*chosen, nullptr};
  if (sharing == Sharing::kReusePort) bound.holder = std::make_shared<UniqueFd>(std::move(*fd));
  return bound;
}

Result<std::unique_ptr<Listener>> Listener::open(const ListenAddress& bound) {
  if (Network* network = Network::current()) return network->open_listener(bound);
  std::shared_ptr<UniqueFd> socket = bound.holder;
  if (!bound.address.is_unix()) {
    Result<UniqueFd> fd = OfferedListeners::of_process().take(bound.address);
    if (!*fd) fd = bound_socket(bound.address, Sharing::kReusePort);
    if (!fd) return fail(std::move(fd));
    socket = std::make_shared<UniqueFd>(std::move(*fd));
  }
  if (::listen(socket->get(), kListenBacklog) != 0) return fail(system_error(errno, "listen"));
  auto listener = std::make_unique<SocketListener>(std::move(socket), bound.address);
  if (Result<> watched = listener->start_watch(); !watched) return fail(std::move(watched));
  return listener;
}

}  // namespace skerry::net
