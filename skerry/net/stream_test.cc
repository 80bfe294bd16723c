// SPDX-License-Identifier: Apache-2.0
#include "skerry/net/stream.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <linux/filter.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

#include <array>
#include <string>
#include <vector>

#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/net/internal/host_network.h"
#include "skerry/net/internal/offered_listeners.h"
#include "skerry/net/listener.h"
#include "skerry/net/socket/tcp.h"

namespace skerry::net {
namespace {

using namespace std::chrono_literals;

struct Pair {
  std::unique_ptr<Stream> client;
  std::unique_ptr<Stream> server;
};

// Two connected streams on this worker.
Task<Pair> connected_pair() {
  ListenAddress bound = co_await bind_listen_address(*Address::from_ip("127.0.0.1", 0));
  std::unique_ptr<Listener> listener = co_await Listener::open(bound);
  Pair pair;
  pair.client = co_await connect(bound.address);
  pair.server = co_await listener->accept();
  co_return std::move(pair);
}

template <class F>
auto run_net(F f) {
  Runtime runtime({.workers = 1});
  return runtime.run(std::move(f));
}

Task<std::string> read_until_end(Stream& stream) {
  std::string all;
  std::array<char, 4096> buffer;
  for (;;) {
    std::size_t size = co_await read_some(stream, buffer);
    if (size == 0) co_return all;
    all.append(buffer.data(), size);
  }
}

TEST(Listener, returns_only_pending_connections) {
  const Result<> outcome = run_net([]() -> Task<> {
    ListenAddress bound = co_await bind_listen_address(*Address::from_ip("127.0.0.1", 0));
    std::unique_ptr<Listener> listener = co_await Listener::open(bound);
    EXPECT_EQ(listener->accept_waiting(), nullptr);
    const auto one = co_await connect(bound.address);
    const auto two = co_await connect(bound.address);
    std::vector<std::unique_ptr<Stream>> accepted;
    while (auto stream = listener->accept_waiting()) accepted.push_back(std::move(stream));
    EXPECT_EQ(accepted.size(), 2U);
    co_await write_all(*one, "still heard");
    std::array<char, 16> buffer;
    const std::size_t size = co_await read_some(*accepted.front(), buffer);
    EXPECT_EQ(std::string_view(buffer.data(), size), "still heard");
  });
  EXPECT_TRUE(outcome) << outcome.error().to_string();
}

TEST(Listener, a_client_that_comes_after_the_queue_was_emptied_is_refused_and_not_reset) {
  const Result<> outcome = run_net([]() -> Task<> {
    ListenAddress bound = co_await bind_listen_address(*Address::from_ip("127.0.0.1", 0));
    std::unique_ptr<Listener> listener = co_await Listener::open(bound);
    bound.holder.reset();
    const auto early = co_await connect(bound.address);
    listener->stop_queueing();
    const std::unique_ptr<Stream> served = listener->accept_waiting();
    if (served == nullptr) co_await Error::internal("the queued connection is lost");
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> { EXPECT_FALSE(co_await connect(bound.address).result()); });
      co_await sleep(20ms);
      EXPECT_EQ(listener->accept_waiting(), nullptr);
      listener.reset();
    });
    co_await write_all(*early, "x");
    std::array<char, 1> buffer;
    EXPECT_EQ(co_await read_some(*served, buffer), 1U);
  });
  EXPECT_TRUE(outcome) << outcome.error().to_string();
}

TEST(Listener, a_socket_that_a_successor_shares_goes_on_queueing) {
  const Result<> outcome = run_net([]() -> Task<> {
    const ListenAddress bound = co_await bind_listen_address(*Address::from_ip("127.0.0.1", 0));
    const std::unique_ptr<Listener> listener = co_await Listener::open(bound);
    set_listeners_shared(true);
    listener->stop_queueing();
    set_listeners_shared(false);
    const auto client = co_await with_timeout(10s, connect(bound.address));
  });
  EXPECT_TRUE(outcome) << outcome.error().to_string();
}

