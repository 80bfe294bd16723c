// SPDX-License-Identifier: Apache-2.0
//
// Accepts connections over TCP or a Unix domain socket. A server opens one listener per worker, all on the same port
// (SO_REUSEPORT), so each connection is accepted by the worker that will serve it.
//
//   net::ListenAddress bound = co_await net::bind_listen_address(*net::Address::from_ip("127.0.0.1", 0));
//   // On each worker:
//   std::unique_ptr<net::Listener> listener = co_await net::Listener::open(bound);
//   for (;;) serve(co_await listener->accept());
#pragma once

#include <memory>

#include "skerry/net/stream.h"

namespace skerry::net {

/// The maximum number of connections that the kernel queues until they are accepted.
inline constexpr int kListenBacklog = 1024;

/// The result of bind_listen_address(), which checks that a port is free and reserves it. A port in use fails with
/// FAILED_PRECONDITION, even if SO_REUSEPORT would share it silently. For port 0, `address` contains the port that the
/// system chose.
///
/// The same applies to a Unix domain socket path. A stale socket left by an exited process is replaced; a socket in use
/// and any other kind of file never are. The owner and group may connect (mode 0660).
struct ListenAddress {
  Address address;
  /// Reserves the port chosen for port 0; release it once the listeners are open. A socket path is also held by its
  /// listeners, and is removed with the last one.
  std::shared_ptr<UniqueFd> holder;
};
Result<ListenAddress> bind_listen_address(const Address& address);

/// A listening socket. Use it only on the worker that opened it.
class Listener {
 public:
  /// Opens a listener on the calling worker.
  static Result<std::unique_ptr<Listener>> open(const ListenAddress& bound);
  Listener() = default;
  virtual ~Listener() = default;
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  /// Waits for the next connection, which belongs to this worker. Skips connections that the peer has already aborted.
  /// If the process is out of file descriptors, retries after kAcceptRetry.
  virtual Task<std::unique_ptr<Stream>> accept() = 0;
  static constexpr std::chrono::milliseconds kAcceptRetry{50};
  /// Returns a queued connection without waiting, or null. Closing a listener resets the connections still queued.
  virtual std::unique_ptr<Stream> accept_waiting() = 0;
  /// Lets no further connection into the queue, so that accept_waiting() can empty it for good. A client that connects
  /// from now on tries again by itself, and is refused once the listener is closed.
  virtual void stop_queueing() {}

  virtual const Address& address() const = 0;
};

}  // namespace skerry::net
