// SPDX-License-Identifier: Apache-2.0
#include "skerry/net/socket/tcp.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/sendfile.h>
#include <sys/socket.h>

#include <cerrno>
#include <csignal>
#include <mutex>
#include <optional>
#include <utility>

#include "skerry/async/go.h"
#include "skerry/async/internal/worker.h"
#include "skerry/async/sleep.h"
#include "skerry/net/happy_eyeballs.h"
#include "skerry/net/internal/host_network.h"
#include "skerry/net/network.h"

namespace skerry::net {
namespace {

/// How long the kernel keeps a closed connection's unsent data while the peer reads none of it. Without a limit, a
/// client that stops reading could pin megabytes for every connection it has used.
constexpr unsigned kUnsentKeptMilliseconds = 15'000;

/// send(2) can suppress SIGPIPE when the peer has closed, but sendfile(2) cannot. Returns whether the signal would have
/// terminated the process.
bool ignore_broken_pipes() {
  struct sigaction action{};
  const bool deadly = ::sigaction(SIGPIPE, nullptr, &action) == 0 && action.sa_handler == SIG_DFL;
  if (deadly) std::signal(SIGPIPE, SIG_IGN);
  return deadly;
}

IoResult failed_attempt(int error) {
  if (error == EAGAIN || error == EWOULDBLOCK) return {IoResult::State::kWouldBlock, 0, 0};
  return {IoResult::State::kFailed, 0, error};
}

// A client that only waits for a reply would never notice that its server's host has vanished. With these probes, it
// does within a minute. The calls fail harmlessly on a Unix domain socket.
void probe_when_idle(int fd, int idle_seconds = 30, int interval_seconds = 10) {
  const auto set = [fd](int level, int option, int value) { ::setsockopt(fd, level, option, &value, sizeof value); };
  set(IPPROTO_TCP, TCP_KEEPIDLE, idle_seconds);
  set(IPPROTO_TCP, TCP_KEEPINTVL, interval_seconds);
  set(IPPROTO_TCP, TCP_KEEPCNT, 3);
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
}

// RFC 1918, the shared range of RFC 6598, and RFC 4193.
bool is_private_address(const Address& address) {
  if (address.family() == AF_INET6)
    return (reinterpret_cast<const sockaddr_in6*>(address.data())->sin6_addr.s6_addr[0] & 0xfeU) == 0xfcU;
  if (address.family() != AF_INET) return false;
  const std::uint32_t ip = ntohl(reinterpret_cast<const sockaddr_in*>(address.data())->sin_addr.s_addr);
  return ip >> 24U == 10 || ip >> 20U == 0xac1U || ip >> 16U == 0xc0a8U || ip >> 22U == 0x191U;
}

class OwnHost {
 public:
  static OwnHost& of_process() {
    static OwnHost own;
    return own;
  }
  void set(const Address& address) {
    const std::lock_guard lock(mutex_);
    address_ = address;
  }
  bool is_set() {
    const std::lock_guard lock(mutex_);
    return address_.has_value();
  }
  /// Hosts at loopback addresses are on one machine, for a trial.
  bool has_neighbour(const Address& peer) {
    const std::lock_guard lock(mutex_);
    if (!address_ || peer.is_unix() || peer.ip() == address_->ip()) return false;
    return address_->is_loopback() ? peer.is_loopback() : is_private_address(peer);
  }