// One server goes deaf before the request, one after it, and one only does not read.
TEST(Stream, among_several_hosts_a_silent_machine_ends_the_connection_but_a_busy_program_does_not) {
  watch_other_hosts("127.0.0.2");
  const Result<> outcome = run_net([]() -> Task<> {
    const ListenAddress bound = co_await bind_listen_address(*Address::from_ip("127.0.0.1", 0));
    EXPECT_EQ(::listen(bound.holder->get(), 3), 0);
    std::vector<std::unique_ptr<Stream>> clients;
    std::vector<UniqueFd> servers;
    for (int i = 0; i < 3; ++i) {
      clients.push_back(co_await connect(bound.address));
      servers.emplace_back(::accept4(bound.holder->get(), nullptr, nullptr, SOCK_CLOEXEC));
    }
    sock_filter drop = BPF_STMT(BPF_RET | BPF_K, 0);
    const sock_fprog deaf{1, &drop};
    for (int i = 0; i < 2; ++i)
      EXPECT_EQ(::setsockopt(servers[i].get(), SOL_SOCKET, SO_ATTACH_FILTER, &deaf, sizeof deaf), 0);
    co_await write_all(*clients[0], "unacknowledged");
    std::string bulk(1 << 20, 'x');
    const std::array parts{iovec{bulk.data(), bulk.size()}};
    while (clients[2]->try_write(parts).state == IoResult::State::kDone) co_await yield();
    std::array<char, 1> buffer;
    for (int i = 0; i < 2; ++i) {
      const Result<std::size_t> read = co_await with_timeout(25s, read_some(*clients[i], buffer)).result();
      EXPECT_TRUE(read ? *read == 0 : read.error().message().contains("Connection timed out")) << i;
    }
    EXPECT_EQ(::send(servers[2].get(), "y", 1, 0), 1);
    EXPECT_EQ(co_await read_some(*clients[2], buffer), 1U);
  });
  EXPECT_TRUE(outcome) << outcome.error().to_string();
}

TEST(Stream, limits_how_long_the_kernel_keeps_unsent_bytes_after_a_close) {
  const UniqueFd socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  std::make_unique<TcpStream>(UniqueFd(::fcntl(socket.get(), F_DUPFD_CLOEXEC, 0))).reset();
  unsigned milliseconds = 0;
  socklen_t size = sizeof milliseconds;
  ASSERT_EQ(::getsockopt(socket.get(), IPPROTO_TCP, TCP_USER_TIMEOUT, &milliseconds, &size), 0);
  EXPECT_EQ(milliseconds, 15'000U);
}

TEST(Stream, carries_bytes_both_ways) {
  Result<std::string> echoed = run_net([]() -> Task<std::string> {
    Pair pair = co_await connected_pair();
    co_await write_all(*pair.client, "ping");
    std::array<char, 16> buffer;
    std::size_t size = co_await read_some(*pair.server, buffer);
    co_await write_all(*pair.server, std::string_view(buffer.data(), size));
    size = co_await read_some(*pair.client, buffer);
    co_return std::string(buffer.data(), size);
  });
  ASSERT_TRUE(echoed) << echoed.error().to_string();
  EXPECT_EQ(*echoed, "ping");
}

TEST(Stream, a_writer_waits_for_a_slow_reader_and_loses_nothing) {
  const std::string big(8 << 20, 'x');
  Result<std::size_t> received = run_net([&]() -> Task<std::size_t> {
    Pair pair = co_await connected_pair();
    std::string all;
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        co_await write_all(*pair.client, big);
        pair.client->shutdown_write();
      });
      all = co_await read_until_end(*pair.server);
    });
    co_return all.size();
  });
  EXPECT_EQ(*received, big.size());
}

TEST(Stream, detects_eof_arriving_with_last_bytes) {
  Result<std::string> all = run_net([]() -> Task<std::string> {
    Pair pair = co_await connected_pair();
    co_await write_all(*pair.client, "last words");
    pair.client.reset();
    co_return co_await read_until_end(*pair.server);
  });
  EXPECT_EQ(*all, "last words");
}

