// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/mysql/pooled_stream.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

#include "skerry/async/internal/worker.h"
#include "skerry/net/network.h"

namespace skerry::sql::internal::mysql {

PooledStream::PooledStream(UniqueFd fd, const net::Stream& connected, SocketWatch& watch)
    : Stream(handshake_watch_),
      fd_(std::move(fd)),
      local_(connected.local_address()),
      peer_(connected.peer_address()),
      session_watch_(watch) {}

PooledStream::~PooledStream() {
  if (reactor_ != nullptr) reactor_->remove(handshake_watch_);
}

Task<std::unique_ptr<PooledStream>> PooledStream::connect(net::Address address, SocketWatch& watch) {
  if (net::Network::current() != nullptr) co_return Error::unimplemented("a simulation has no MySQL; use SQLite");
  auto connected = co_await net::connect(address).result();
  if (!connected) co_return Error(Code::kUnavailable, connected.error().message());
  UniqueFd fd(::fcntl(watch_of(**connected).fd, F_DUPFD_CLOEXEC, 0));
  if (!fd) co_return system_error(errno, "keep the connection");
  std::unique_ptr<PooledStream> stream(new PooledStream(std::move(fd), **connected, watch));
  connected->reset();
  // The first stream has set a timeout for the socket that it meant to close.
  const unsigned no_timeout = 0;
  ::setsockopt(stream->fd(), IPPROTO_TCP, TCP_USER_TIMEOUT, &no_timeout, sizeof no_timeout);
  co_return std::move(stream);
}

Task<std::unique_ptr<net::Stream>> PooledStream::encrypt(std::unique_ptr<net::Stream> plain, net::TlsClient& tls,
                                                         std::string host) {
  auto& self = static_cast<PooledStream&>(*plain);
  self.handshake_watch_.fd = self.fd();
  co_await Worker::current()->reactor().add(self.handshake_watch_);
  self.reactor_ = &Worker::current()->reactor();
  std::unique_ptr<net::Stream> stream = co_await tls.connect(std::move(plain), std::move(host));
  std::exchange(self.reactor_, nullptr)->remove(self.handshake_watch_);
  self.handshake_watch_ = {};
  co_return std::move(stream);
}

net::IoResult PooledStream::failed_attempt(bool& is_ready) const {
  if (errno != EAGAIN) return {net::IoResult::State::kFailed, 0, errno};
  is_ready = reactor_ == nullptr;
  return {net::IoResult::State::kWouldBlock};
}

net::IoResult PooledStream::try_read(std::span<char> buffer) {
  if (!session_watch_.take_input() && !may_have_input_ && reactor_ == nullptr)
    return {net::IoResult::State::kWouldBlock};
  const ssize_t size = ::recv(fd(), buffer.data(), buffer.size(), 0);
  may_have_input_ = size == std::ssize(buffer);
  if (size < 0) return failed_attempt(handshake_watch_.readable);
  return {size == 0 ? net::IoResult::State::kEnd : net::IoResult::State::kDone, static_cast<std::size_t>(size)};
}

net::IoResult PooledStream::try_write(std::span<const iovec> parts) {
  while (parts.front().iov_len == 0) parts = parts.subspan(1);
  const ssize_t size = ::send(fd(), parts.front().iov_base, parts.front().iov_len, MSG_NOSIGNAL);
  if (size < 0) return failed_attempt(handshake_watch_.writable);
  return {net::IoResult::State::kDone, static_cast<std::size_t>(size)};
}

void PooledStream::shutdown_write() { ::shutdown(fd(), SHUT_WR); }

}  // namespace skerry::sql::internal::mysql
