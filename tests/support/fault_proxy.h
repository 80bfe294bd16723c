// SPDX-License-Identifier: Apache-2.0
//
// A TCP proxy on the loopback interface that cuts or stalls connections. It runs on its own threads and is thread-safe.
//
//   FaultProxy proxy(server.port());
//   proxy.drop_reply_to("COMMIT");
//   ... connect to proxy.port() ...
#pragma once

#include <condition_variable>
#include <cstdint>
#include <list>
#include <mutex>
#include <string>
#include <thread>

#include "skerry/base/unique_fd.h"

namespace skerry::conformance {

class FaultProxy {
 public:
  explicit FaultProxy(std::uint16_t server_port);
  ~FaultProxy();
  FaultProxy(const FaultProxy&) = delete;
  FaultProxy& operator=(const FaultProxy&) = delete;

  std::uint16_t port() const { return port_; }

  /// Closes all current connections.
  void cut();
  /// Cuts the next connection whose client sends `marker` within one write. The server does not get that write.
  void drop_request(std::string marker);
  /// Like drop_request, but the server gets the write, and the connection is cut instead of delivering the response.
  void drop_reply_to(std::string marker);
  /// Discards the bytes of the next `count` new connections, which stay open.
  void ignore_connections(std::size_t count);
  /// Holds back all bytes in both directions, also on new connections, until resume().
  void stall();
  void resume();

  /// The number of connections that neither side has closed.
  std::size_t open_connections() const;
  std::size_t accepted_connections() const;

 private:
  struct Link {
    UniqueFd client;
    UniqueFd server;
    bool open = true;
    bool drops_reply = false;
    bool is_ignored = false;
    std::jthread requests = {};
    std::jthread replies = {};
  };

  void accept_all(std::uint16_t server_port);
  void forward(Link& link, int from, int to);
  bool admit(Link& link, bool is_request, std::string_view bytes);
  void close(Link& link);

  const std::uint16_t port_;
  const UniqueFd listener_;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  bool stalled_ = false;
  std::string marker_;
  bool delivers_marker_ = false;
  std::size_t accepted_ = 0;
  std::size_t last_ignored_ = 0;
  std::list<Link> links_;
  std::jthread acceptor_;
};

}  // namespace skerry::conformance
