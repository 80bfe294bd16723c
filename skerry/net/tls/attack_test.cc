// SPDX-License-Identifier: Apache-2.0
//
// Peers that violate TLS or waste server resources.
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <sys/time.h>

#include <csignal>
#include <string>

#include "skerry/async/blocking.h"
#include "skerry/net/testing/tls_pair.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::net::testing {
namespace {

/// More messages than any connection tolerates.
constexpr int kMany = 1'000'000;

struct FreeClient {
  void operator()(SSL_CTX* context) const { SSL_CTX_free(context); }
  void operator()(SSL* connection) const { SSL_free(connection); }
};

/// A blocking client that the test drives step by step. Run it on its own thread.
class RawClient {
 public:
  RawClient(const Address& address, int version)
      : socket_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)),
        context_(SSL_CTX_new(TLS_client_method())),
        connection_(SSL_new(context_.get())) {
    // OpenSSL's writes would kill the process with SIGPIPE once the server has closed the connection.
    std::signal(SIGPIPE, SIG_IGN);
    // A small receive buffer fills quickly with unread data.
    const int small = 4096;
    ::setsockopt(socket_.get(), SOL_SOCKET, SO_RCVBUF, &small, sizeof small);
    const timeval limit{.tv_sec = kTlsTestLimit.count(), .tv_usec = 0};
    ::setsockopt(socket_.get(), SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    EXPECT_EQ(::connect(socket_.get(), address.data(), address.size()), 0);
    SSL_set_max_proto_version(connection_.get(), version);
    SSL_set_fd(connection_.get(), socket_.get());
    EXPECT_EQ(SSL_connect(connection_.get()), 1);
  }
  SSL* get() const { return connection_.get(); }
  void send(std::string_view text) { SSL_write(get(), text.data(), static_cast<int>(text.size())); }
  /// Corks or uncorks the socket.
  void hold(int on) const { ::setsockopt(socket_.get(), IPPROTO_TCP, TCP_CORK, &on, sizeof on); }
  std::string receive() {
    std::array<char, 1024> buffer;
    const int size = SSL_read(get(), buffer.data(), buffer.size());
    return size > 0 ? std::string(buffer.data(), static_cast<std::size_t>(size)) : "the end";
  }

 private:
  UniqueFd socket_;
  std::unique_ptr<SSL_CTX, FreeClient> context_;
  std::unique_ptr<SSL, FreeClient> connection_;
};

/// Echoes until the client closes or violates the protocol.
Task<> echo(TlsServer& tls, Listener& listener) {
  const std::unique_ptr<Stream> stream = tls.accept(co_await listener.accept());
  std::array<char, 1024> buffer;
  while (true) {
    const std::size_t size = co_await read_some(*stream, buffer);
    if (size == 0) co_return;
    co_await write_all(*stream, {buffer.data(), size});
  }
}

/// Reads and writes concurrently until the client closes or violates the protocol.
Task<> talk(TlsServer& tls, Listener& listener) {
  const std::unique_ptr<Stream> stream = tls.accept(co_await listener.accept());
  co_await read_text(*stream);
  const std::string much(8 << 20, 'x');
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go([&] { return write_all(*stream, much); });
    co_await read_to_end(*stream);
  });
}

class TlsAttack : public ::testing::Test {
 protected:
  /// Runs the attack on its own thread; returns the server's result.
  Result<> serve(std::function<void(Address)> attack, Task<> (*serve_one)(TlsServer&, Listener&) = &echo) {
    Result<> served;
    run_tls([&]() -> Task<> {
      const telemetry::AttachTelemetry attached(telemetry_);
      const ListenAddress bound = co_await bind_listen_address(*Address::from_ip("127.0.0.1", 0));
      const std::unique_ptr<Listener> listener = co_await Listener::open(bound);
      co_await with_scope([&](Scope& scope) -> Task<> {
        scope.go([&]() -> Task<> { served = co_await serve_one(*server_, *listener).result(); });
        co_await blocking([&] { attack(bound.address); });
      });
    });
    return served;
  }
  /// Returns the server's response to non-TLS bytes.
  std::string answer_to(std::string bytes) {
    std::string answer;
    run_tls([&]() -> Task<> {
      StreamPair pair = co_await plain_pair();
      pair.server = server_->accept(std::move(pair.server));
      co_await write_all(*pair.client, bytes);
      EXPECT_FALSE(co_await read_text(*pair.server).result());
      pair.server.reset();
      answer = co_await read_to_end(*pair.client);
    });
    return answer;
  }

  /// Whether /metrics shows that this limit was hit once.
  bool counted(std::string_view limit) {
    return telemetry_.metrics().text().contains(fmt::format("tls_limits_total{{limit=\"{}\"}} 1\n", limit));
  }

  telemetry::Telemetry telemetry_{{.tracing = false, .log = {.target = telemetry::LogTarget::kNone}}};
  const CertificateAuthority authority_;
  std::shared_ptr<TlsServer> server_ = *TlsServer::make({.certificates = {authority_.issue({})}});
};

