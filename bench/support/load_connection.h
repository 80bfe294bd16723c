// SPDX-License-Identifier: Apache-2.0
//
// LoadConnection is a load generator's connection: a raw socket, to minimize the cost per request. Derive from it and
// poll.
//
//   struct Requests final : LoadConnection { void read() override { ...receive()... send(next_request); } };
//   Poller poller;
//   poller.add(connection);
//   while (!finished) poller.poll(-1ns);
//
// All functions throw std::runtime_error if the server disconnects.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "skerry/base/unique_fd.h"

namespace skerry::bench {

class LoadConnection {
 public:
  /// Connects to this port of the loopback interface.
  explicit LoadConnection(std::uint16_t port);
  virtual ~LoadConnection() = default;
  LoadConnection(const LoadConnection&) = delete;
  LoadConnection& operator=(const LoadConnection&) = delete;

  int fd() const { return fd_.get(); }
  /// Something has come.
  virtual void read() = 0;

 protected:
  /// So little is on its way that it fits; where it does not, the server is slow and the load waits for it.
  void send(std::string_view bytes) const;
  /// What has come, at least a byte. Valid until the next call, for any connection.
  std::string_view receive() const;

 private:
  UniqueFd fd_;
};

/// Has connections, which outlive it, read when something has come.
class Poller {
 public:
  Poller();
  void add(LoadConnection& connection);
  /// Waits for at most that long; below zero: without end. It never sleeps: to wake a load on the same machine costs a
  /// server as much as half a request, and now and then only, where clients are elsewhere and cost it nothing.
  void poll(std::chrono::nanoseconds limit);

 private:
  UniqueFd epoll_;
};

/// The bytes of the file. Throws std::runtime_error where it cannot be read.
std::string read_file(const std::string& path);

}  // namespace skerry::bench
