// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/servers/redis_relay.h"

#include <linux/sockios.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <utility>

#include "skerry/async/go.h"
#include "skerry/async/race.h"
#include "skerry/base/defer.h"
#include "skerry/base/internal/text.h"
#include "skerry/net/listener.h"

namespace skerry::platform::simulator {
namespace {

constexpr const char* kRedisSocket = "redis.sock";
constexpr std::size_t kRedisPieceBytes = 16 * 1024;
constexpr std::size_t kRecentBytes = 32;
// How often a blocked command may time out, and a key's expiry is announced.
constexpr Millis kRedisLookInterval{100};
constexpr auto kRandomCommands =
    std::to_array<std::string_view>({"spop", "srandmember", "hrandfield", "zrandmember", "randomkey"});
// A look at a key removes it if it has expired.
constexpr std::string_view kExpireKeys =
    R"(EVAL "for db = 0, 15 do redis.call('select', db); redis.call('scan', 0, 'count', 1000000) end" 0)";

}  // namespace

std::filesystem::path find_redis_server() {
  const std::filesystem::path found = find_in_path("redis-server");
  return found.empty() ? find_in_path("valkey-server") : found;
}

RedisRelay::RedisRelay(Stage& stage, Node& node) : stage_(stage), node_(node) {
  start({});
  stage_.remark("Redis is one private server, which loses no data.");
}

void RedisRelay::start(const std::filesystem::path& data) {
  const Result<> started = [&]() -> Result<> {
    const Result<std::filesystem::path> folder = make_server_folder(data.empty() ? "redis" : "redis-copy");
    if (!folder) return fail(folder.error());
    if (Result<> copied = data.empty() ? Result<>() : copy_server_folder(data, *folder); !copied) return copied;
    folder_ = *folder;
    PrivateServer::Options options{{find_redis_server(), "--port", "0", "--unixsocket", kRedisSocket, "--save", "",
                                    "--enable-debug-command", "yes"},
                                   folder_,
                                   SIGKILL,
                                   stage_.true_time()};
    const auto launch = [&]() -> Result<> {
      auto server = PrivateServer::start(options);
      if (!server) return fail(std::move(server));
      server_ = *std::move(server);
      return server_->wait_until(
          [this] { return static_cast<bool>(control_ = server_->connect(kRedisSocket).value_or(UniqueFd())); });
    };
    if (launch()) return {};
    // Before version 7, Redis neither knows nor needs the last option.
    options.command.resize(options.command.size() - 2);
    return launch();
  }();
  if (!started) stage_.end(kValidTest, started.error().message());
  // While it loads its data, it answers with an error.
  while (!command("PING").starts_with('+')) ::poll(nullptr, 0, 1);
  // That work follows the real time.
  command("DEBUG SET-ACTIVE-EXPIRE 0");
  announces_keys_ = false;
}

void RedisRelay::freeze() {
  stage_.network().break_connections(*node_.host);
  command("SAVE");
  for (Client& client : clients_) client.socket.reset();
  stop();
  ::unlink((folder_ / kRedisSocket).c_str());
}

void RedisRelay::thaw() { start(std::filesystem::path(folder_)); }

std::string RedisRelay::command(std::string_view line) {
  const std::string request = std::string(line) + "\r\n";
  std::string answer(kRedisPieceBytes, '\0');
  pollfd wanted{.fd = control_.get(), .events = POLLIN, .revents = 0};
  const bool is_answered =
      ::send(control_.get(), request.data(), request.size(), MSG_NOSIGNAL) > 0 && ::poll(&wanted, 1, -1) == 1;
  const ssize_t got = is_answered ? ::recv(control_.get(), answer.data(), answer.size(), 0) : 0;
  if (got <= 0) stage_.end(kValidTest, "The private Redis has ended; a service must not shut it down.");
  answer.resize(static_cast<std::size_t>(got));
  return answer;
}

// Redis has one thread. It has read the other connections by the first answer, and written to them by the second.
void RedisRelay::catch_up() {
  for (bool has_moved = true; std::exchange(has_moved, false);) {
    command("PING");
    has_blocked_ = !command("INFO clients").contains("\nblocked_clients:0");
    for (Client& client : clients_) {
      std::array<char, kRedisPieceBytes> piece;  // NOLINT(cppcoreguidelines-pro-type-member-init)
      std::size_t sum = 0;
      for (ssize_t got = 0; (got = ::recv(client.socket.get(), piece.data(), piece.size(), 0)) > 0;
           sum += static_cast<std::size_t>(got))
        client.answer.append(piece.data(), static_cast<std::size_t>(got));
      int unread = 0;
      if (client.is_sending) ::ioctl(client.socket.get(), SIOCOUTQ, &unread);
      has_moved |= unread > 0 || sum >= kRedisPieceBytes;
      if (sum > 0 && unread == 0) client.is_sending = false;
    }
  }
  for (Client& client : clients_) {
    if (!client.answer.empty()) client.has_answer.set();
  }
}

void RedisRelay::look_into(std::string_view lower) {
  const auto remark = [this](std::string_view name) {
    stage_.remark(fmt::format("A service uses Redis's command {}, whose answers a replay does not repeat.", name));
  };
  if (lower.contains("*1\r\n$4\r\ninfo\r") || lower.contains("*2\r\n$4\r\ninfo\r")) remark("info");
  for (const std::string_view name : kRandomCommands) {
    // A script has it in quotes.
    for (std::size_t at = lower.find(name); at != std::string::npos; at = lower.find(name, at + 1)) {
      if (at > 0 && std::string_view("\n'\"").contains(lower[at - 1])) remark(name);
    }
  }
  if (!lower.contains("subscribe\r") || !lower.contains("\n__key") || std::exchange(announces_keys_, true)) return;
  command("CONFIG SET notify-keyspace-events KEA");
  stage_.remark("Redis announced all events of keys, which a real one does only with notify-keyspace-events.");
}

void RedisRelay::send(Client& client, std::string_view bytes) {
  const Stage::Acting simulator(nullptr);
  if (!client.socket) return;
  look_into(client.recent += lower_case(bytes));
  client.recent.erase(0, client.recent.size() - std::min(client.recent.size(), kRecentBytes));
  server_->set_time(stage_.true_time());
  // A timeout that is due comes first.
  if (has_blocked_) catch_up();
  client.is_sending = true;
  // It fits, because the server has read everything before it.
  ::send(client.socket.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
  catch_up();
}

void RedisRelay::tick() {
  std::erase_if(clients_, [this](const Client& client) { return client.life != node_.life; });
  if (steady_now() < looked_at_ + kRedisLookInterval || (!has_blocked_ && !announces_keys_)) return;
  looked_at_ = steady_now();
  server_->set_time(stage_.true_time());
  if (announces_keys_) command(kExpireKeys);
  catch_up();
}

Task<> RedisRelay::serve() {
  const std::unique_ptr<net::Listener> listener =
      co_await net::Listener::open({node_.host->address(kRedisPort), nullptr});
  for (;;) go_named("redis connection", &RedisRelay::converse, this, co_await listener->accept());
}

Task<> RedisRelay::converse(std::unique_ptr<net::Stream> stream) {
  const auto client = clients_.emplace(clients_.end());
  client->life = node_.life;
  const Defer remove([&] { clients_.erase(client); });
  {
    const Stage::Acting simulator(nullptr);
    Result<UniqueFd> socket = server_->connect(kRedisSocket);
    if (!socket) stage_.end(kValidTest, socket.error().message());
    client->socket = *std::move(socket);
    catch_up();
  }
  (void)co_await race(pass_requests(stream.get(), &*client), pass_answers(stream.get(), &*client)).result();
}

Task<> RedisRelay::pass_requests(net::Stream* stream, Client* client) {
  std::string piece(kRedisPieceBytes, '\0');
  while (const std::size_t size = co_await net::read_some(*stream, piece)) send(*client, {piece.data(), size});
}

Task<> RedisRelay::pass_answers(net::Stream* stream, Client* client) {
  for (;;) {
    co_await client->has_answer.wait();
    client->has_answer.reset();
    const std::string answer = std::exchange(client->answer, {});
    if (!answer.empty()) co_await net::write_all(*stream, answer);
  }
}

}  // namespace skerry::platform::simulator