TEST_F(TlsAttack, plain_http_client_gets_explanatory_response) {
  const std::string answer = answer_to("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
  EXPECT_TRUE(answer.starts_with("HTTP/1.1 400 ")) << answer;
  EXPECT_TRUE(answer.ends_with("\r\n\r\nThis port speaks TLS: use an https:// URL\n")) << answer;
  const std::size_t body = answer.find("\r\n\r\n") + 4;
  EXPECT_NE(answer.find("Content-Length: " + std::to_string(answer.size() - body)), std::string::npos);
}

TEST_F(TlsAttack, rejects_oversized_record_before_it_arrives) {
  // Handshake, TLS 1.0, 65535 bytes; the record size limit is slightly over 16 KiB.
  answer_to(std::string("\x16\x03\x01\xff\xff\x01", 6));
  EXPECT_EQ(server_->counters().failed, 1U);
}

TEST_F(TlsAttack, rejects_garbage) {
  answer_to(std::string(64, '\0'));
  answer_to(std::string(64, '\xff'));
  EXPECT_EQ(server_->counters().failed, 2U);
}

TEST_F(TlsAttack, rejects_client_renegotiation) {
  const Result<> served = serve([](const Address& address) {
    RawClient client(address, TLS1_2_VERSION);
    client.send("before");
    EXPECT_EQ(client.receive(), "before");
    SSL_renegotiate(client.get());
    EXPECT_NE(SSL_do_handshake(client.get()), 1);
  });
  EXPECT_FALSE(served);
  EXPECT_EQ(server_->counters().succeeded, 1U);
  EXPECT_TRUE(counted("renegotiation"));
}

TEST_F(TlsAttack, disconnects_client_requesting_key_updates_without_reading) {
  const Result<> served = serve(
      [](const Address& address) {
        RawClient client(address, TLS1_3_VERSION);
        client.send("much, please");
        // Each request forces a response that the client never reads; the server must not accumulate them.
        int asked = 0;
        while (asked < kMany && SSL_key_update(client.get(), SSL_KEY_UPDATE_REQUESTED) == 1 &&
               SSL_write(client.get(), "x", 1) == 1) {
          ++asked;
        }
        EXPECT_LT(asked, kMany);
      },
      &talk);
  EXPECT_FALSE(served);
  EXPECT_TRUE(counted("unread_answers"));
}

TEST_F(TlsAttack, disconnects_client_sending_key_updates_without_data) {
  const Result<> served = serve([](const Address& address) {
    RawClient client(address, TLS1_3_VERSION);
    int changed = 0;
    while (changed < kMany && SSL_key_update(client.get(), SSL_KEY_UPDATE_NOT_REQUESTED) == 1 &&
           SSL_do_handshake(client.get()) == 1) {
      ++changed;
    }
    EXPECT_LT(changed, kMany);
  });
  EXPECT_FALSE(served);
  EXPECT_TRUE(counted("no_data"));
}

TEST_F(TlsAttack, close_notify_is_eof_even_if_connection_stays_open) {
  const Result<> served = serve([](const Address& address) {
    RawClient client(address, TLS1_3_VERSION);
    // Send in one segment, so that no further socket event follows.
    client.hold(1);
    client.send("last words");
    SSL_shutdown(client.get());
    client.hold(0);
    EXPECT_EQ(client.receive(), "last words");
    EXPECT_EQ(client.receive(), "the end");
  });
  EXPECT_TRUE(served) << served.error().to_string();
}

TEST_F(TlsAttack, server_does_not_auto_build_certificate_chain) {
  server_ = *TlsServer::make({.certificates = {authority_.issue({})},
                              .client_ca = authority_.certificate(),
                              .client_certificate_optional = true});
  (void)serve([](const Address& address) {
    const RawClient client(address, TLS1_3_VERSION);
    EXPECT_EQ(sk_X509_num(SSL_get_peer_cert_chain(client.get())), 1);
  });
}

TEST_F(TlsAttack, rejects_old_protocol_version) {
  run_tls([&]() -> Task<> {
    const auto strict = *TlsServer::make({.certificates = {authority_.issue({})}, .min_version = TlsVersion::kTls13});
    const auto client = *TlsClient::make({.ca = authority_.certificate()});
    const StreamPair pair = co_await tls_pair(*strict, *client);
    EXPECT_EQ(pair.server->tls()->version, "TLSv1.3");
  });
  const Result<> served = serve([](const Address& address) {
    const std::unique_ptr<SSL_CTX, FreeClient> context(SSL_CTX_new(TLS_client_method()));
    SSL_CTX_set_cipher_list(context.get(), "ALL:@SECLEVEL=0");
    SSL_CTX_set_max_proto_version(context.get(), TLS1_1_VERSION);
    SSL_CTX_set_min_proto_version(context.get(), TLS1_VERSION);
    const std::unique_ptr<SSL, FreeClient> connection(SSL_new(context.get()));
    const UniqueFd socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    EXPECT_EQ(::connect(socket.get(), address.data(), address.size()), 0);
    SSL_set_fd(connection.get(), socket.get());
    EXPECT_NE(SSL_connect(connection.get()), 1);
  });
  EXPECT_FALSE(served);
}

}  // namespace
}  // namespace skerry::net::testing
