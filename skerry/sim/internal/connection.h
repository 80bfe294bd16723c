// SPDX-License-Identifier: Apache-2.0
//
// Both ends of a simulated TCP connection and the data in flight. To a program it behaves like a kernel socket: a full
// buffer blocks the writer, a closed end responds to data with a reset, and a host that has lost power sends nothing.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <span>
#include <string>

#include "skerry/net/stream.h"
#include "skerry/sim/internal/timeline.h"

namespace skerry::sim {

class Network;

class Connection final : public std::enable_shared_from_this<Connection> {
 public:
  enum Side : std::uint8_t { kClient, kServer };
  struct Place {
    std::size_t host;
    net::Address address;
  };

  Connection(Network& network, Place client, Place server);

  /// Connects to the server's listener; the client end becomes writable when the reply arrives.
  void open();
  /// 0, or the errno with which the client's attempt, or the connection, has failed.
  int error(Side side) const { return ends_[side].error; }
  const Place& place(Side side) const { return ends_[side].place; }
  /// The number of ends that a program on the host owns or is about to receive.
  std::size_t open_ends_at(std::size_t host) const;

  /// Stream operations. `watch` receives readiness events until `close`.
  void attach(Side side, internal::IoWatch& watch) { ends_[side].watch = &watch; }
  net::IoResult read(Side side, std::span<char> buffer);
  net::IoResult write(Side side, std::span<const iovec> parts);
  void shutdown_write(Side side);
  void close(Side side);

  /// Breaks the connection and notifies both ends.
  void break_off();
  /// Called when the host's process has terminated.
  void host_ended(std::size_t host, bool told);
  /// Called when the partition heals: delivers the delayed packets.
  void release();

 private:
  struct Packet {
    enum class Kind : std::uint8_t { kOpen, kAccepted, kData, kRead, kEnd, kReset } kind;
    std::string bytes = {};
    /// For kRead: the number of bytes read.
    std::size_t size = 0;
  };
  struct End {
    Place place;
    /// A program owns this end or is about to receive it.
    bool open = false;
    /// The other end has answered.
    bool established = false;
    internal::IoWatch* watch = nullptr;
    int error = 0;
    bool host_gone = false;
    /// Received data and the read offset.
    std::string received = {};
    std::size_t read = 0;
    /// Bytes read but not yet acknowledged to the sender.
    std::size_t read_untold = 0;
    /// Bytes sent but not yet acknowledged as read.
    std::size_t unread = 0;
    bool write_ended = false;
    bool peer_ended = false;
    /// In-flight inbound packets in order, the arrival time of the last one, and delayed arrivals.
    std::deque<Packet> arriving = {};
    Timeline::Time last_arrival = {};
    std::size_t held_up = 0;
  };

  static Side other(Side side) { return side == kClient ? kServer : kClient; }
  void send(Side from, Packet packet);
  void schedule_arrival(Side to);
  void arrive(Side to);
  void take(Side to, const Packet& packet);
  void take_data(Side to, const std::string& bytes);
  void fail(Side side, int error);

  Network& network_;
  std::array<End, 2> ends_;
};

}  // namespace skerry::sim
