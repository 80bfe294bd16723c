// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/transport/upgrade.h"

#include <gtest/gtest.h>

#include "skerry/async/panic.h"
#include "skerry/http/testing/socket.h"

namespace skerry::http {
namespace {

using testing::RawConnection;
using testing::run_served;
using testing::Served;
using namespace std::chrono_literals;

constexpr std::string_view kUpgradeRequest =
    "GET / HTTP/1.1\r\nHost: h\r\nConnection: upgrade\r\nUpgrade: echo\r\n\r\n";

/// Echoes its input until "." or server shutdown.
class EchoProtocol final : public internal::ConnectionProtocol {
 public:
  explicit EchoProtocol(internal::Connection& connection) : connection_(connection) {}
  void on_bytes(std::string_view bytes) override {
    connection_.output().append(bytes);
    connection_.schedule_flush();
    if (bytes.ends_with('.')) connection_.close_after_flush();
  }
  bool on_peer_closed() override { return true; }
  void on_deadline(TimePoint) override {}
  void drain() override { on_bytes("bye."); }
  void on_closed() override {}

 private:
  internal::Connection& connection_;
};

class EchoUpgrade final : public internal::Upgrade {
 public:
  explicit EchoUpgrade(bool panics) : panics_(panics) {}
  Task<> run(internal::Connection& connection, std::string first_bytes) override {
    connection.set_protocol(std::make_shared<EchoProtocol>(connection));
    connection.protocol().on_bytes(first_bytes);
    if (panics_) panic("a bug");
    co_return;
  }

 private:
  const bool panics_;
};

Handler upgrade_to_echo(bool panics = false) {
  return Handler([panics](Request) -> Task<Response> {
    Response response(101);
    co_await response.headers.add("upgrade", "echo");
    response.upgrade = std::make_shared<EchoUpgrade>(panics);
    co_return std::move(response);
  });
}

TEST(ServerUpgrade, switches_protocol) {
  run_served(upgrade_to_echo(), [](Served served) -> Task<> {
    auto connection = co_await RawConnection::open(served.address);
    co_await connection->send(std::string(kUpgradeRequest) + "early ");
    const std::string head = co_await connection->receive_through("\r\n\r\n");
    EXPECT_TRUE(head.starts_with("HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: echo\r\n"))
        << head;
    co_await connection->receive_through("early ");
    co_await connection->send("GET / HTTP/1.1.");
    const std::string rest = co_await connection->receive_to_end();
    EXPECT_EQ(rest, "GET / HTTP/1.1.");
  });
}

TEST(ServerUpgrade, notifies_upgraded_protocol_of_shutdown) {
  run_served(upgrade_to_echo(), [](Served served) -> Task<> {
    auto connection = co_await RawConnection::open(served.address);
    co_await connection->send(std::string(kUpgradeRequest));
    co_await connection->receive_through("\r\n\r\n");
    co_await served.server.stop(20s);
    const std::string rest = co_await connection->receive_to_end();
    EXPECT_EQ(rest, "bye.");
  });
}

TEST(ServerUpgrade, a_panic_is_counted) {
  run_served(upgrade_to_echo(true), [](Served served) -> Task<> {
    auto connection = co_await RawConnection::open(served.address);
    co_await connection->send(std::string(kUpgradeRequest) + ".");
    co_await connection->receive_to_end();
    EXPECT_EQ(served.server.counters().panics, 1U);
  });
}

TEST(ServerUpgrade, ignores_upgrade_to_http2) {
  run_served([](Request) -> Task<Response> { co_return text("as before"); },
             [](Served served) -> Task<> {
               auto connection = co_await RawConnection::open(served.address);
               for (int i = 0; i < 2; ++i) {
                 co_await connection->send(
                     "GET / HTTP/1.1\r\nHost: h\r\nConnection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\n"
                     "HTTP2-Settings: AAMAAABkAAQAAP__\r\n\r\n");
                 const auto response = co_await connection->response();
                 EXPECT_EQ(response.head.status, 200);
                 EXPECT_EQ(response.body, "as before");
               }
             });
}

TEST(ServerUpgrade, is_unsupported_over_http2) {
  run_served(upgrade_to_echo(), [](Served served) -> Task<> {
    Client client({.protocol = Protocol::kHttp2});
    const Response response = co_await client.get(served.url("/"));
    EXPECT_EQ(response.status, 501);
  });
}

}  // namespace
}  // namespace skerry::http