TEST(Stream, remains_usable_after_read_timeout) {
  Result<std::string> after = run_net([]() -> Task<std::string> {
    Pair pair = co_await connected_pair();
    std::array<char, 16> buffer;
    Result<std::size_t> late = co_await with_timeout(5ms, read_some(*pair.server, buffer)).result();
    if (late || late.error().code() != Code::kDeadlineExceeded) co_return "the read did not time out";
    co_await write_all(*pair.client, "still there");
    std::size_t size = co_await read_some(*pair.server, buffer);
    co_return std::string(buffer.data(), size);
  });
  EXPECT_EQ(*after, "still there");
}

TEST(Stream, connecting_to_closed_port_is_unavailable) {
  Result<> result = run_net([]() -> Task<> {
    ListenAddress bound = co_await bind_listen_address(*Address::from_ip("127.0.0.1", 0));
    co_await connect(bound.address);
  });
  EXPECT_EQ(result.error().code(), Code::kUnavailable);
}

TEST(Stream, a_write_to_a_closed_peer_fails_and_does_not_kill_the_process) {
  Result<> result = run_net([]() -> Task<> {
    Pair pair = co_await connected_pair();
    pair.server.reset();
    for (;;) co_await write_all(*pair.client, "x");
  });
  EXPECT_EQ(result.error().code(), Code::kUnavailable);
}

TEST(Stream, sendfile_to_closed_peer_fails_without_killing_process) {
  const Result<> result = run_net([]() -> Task<> {
    Pair pair = co_await connected_pair();
    pair.server.reset();
    const auto file = std::make_shared<const UniqueFd>(::open("/proc/self/exe", O_RDONLY | O_CLOEXEC));
    IoResult sent;
    while ((sent = pair.client->try_send_file({file, 0, 1000})).state != IoResult::State::kFailed) co_await yield();
    EXPECT_TRUE(sent.error == EPIPE || sent.error == ECONNRESET) << sent.error;
  });
  EXPECT_TRUE(result) << result.error().to_string();
}

TEST(Listener, reports_port_in_use) {
  Result<> result = run_net([]() -> Task<> {
    ListenAddress bound = co_await bind_listen_address(*Address::from_ip("127.0.0.1", 0));
    std::unique_ptr<Listener> listener = co_await Listener::open(bound);
    co_await bind_listen_address(bound.address);
  });
  ASSERT_FALSE(result);
  EXPECT_EQ(result.error().code(), Code::kFailedPrecondition);
  EXPECT_NE(result.error().message().find("the port is in use"), std::string::npos);
}

TEST(Listener, workers_share_a_port_and_each_accepts_for_itself) {
  Runtime runtime({.workers = 2});
  Result<int> served = runtime.run([]() -> Task<int> {
    ListenAddress bound = co_await bind_listen_address(*Address::from_ip("127.0.0.1", 0));
    std::atomic<int> accepted = 0;
    (void)co_await with_scope([&](Scope& scope) -> Task<> {
      for (std::size_t i = 0; i < 2; ++i) {
        scope.go_on(Runtime::current().worker(i), [&]() -> Task<> {
          std::unique_ptr<Listener> listener = co_await Listener::open(bound);
          for (;;) {
            std::unique_ptr<Stream> stream = co_await listener->accept();
            co_await write_all(*stream, "hi");
            ++accepted;
          }
        });
      }
      for (int done = 0; done < 50;) {
        Result<std::unique_ptr<Stream>> stream = co_await connect(bound.address).result();
        if (!stream) {
          // The listeners are not open yet.
          co_await yield();
          continue;
        }
        std::string greeting = co_await read_until_end(**stream);
        if (greeting == "hi") ++done;
      }
      scope.cancel();
    }).result();
    co_return accepted.load();
  });
  EXPECT_GE(*served, 50);
}

}  // namespace
}  // namespace skerry::net
