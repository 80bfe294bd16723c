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

  /// The client asks the server's listener; its end becomes writable with the answer.
  void open();
  /// 0, or the errno with which the client's attempt, or the connection, has failed.
  int error(Side side) const { return ends_[side].error; }
  const Place& place(Side side) const { return ends_[side].place; }
  /// How many of its ends a program of the host has, or is about to get.
  std::size_t open_ends_at(std::size_t host) const;

  /// What the streams do. `watch` is told of readiness until `close`.
  void attach(Side side, internal::IoWatch& watch) { ends_[side].watch = &watch; }
  net::IoResult read(Side side, std::span<char> buffer);
  net::IoResult write(Side side, std::span<const iovec> parts);
  void shutdown_write(Side side);
  void close(Side side);

  /// Both ends are told that the connection broke.
  void break_off();
  /// The host's process is gone.
  void host_ended(std::size_t host, bool told);
  /// The network is whole again: what was held up goes on.
  void release();

 private:
  struct Packet {
    enum class Kind : std::uint8_t { kOpen, kAccepted, kData, kRead, kEnd, kReset } kind;
    std::string bytes = {};
    /// Of kRead: how many bytes were read.
    std::size_t size = 0;
  };
  struct End {
    Place place;
    /// A program has it, or is about to get it.
    bool open = false;
    /// The other end has answered.
    bool established = false;
    internal::IoWatch* watch = nullptr;
    int error = 0;
    bool host_gone = false;
    /// Received, and how much of it was read.
    std::string received = {};
    std::size_t read = 0;
    /// Read, and the sender has not been told.
    std::size_t read_untold = 0;
    /// Sent, and not known to be read.
    std::size_t unread = 0;
    bool write_ended = false;
    bool peer_ended = false;
    /// On its way here, in order, when the last of it arrives, and arrivals that were held up.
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
