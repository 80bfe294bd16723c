// SPDX-License-Identifier: Apache-2.0
//
// The simulated connection between an instance and PostgreSQL. What is sent takes up to a millisecond, and waits while
// the link is cut.
#pragma once

#include <deque>
#include <functional>
#include <memory>

#include "platform/simulator_engine/servers/postgres_request.h"
#include "platform/simulator_engine/stage/stage.h"
#include "skerry/async/internal/reactor.h"
#include "skerry/sql/postgres/transport.h"

namespace skerry::platform::simulator {

class PostgresLink : public std::enable_shared_from_this<PostgresLink> {
 public:
  struct Packet {
    enum class Kind : std::uint8_t { kData, kCancel, kEnd } kind;
    std::string bytes = {};
    Sender sender = {};
    Instant due = {};
  };

  /// `on_arrival` gets the client's packets, outside of all tasks.
  PostgresLink(Node& client, const Node& server, std::function<void(const Packet&)> on_arrival);

  /// The client's end. Call it once.
  std::unique_ptr<pg::Transport> open(skerry::internal::IoWatch& watch);
  Node& client() const { return client_; }
  bool is_client_alive() const { return client_.life == life_; }
  void send_to_client(std::string bytes);
  /// Has an empty packet arrive after the delay.
  void remind(Millis delay);
  /// Closes the server's end. Nothing more arrives there.
  void close();
  /// Delivers what was held up, and notices the faults of both ends. Call it often.
  void tick();

 private:
  class ClientEnd;
  void send(std::deque<Packet>& way, Packet packet);
  void deliver();
  void end_for_client();

  Node& client_;
  const Node& server_;
  const int life_ = client_.life;
  const int server_life_ = server_.life;
  const int resets_ = client_.resets + server_.resets;
  /// Null once the server's end is closed.
  std::function<void(const Packet&)> on_arrival_;
  std::deque<Packet> to_server_;
  std::deque<Packet> to_client_;
  Instant heard_ = steady_now();
  /// Null once the client's end is closed.
  skerry::internal::IoWatch* watch_ = nullptr;
  std::string received_;
};

}  // namespace skerry::platform::simulator
