// SPDX-License-Identifier: Apache-2.0
//
// PooledStream is a socket that can change workers, which other streams cannot. Its user waits through the session's
// SocketWatch instead of readable() and writable().
#pragma once

#include "skerry/net/tls.h"
#include "skerry/sql/pool/socket_watch.h"

namespace skerry::sql::internal::mysql {

class PooledStream final : public net::Stream {
 public:
  /// The watch must outlive the stream, and be attached to fd() during reads.
  static Task<std::unique_ptr<PooledStream>> connect(net::Address address, SocketWatch& watch);
  /// Performs the TLS handshake. Precondition: `plain` is a PooledStream.
  static Task<std::unique_ptr<net::Stream>> encrypt(std::unique_ptr<net::Stream> plain, net::TlsClient& tls,
                                                    std::string host);
  ~PooledStream() override;

  int fd() const { return fd_.get(); }
  net::IoResult try_read(std::span<char> buffer) override;
  net::IoResult try_write(std::span<const iovec> parts) override;
  void shutdown_write() override;
  net::Address local_address() const override { return local_; }
  net::Address peer_address() const override { return peer_; }

 private:
  PooledStream(UniqueFd fd, const net::Stream& connected, SocketWatch& watch);
  net::IoResult failed_attempt(bool& is_ready) const;

  const UniqueFd fd_;
  const net::Address local_, peer_;
  SocketWatch& session_watch_;
  // Registered only during the TLS handshake. At other times it stays ready, so that TLS always tries to read.
  skerry::internal::IoWatch handshake_watch_;
  skerry::internal::Reactor* reactor_ = nullptr;
  bool may_have_input_ = true;
};

}  // namespace skerry::sql::internal::mysql
