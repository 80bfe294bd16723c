// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <array>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <string>

#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/net/listener.h"

namespace skerry::net {
namespace {

class UnixSocket : public ::testing::Test {
 protected:
  const disk::TemporaryDirectory directory_;
  const std::string path_ = directory_.path("a.sock");
  const Address address_ = *Address::from_path(path_);

  template <class F>
  static void run_net(F f) {
    Runtime runtime({.workers = 1});
    const Result<> outcome = runtime.run(std::move(f));
    EXPECT_TRUE(outcome) << outcome.error().to_string();
  }
  /// Creates a socket as a third-party program would, without the lock.
  UniqueFd foreign_socket() const {
    UniqueFd socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    EXPECT_EQ(::bind(socket.get(), address_.data(), address_.size()), 0);
    return socket;
  }
  std::string refusal() const {
    const Result<ListenAddress> bound = bind_listen_address(address_);
    return bound ? "bound" : std::string(code_name(bound.error().code())) + " " + bound.error().message();
  }
};

Task<> greet(Listener& listener, std::atomic<int>& greeted) {
  while (true) {
    const std::unique_ptr<Stream> stream = co_await listener.accept();
    co_await write_all(*stream, "hi");
    ++greeted;
  }
}

TEST(UnixAddress, formats_with_its_path) {
  const Result<HostPort> parsed = HostPort::parse("unix:/run/user.sock");
  ASSERT_TRUE(parsed);
  EXPECT_TRUE(parsed->is_unix());
  EXPECT_EQ(parsed->to_string(), "unix:/run/user.sock");
  const Address address = *Address::from_path("/run/user.sock");
  EXPECT_EQ(address.to_string(), "unix:/run/user.sock");
  EXPECT_EQ(address.path(), "/run/user.sock");
  EXPECT_EQ(address.port(), 0);
  EXPECT_TRUE(address.is_loopback());
}

TEST(UnixAddress, rejects_invalid_path) {
  const Result<HostPort> too_long = HostPort::parse("unix:/" + std::string(107, 'x'));
  ASSERT_FALSE(too_long);
  EXPECT_NE(too_long.error().message().find("at most 107 bytes, but this one has 108"), std::string::npos);
  EXPECT_TRUE(HostPort::parse("unix:/" + std::string(106, 'x')));
  EXPECT_FALSE(HostPort::parse("unix:"));
}

TEST_F(UnixSocket, carries_bytes_both_ways) {
  run_net([&]() -> Task<> {
    const ListenAddress bound = co_await bind_listen_address(address_);
    const std::unique_ptr<Listener> listener = co_await Listener::open(bound);
    const std::unique_ptr<Stream> client = co_await connect(HostPort{"unix:" + path_, 0});
    const std::unique_ptr<Stream> server = co_await listener->accept();
    EXPECT_EQ(client->peer_address().to_string(), "unix:" + path_);
    EXPECT_EQ(server->peer_address().to_string(), "unix:");
    std::array<char, 16> buffer;
    co_await write_all(*client, "ping");
    std::size_t size = co_await read_some(*server, buffer);
    EXPECT_EQ(std::string_view(buffer.data(), size), "ping");
    co_await write_all(*server, "pong");
    server->shutdown_write();
    size = co_await read_some(*client, buffer);
    EXPECT_EQ(std::string_view(buffer.data(), size), "pong");
    EXPECT_EQ(co_await read_some(*client, buffer), 0U);
  });
}

TEST_F(UnixSocket, workers_accept_from_shared_socket) {
  constexpr int kClients = 50;
  Runtime runtime({.workers = 2});
  const Result<> outcome = runtime.run([&]() -> Task<> {
    const ListenAddress bound = co_await bind_listen_address(address_);
    // Open before any client connects: a closing listener leaves pending connections to the others.
    const std::unique_ptr<Listener> own = co_await Listener::open(bound);
    std::atomic<int> greeted = 0;
    (void)co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&] { return greet(*own, greeted); });
      scope.go_on(Runtime::current().worker(1), [&]() -> Task<> {
        const std::unique_ptr<Listener> listener = co_await Listener::open(bound);
        co_await greet(*listener, greeted);
      });
      for (int i = 0; i < kClients; ++i) {
        const std::unique_ptr<Stream> stream = co_await connect(address_);
        std::array<char, 16> buffer;
        EXPECT_EQ(co_await read_some(*stream, buffer), 2U);
      }
      scope.cancel();
    }).result();
    EXPECT_EQ(greeted.load(), kClients);
  });
  EXPECT_TRUE(outcome) << outcome.error().to_string();
}

TEST_F(UnixSocket, is_restricted_to_owner_and_group_and_cleans_up) {
  run_net([&]() -> Task<> {
    ListenAddress bound = co_await bind_listen_address(address_);
    std::unique_ptr<Listener> listener = co_await Listener::open(bound);
    bound.holder.reset();
    struct stat status{};
    EXPECT_EQ(::stat(path_.c_str(), &status), 0);
    EXPECT_EQ(status.st_mode & 0777U, 0660U);
    listener.reset();
    EXPECT_TRUE(std::filesystem::is_empty(directory_.path()));
  });
}

TEST_F(UnixSocket, replaces_stale_socket_file) {
  foreign_socket().reset();
  ASSERT_TRUE(std::filesystem::exists(path_));
  EXPECT_EQ(refusal(), "bound");
}

TEST_F(UnixSocket, never_takes_over_path_with_active_listener) {
  {
    const Result<ListenAddress> ours = bind_listen_address(address_);
    ASSERT_TRUE(ours);
    EXPECT_TRUE(refusal().starts_with("FAILED_PRECONDITION")) << refusal();
    EXPECT_TRUE(std::filesystem::exists(path_));
  }
  const UniqueFd foreign = foreign_socket();
  ASSERT_EQ(::listen(foreign.get(), 1), 0);
  EXPECT_NE(refusal().find("the socket is in use"), std::string::npos) << refusal();
  EXPECT_TRUE(std::filesystem::exists(path_));
}

TEST_F(UnixSocket, never_removes_non_socket_file) {
  std::ofstream(path_) << "precious";
  EXPECT_NE(refusal().find("the file exists and is not a socket"), std::string::npos) << refusal();
  EXPECT_EQ(std::filesystem::file_size(path_), 8U);
}

TEST_F(UnixSocket, does_not_remove_replacement_file) {
  Result<ListenAddress> bound = bind_listen_address(address_);
  ASSERT_TRUE(bound);
  std::filesystem::remove(path_);
  std::ofstream(path_) << "another";
  bound->holder.reset();
  EXPECT_TRUE(std::filesystem::exists(path_));
}

}  // namespace
}  // namespace skerry::net
