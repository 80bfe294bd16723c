// SPDX-License-Identifier: Apache-2.0
//
// The socket stream behind net::connect and net::Listener. TCP and Unix domain sockets use the same system calls.
#pragma once

#include <sys/socket.h>

#include "skerry/net/stream.h"

namespace skerry::net {

class TcpStream final : public Stream {
 public:
  /// Takes a connected non-blocking socket and registers it with this worker's reactor; TCP_NODELAY is set.
  static Result<std::unique_ptr<Stream>> adopt(UniqueFd fd);
  explicit TcpStream(UniqueFd fd);
  ~TcpStream() override;

  IoResult try_read(std::span<char> buffer) override;
  IoResult try_write(std::span<const iovec> parts) override { return send(parts, 0); }
  IoResult try_write_first(std::span<const iovec> parts) override { return send(parts, MSG_MORE); }
  bool can_send_files() const override { return true; }
  IoResult try_send_file(const FileSlice& slice) override;
  void shutdown_write() override;
  void reset_on_close() override;
  Address local_address() const override;
  Address peer_address() const override;

  Result<> start_watch();
  /// Before start_watch: a connect is pending, so the socket becomes writable with the first edge.
  void expect_writable_edge(bool pending) { io_.writable = !pending; }
  /// The outcome of a non-blocking connect(2), once the socket is writable.
  Result<> connect_outcome() const;
  /// See skerry/net/internal/host_network.h.
  void end_when_silent();

 private:
  /// `flags` as in send(2).
  IoResult send(std::span<const iovec> parts, int flags);

  internal::IoWatch io_;
  UniqueFd fd_;
  internal::Reactor* reactor_ = nullptr;
  /// The descriptor, for the task of end_when_silent().
  std::shared_ptr<int> watched_fd_;
};

}  // namespace skerry::net
