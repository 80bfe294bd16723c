// SPDX-License-Identifier: Apache-2.0
//
// RedisRelay is the simulated Redis: it passes the bytes of the services' connections to a real server, and lets
// simulated time go on when that has nothing more to say. Caches and locks use Lua, which no model would run.
#pragma once

#include <list>
#include <memory>

#include "platform/simulator_engine/servers/private_server.h"
#include "platform/simulator_engine/stage/stage.h"
#include "skerry/async/sync.h"
#include "skerry/net/stream.h"

namespace skerry::platform::simulator {

inline constexpr std::uint16_t kRedisPort = 6379;

/// Empty if it is not installed.
std::filesystem::path find_redis_server();

class RedisRelay {
 public:
  /// Starts the server. Like every function here, it ends the run if the server fails.
  RedisRelay(Stage& stage, Node& node);

  /// The program of the node. The data outlasts its faults.
  Task<> serve();
  /// Call it often.
  void tick();

  /// Stops the server and keeps its data. The services lose their connections.
  void freeze();
  /// Starts a server for this process on a copy of that data.
  void thaw();
  void stop() { server_.reset(); }

 private:
  struct Client {
    UniqueFd socket;
    /// Of the node.
    int life = 0;
    std::string answer = {};
    Event has_answer = {};
    /// It has sent something since the last answer.
    bool is_sending = false;
    /// In lower case, the end of what it has sent, since a word may arrive in pieces.
    std::string recent = {};
  };

  void start(const std::filesystem::path& data);
  Task<> converse(std::unique_ptr<net::Stream> stream);
  Task<> pass_requests(net::Stream* stream, Client* client);
  static Task<> pass_answers(net::Stream* stream, Client* client);
  void look_into(std::string_view lower);
  void send(Client& client, std::string_view bytes);
  /// Sends an inline command whose answer is short.
  std::string command(std::string_view line);
  /// Returns when the server has read and answered all that it can.
  void catch_up();

  Stage& stage_;
  Node& node_;
  std::filesystem::path folder_;
  std::unique_ptr<PrivateServer> server_;
  UniqueFd control_;
  std::list<Client> clients_;
  /// A command waits, as BLPOP does.
  bool has_blocked_ = false;
  /// A service has subscribed to the events of keys.
  bool announces_keys_ = false;
  Instant looked_at_ = steady_now();
};

}  // namespace skerry::platform::simulator
