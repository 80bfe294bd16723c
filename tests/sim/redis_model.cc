// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/redis_model.h"

#include <algorithm>

#include "skerry/async/go.h"
#include "skerry/base/ids.h"
#include "skerry/net/listener.h"
#include "skerry/redis/protocol/command_traits.h"
#include "skerry/redis/protocol/reply_parser.h"

namespace skerry::redis {
namespace {

constexpr std::size_t kRangeSlots = internal::kSlotCount / RedisModel::kRanges;

std::string address_reply(std::size_t server) { return fmt::format("*2\r\n+redis{}\r\n:6379\r\n", server); }

std::string slots_reply(const RedisModel::Configuration& known) {
  std::string reply = fmt::format("*{}\r\n", RedisModel::kRanges);
  for (std::size_t range = 0; range < RedisModel::kRanges; ++range) {
    std::vector<std::size_t> holders{known.primaries.at(range)};
    for (std::size_t replica = 0; replica < RedisModel::kServers; ++replica) {
      if (std::ranges::count(known.primaries, replica) == 0) holders.push_back(replica);
    }
    reply +=
        fmt::format("*{}\r\n:{}\r\n:{}\r\n", holders.size() + 2, range * kRangeSlots, ((range + 1) * kRangeSlots) - 1);
    for (const std::size_t holder : holders) reply += address_reply(holder);
  }
  return reply;
}

}  // namespace

RedisModel::RedisModel(sim::Simulation& simulation, bool is_cluster) : is_cluster_(is_cluster) {
  for (std::size_t& primary : current.primaries) primary = is_cluster ? random_below(kServers) : kSentinels;
  for (std::size_t i = 0; i < kServers; ++i) {
    servers.at(i).host =
        &simulation.add_host(fmt::format("redis{}", i), [this, i](sim::Host& host) { return listen(i, host); });
  }
  gossip();
}

std::string RedisModel::url() const {
  return is_cluster_ ? "redis+cluster://redis0:6379" : "redis+sentinel://redis0:6379,redis1:6379,redis2:6379/main";
}

std::size_t RedisModel::range_of(std::string_view key) { return internal::slot_of(key) / kRangeSlots; }

void RedisModel::fail_over(std::size_t primary) {
  std::vector<std::size_t> replicas;
  for (std::size_t i = is_cluster_ ? 0 : kSentinels; i < kServers; ++i) {
    const bool is_fit = !servers.at(i).is_killed && !servers.at(i).is_separated;
    if (is_fit && std::ranges::count(current.primaries, i) == 0) replicas.push_back(i);
  }
  if (replicas.empty()) return;
  std::ranges::replace(current.primaries, primary, replicas[random_below(replicas.size())]);
  ++current.epoch;
  gossip();
}

void RedisModel::gossip() {
  for (Server& server : servers) {
    if (!server.is_separated) server.known = current;
  }
}

void RedisModel::kill(std::size_t server) {
  servers.at(server).is_killed = true;
  servers.at(server).host->kill();
  servers.at(server).host->start();
}

Task<> RedisModel::listen(std::size_t server, sim::Host& host) {
  if (servers.at(server).is_killed) co_return;
  const std::unique_ptr<net::Listener> listener = co_await net::Listener::open({host.address(6379), nullptr});
  for (;;) {
    std::unique_ptr<net::Stream> accepted = co_await listener->accept();
    go(
        [this, server](std::unique_ptr<net::Stream> stream) -> Task<> {
          (void)co_await converse(server, std::move(stream)).result();
        },
        std::move(accepted));
  }
}

Task<> RedisModel::converse(std::size_t server, std::unique_ptr<net::Stream> stream) {
  internal::ReplyParser parser(100'000);
  std::array<char, 512> buffer{};
  std::string received;
  for (bool asking = false;;) {
    const std::size_t size = co_await net::read_some(*stream, buffer);
    if (size == 0 || !servers.at(server).host->is_up()) co_return;
    received.append(buffer.data(), size);
    std::string_view input = received;
    std::string replies;
    while (const Reply* command = co_await parser.parse(input)) {
      replies += answer(server, *command, asking);
      asking = (*command)[0].text() == "ASKING";
    }
    received.erase(0, received.size() - input.size());
    if (!replies.empty()) co_await net::write_all(*stream, replies);
  }
}

std::string RedisModel::answer(std::size_t server, const Reply& command, bool asking) {
  const Configuration& known = servers.at(server).known;
  const std::string& name = command[0].text();
  const std::string& key = command[1].text();
  if (name == "ASKING") return "+OK\r\n";
  if (name == "CLUSTER") return slots_reply(known);
  if (name == "ROLE") return known.primaries[0] == server ? "*1\r\n+master\r\n" : "*1\r\n+slave\r\n";
  if (name == "SENTINEL" && key == "MASTER") return fmt::format("*2\r\n+config-epoch\r\n+{}\r\n", known.epoch);
  if (name == "SENTINEL") return address_reply(known.primaries[0]);
  if (name != "GET" && name != "SET" && name != "BLPOP") return "-ERR unknown command\r\n";
  if (is_cluster_) {
    if (std::optional<std::string> refusal = cluster_refusal(server, key, asking)) return *std::move(refusal);
  } else if (name != "GET" && known.primaries[0] != server) {
    return "-READONLY replica\r\n";
  }
  if (name == "GET") return "+" + key + "\r\n";
  if (name == "BLPOP") return "";
  writes[command[2].text()].push_back(server);
  return "+OK\r\n";
}

std::optional<std::string> RedisModel::cluster_refusal(std::size_t server, const std::string& key, bool asking) {
  if (servers.at(server).is_separated) return "-CLUSTERDOWN minority\r\n";
  const std::size_t owner = servers.at(server).known.primaries.at(range_of(key));
  if (migration && migration->range == range_of(key)) {
    if (server == migration->target && (asking || server == owner)) return std::nullopt;
    if (server == owner && migration->moved_keys.contains(key)) {
      ++ask_replies;
      return fmt::format("-ASK {} redis{}:6379\r\n", internal::slot_of(key), migration->target);
    }
  }
  if (server == owner) return std::nullopt;
  ++moved_replies;
  return fmt::format("-MOVED {} redis{}:6379\r\n", internal::slot_of(key), owner);
}

}  // namespace skerry::redis