 private:
  std::mutex mutex_;
  std::optional<Address> address_;
};

// Probes are only sent while no data is unacknowledged. TCP_USER_TIMEOUT would also end a connection whose peer is
// there but does not read.
Task<> shut_when_unacknowledged(std::weak_ptr<int> watched) {
  // With the usual first timeout of 200 ms, the fifth retransmission comes after 6.2 s.
  constexpr std::uint8_t kMaxRetransmissions = 4;
  for (;;) {
    co_await sleep(std::chrono::seconds(1));
    const std::shared_ptr<int> fd = watched.lock();
    tcp_info info{};
    socklen_t size = sizeof info;
    if (fd == nullptr || ::getsockopt(*fd, IPPROTO_TCP, TCP_INFO, &info, &size) != 0) co_return;
    if (info.tcpi_retransmits > kMaxRetransmissions) ::shutdown(*fd, SHUT_RDWR);
  }
}

Address name_of(int fd, int (*get)(int, sockaddr*, socklen_t*)) {
  sockaddr_storage storage{};
  socklen_t size = sizeof storage;
  if (get(fd, reinterpret_cast<sockaddr*>(&storage), &size) != 0) return {};
  return {reinterpret_cast<const sockaddr*>(&storage), size};
}

}  // namespace

TcpStream::TcpStream(UniqueFd fd) : Stream(io_), fd_(std::move(fd)) {
  const int on = 1;
  ::setsockopt(fd_.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
}

TcpStream::~TcpStream() {
  ::setsockopt(fd_.get(), IPPROTO_TCP, TCP_USER_TIMEOUT, &kUnsentKeptMilliseconds, sizeof kUnsentKeptMilliseconds);
  if (reactor_ != nullptr) reactor_->remove(io_);
}

Result<> TcpStream::start_watch() {
  io_.fd = fd_.get();
  internal::Reactor& reactor = Worker::current()->reactor();
  if (Result<> added = reactor.add(io_); !added) return added;
  reactor_ = &reactor;
  return {};
}

Result<std::unique_ptr<Stream>> TcpStream::adopt(UniqueFd fd) {
  auto stream = std::make_unique<TcpStream>(std::move(fd));
  if (Result<> watched = stream->start_watch(); !watched) return fail(std::move(watched));
  return stream;
}

// The flags are cleared here and set by the reactor on the same thread, so no edge is lost between the attempt and the
// clearing. A short read has drained the socket, but EOF may still be pending, so the flag stays set once the peer has
// closed.
IoResult TcpStream::try_read(std::span<char> buffer) {
  if (!io_.readable) return {IoResult::State::kWouldBlock, 0, 0};
  ssize_t size = 0;
  do {
    size = ::recv(fd_.get(), buffer.data(), buffer.size(), 0);
  } while (size < 0 && errno == EINTR);
  if (size == 0) return {IoResult::State::kEnd, 0, 0};
  if (size < 0) {
    const IoResult result = failed_attempt(errno);
    if (result.state == IoResult::State::kWouldBlock) io_.readable = false;
    return result;
  }
  if (static_cast<std::size_t>(size) < buffer.size() && !io_.hung_up) io_.readable = false;
  return {IoResult::State::kDone, static_cast<std::size_t>(size), 0};
}

// The kernel takes more bytes long before it reports the socket as writable again, so every write is tried.
IoResult TcpStream::send(std::span<const iovec> parts, int flags) {
  msghdr message{};
  message.msg_iov = const_cast<iovec*>(parts.data());
  message.msg_iovlen = parts.size();
  ssize_t size = 0;
  do {
    // send() is faster than sendmsg() for a single buffer.
    size = parts.size() == 1 ? ::send(fd_.get(), parts[0].iov_base, parts[0].iov_len, flags | MSG_NOSIGNAL)
                             : ::sendmsg(fd_.get(), &message, flags | MSG_NOSIGNAL);
  } while (size < 0 && errno == EINTR);
  if (size >= 0) return {IoResult::State::kDone, static_cast<std::size_t>(size), 0};
  const IoResult result = failed_attempt(errno);
  if (result.state == IoResult::State::kWouldBlock) io_.writable = false;
  return result;
}

IoResult TcpStream::try_send_file(const FileSlice& slice) {
  [[maybe_unused]] static const bool ignored = ignore_broken_pipes();
  auto offset = static_cast<off_t>(slice.offset);
  ssize_t size = 0;
  do {
    size = ::sendfile(fd_.get(), slice.file->get(), &offset, slice.size);
  } while (size < 0 && errno == EINTR);
  if (size > 0) return {IoResult::State::kDone, static_cast<std::size_t>(size), 0};
  const IoResult result = failed_attempt(size == 0 ? EIO : errno);
  if (result.state == IoResult::State::kWouldBlock) watch_.writable = false;
  return result;
}

void TcpStream::shutdown_write() { ::shutdown(fd_.get(), SHUT_WR); }

void TcpStream::reset_on_close() {
  const linger none{.l_onoff = 1, .l_linger = 0};
  ::setsockopt(fd_.get(), SOL_SOCKET, SO_LINGER, &none, sizeof none);
}

Address TcpStream::local_address() const { return name_of(fd_.get(), &::getsockname); }

Address TcpStream::peer_address() const { return name_of(fd_.get(), &::getpeername); }

Result<> TcpStream::connect_outcome() const {
  int error = 0;
  socklen_t size = sizeof error;
  ::getsockopt(fd_.get(), SOL_SOCKET, SO_ERROR, &error, &size);
  if (error != 0) return fail(system_error(error, "connect"));
  return {};
}

void TcpStream::end_when_silent() {
  probe_when_idle(fd_.get(), 3, 1);
  watched_fd_ = std::make_shared<int>(fd_.get());
  go_named("watch for a silent host", &shut_when_unacknowledged, std::weak_ptr(watched_fd_));
}

void watch_other_hosts(std::string_view own_ip) {
  if (const Result<Address> own = Address::from_ip(std::string(own_ip), 0)) OwnHost::of_process().set(*own);
}

bool watches_other_hosts() { return OwnHost::of_process().is_set(); }

Task<std::unique_ptr<Stream>> connect(Address address) {
  if (Network* network = Network::current()) co_return co_await network->connect(address);
  UniqueFd fd(::socket(address.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!fd) co_return system_error(errno, "socket");
  const int raw = fd.get();
  probe_when_idle(raw);
  auto stream = std::make_unique<TcpStream>(std::move(fd));
  const bool pending = ::connect(raw, address.data(), address.size()) != 0;
  const int error = pending ? errno : 0;
  if (error == EAGAIN) co_return Error::unavailable("{}: the server's accept queue is full", address.to_string());
  if (error != 0 && error != EINPROGRESS) {
    co_return system_error(error, "connect").annotate(address.to_string());
  }
  stream->expect_writable_edge(pending);
  co_await stream->start_watch();
  if (pending) {
    co_await stream->writable();
    Result<> outcome = stream->connect_outcome();
    if (!outcome) co_return std::move(outcome).error().annotate(address.to_string());
  }
  if (OwnHost::of_process().has_neighbour(address)) stream->end_when_silent();
  co_return std::move(stream);
}

Task<std::unique_ptr<Stream>> connect(HostPort target) {
  std::vector<Address> addresses = co_await resolve(std::move(target));
  co_return co_await connect_any(std::move(addresses));
}

}  // namespace skerry::net
