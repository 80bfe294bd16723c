// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator/servers/redis_relay.h"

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
#include "skerry/net/listener.h"

namespace skerry::platform::simulator {
namespace {

constexpr const char* kRedisSocket = "redis.sock";
constexpr std::size_t kRedisPieceBytes = 16 * 1024;
// How often a blocked command may time out.
constexpr Millis kRedisLookInterval{100};
constexpr auto kInexactCommands = std::to_array<std::string_view>(
    {"\nSPOP\r", "\nSRANDMEMBER\r", "\nHRANDFIELD\r", "\nZRANDMEMBER\r", "\nRANDOMKEY\r", "\nINFO\r"});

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
    auto server =
        PrivateServer::start({{find_redis_server(), "--port", "0", "--unixsocket", kRedisSocket, "--save", ""},
                              folder_,
                              SIGKILL,
                              stage_.true_time()});
    if (!server) return fail(std::move(server));
    server_ = *std::move(server);
    return server_->wait_until(
        [this] { return static_cast<bool>(control_ = server_->connect(kRedisSocket).value_or(UniqueFd())); });
  }();
  if (!started) stage_.end(kValidTest, started.error().message());
  // While it loads its data, it answers with an error.
  while (!command("PING").starts_with('+')) ::poll(nullptr, 0, 1);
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
  looked_at_ = steady_now();
  for (bool has_moved = true; std::exchange(has_moved, false);) {
    command("PING");
    command("PING");
    for (Client& client : clients_) {
      std::array<char, kRedisPieceBytes> piece;  // NOLINT(cppcoreguidelines-pro-type-member-init)
      std::size_t sum = 0;
      for (ssize_t got = 0; (got = ::recv(client.socket.get(), piece.data(), piece.size(), 0)) > 0;
           sum += static_cast<std::size_t>(got))
        client.answer.append(piece.data(), static_cast<std::size_t>(got));
      int unread = 0;
      if (client.is_waiting) ::ioctl(client.socket.get(), SIOCOUTQ, &unread);
      has_moved |= unread > 0 || sum >= kRedisPieceBytes;
      if (sum > 0 && unread == 0) client.is_waiting = false;
    }
  }
  for (Client& client : clients_) {
    if (!client.answer.empty()) client.has_answer.set();
  }
}

void RedisRelay::send(Client& client, std::string_view bytes) {
  const Stage::Acting simulator(nullptr);
  for (const std::string_view name : kInexactCommands) {
    if (bytes.contains(name))
      stage_.remark(fmt::format("A service sends {} to Redis, whose answers a replay does not repeat.",
                                name.substr(1, name.size() - 2)));
  }
  if (!client.socket) return;
  server_->set_time(stage_.true_time());
  // A timeout that is due comes first.
  if (std::ranges::any_of(clients_, &Client::is_waiting)) catch_up();
  client.is_waiting = true;
  // It fits, because the server has read everything before it.
  ::send(client.socket.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
  catch_up();
}

void RedisRelay::tick() {
  std::erase_if(clients_, [this](const Client& client) { return client.life != node_.life; });
  if (steady_now() < looked_at_ + kRedisLookInterval || std::ranges::none_of(clients_, &Client::is_waiting)) return;
  server_->set_time(stage_.true_time());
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
