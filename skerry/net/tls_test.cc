// SPDX-License-Identifier: Apache-2.0
#include "skerry/net/tls.h"

#include <fcntl.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <iostream>

#include "skerry/async/sleep.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/net/testing/tls_pair.h"

namespace skerry::net::testing {
namespace {

class Tls : public ::testing::Test {
 protected:
  std::shared_ptr<TlsServer> make_server(TlsServerOptions options = {}) const {
    if (options.certificates.empty()) options.certificates = {authority_.issue({})};
    Result<std::shared_ptr<TlsServer>> server = TlsServer::make(std::move(options));
    EXPECT_TRUE(server) << server.error().to_string();
    return *std::move(server);
  }
  std::shared_ptr<TlsClient> make_client(TlsClientOptions options = {}) const {
    if (options.ca.empty()) options.ca = authority_.certificate();
    Result<std::shared_ptr<TlsClient>> client = TlsClient::make(std::move(options));
    EXPECT_TRUE(client) << client.error().to_string();
    return *std::move(client);
  }
  /// Returns why a client rejects a server with this certificate.
  std::string refusal(const CertificateAuthority::Subject& subject, const std::string& host = "localhost",
                      const CertificateAuthority* issuer = nullptr) const {
    std::string message = "connected";
    run_tls([&]() -> Task<> {
      const auto server = make_server({.certificates = {(issuer != nullptr ? *issuer : authority_).issue(subject)}});
      const Result<StreamPair> pair = co_await tls_pair(*server, *make_client(), host).result();
      if (!pair) message = std::string(code_name(pair.error().code())) + ": " + pair.error().message();
      EXPECT_EQ(server->counters().failed, pair ? 0U : 1U);
    });
    return message;
  }

  const CertificateAuthority authority_;
};

TEST_F(Tls, transfers_both_ways_and_shuts_down_cleanly) {
  run_tls([&]() -> Task<> {
    const auto server = make_server();
    const StreamPair pair = co_await tls_pair(*server, *make_client());
    co_await write_all(*pair.server, "pong");
    EXPECT_EQ(co_await read_text(*pair.client), "pong");
    pair.client->shutdown_write();
    EXPECT_EQ(co_await read_to_end(*pair.server), "");
    // The other direction stays open.
    co_await write_all(*pair.server, "last words");
    pair.server->shutdown_write();
    EXPECT_EQ(co_await read_to_end(*pair.client), "last words");
    const TlsCounters counters = server->counters();
    EXPECT_EQ(counters.handshakes, 1U);
    EXPECT_EQ(counters.succeeded, 1U);
  });
}

TEST_F(Tls, reports_negotiated_parameters) {
  run_tls([&]() -> Task<> {
    const StreamPair pair = co_await tls_pair(*make_server(), *make_client());
    const std::shared_ptr<const TlsInfo> info = pair.server->tls();
    EXPECT_EQ(info->version, "TLSv1.3");
    EXPECT_EQ(info->protocol, "h2");
    EXPECT_EQ(info->server_name, "localhost");
    EXPECT_FALSE(info->peer);
    EXPECT_EQ(pair.client->tls()->cipher, info->cipher);
    EXPECT_EQ(pair.client->tls()->peer->common_name, "test");
  });
}

TEST_F(Tls, a_writer_waits_for_a_slow_reader_and_loses_nothing) {
  std::string big(8 << 20, '\0');
  for (std::size_t i = 0; i < big.size(); ++i) big[i] = static_cast<char>(i * 7 + i / 4096);
  run_tls([&]() -> Task<> {
    const StreamPair pair = co_await tls_pair(*make_server(), *make_client());
    std::string received;
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        co_await write_all(*pair.server, big);
        pair.server->shutdown_write();
      });
      received = co_await read_to_end(*pair.client);
    });
    EXPECT_TRUE(received == big);
  });
}

TEST_F(Tls, sends_a_part_of_a_file_to_a_slow_reader) {
  const disk::TemporaryDirectory directory;
  std::string content(4 << 20, '\0');
  for (std::size_t i = 0; i < content.size(); ++i) content[i] = static_cast<char>(i * 11 + i / 4096);
  std::ofstream(directory.path("file")) << content;
  FileSlice slice{.file = std::make_shared<UniqueFd>(::open(directory.path("file").c_str(), O_RDONLY | O_CLOEXEC)),
                  .offset = 10,
                  .size = content.size() - 20};
  run_tls([&]() -> Task<> {
    const StreamPair pair = co_await tls_pair(*make_server(), *make_client());
    std::string received;
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        while (slice.size > 0) {
          const IoResult result = pair.server->try_send_file(slice);
          if (result.state == IoResult::State::kWouldBlock) co_await pair.server->writable();
          if (result.state == IoResult::State::kFailed) co_await pair.server->failure(result, "send");
          slice.offset += result.size;
          slice.size -= result.size;
        }
        pair.server->shutdown_write();
      });
      received = co_await read_to_end(*pair.client);
    });
    EXPECT_TRUE(received == content.substr(10, content.size() - 20));
    slice = {.file = slice.file, .offset = content.size(), .size = 1};
    EXPECT_EQ(pair.server->try_send_file(slice).state, IoResult::State::kFailed) << "the file is shorter";
  });
}

TEST_F(Tls, gathers_the_parts_of_a_write) {
  run_tls([&]() -> Task<> {
    const StreamPair pair = co_await tls_pair(*make_server(), *make_client());
    std::string one = "one ";
    std::string two = "two";
    const std::array<iovec, 2> parts{iovec{one.data(), one.size()}, iovec{two.data(), two.size()}};
    EXPECT_EQ(pair.client->try_write(parts).size, 7U);
    EXPECT_EQ(co_await read_text(*pair.server), "one two");
  });
}

TEST_F(Tls, remains_usable_after_read_timeout) {
  run_tls([&]() -> Task<> {
    const StreamPair pair = co_await tls_pair(*make_server(), *make_client());
    const auto late = co_await with_timeout(std::chrono::milliseconds(5), read_text(*pair.server)).result();
    EXPECT_EQ(late.error().code(), Code::kDeadlineExceeded);
    co_await write_all(*pair.client, "still there");
    EXPECT_EQ(co_await read_text(*pair.server), "still there");
  });
}

TEST_F(Tls, distinguishes_broken_connection_from_eof) {
  run_tls([&]() -> Task<> {
    StreamPair pair = co_await tls_pair(*make_server(), *make_client());
    co_await write_all(*pair.server, "half a mess");
    // Without close_notify, an attacker could have truncated the stream.
    pair.server.reset();
    const Result<std::string> read = co_await read_to_end(*pair.client).result();
    EXPECT_FALSE(read);
  });
}

TEST_F(Tls, client_reports_why_it_rejects_server) {
  EXPECT_EQ(refusal({.names = {"a.example", "*.b.example"}}),
            "UNAUTHENTICATED: the certificate is for a.example, *.b.example, not for localhost");
  EXPECT_EQ(refusal({.names = {"localhost"}}, "127.0.0.1"),
            "UNAUTHENTICATED: the certificate is for localhost, not for 127.0.0.1");
  EXPECT_TRUE(refusal({.valid_from = std::chrono::hours(-48), .valid_until = std::chrono::hours(-24)})
                  .starts_with("UNAUTHENTICATED: the certificate of localhost expired on "));
  EXPECT_TRUE(refusal({.valid_from = std::chrono::hours(2)})
                  .starts_with("UNAUTHENTICATED: the certificate of localhost is not valid before "));
  const CertificateAuthority stranger("Stranger");
  EXPECT_EQ(refusal({}, "localhost", &stranger),
            "UNAUTHENTICATED: the certificate of localhost is from an unknown authority, \"CN=Stranger\"; add it to "
            "the trusted CAs");
  EXPECT_EQ(refusal({}), "connected");
  EXPECT_EQ(refusal({}, "127.0.0.1"), "connected");
}

TEST_F(Tls, server_selects_certificate_by_sni) {
  run_tls([&]() -> Task<> {
    const auto server =
        make_server({.certificates = {authority_.issue({.common_name = "first", .names = {"a.example"}}),
                                      authority_.issue({.common_name = "second", .names = {"*.b.example"}})}});
    const StreamPair one = co_await tls_pair(*server, *make_client(), "a.example");
    EXPECT_EQ(one.client->tls()->peer->common_name, "first");
    const StreamPair two = co_await tls_pair(*server, *make_client(), "shop.b.example");
    EXPECT_EQ(two.client->tls()->peer->common_name, "second");
    const Result<StreamPair> other = co_await tls_pair(*server, *make_client(), "c.example").result();
    EXPECT_EQ(other.error().message(), "the certificate is for a.example, not for c.example");
  });
}

TEST_F(Tls, every_certificate_negotiates_alpn_and_verifies_clients) {
  run_tls([&]() -> Task<> {
    const auto server = make_server({.certificates = {authority_.issue({}), authority_.issue({.names = {"b.example"}})},
                                     .client_ca = authority_.certificate()});
    const auto client = make_client({.certificate = authority_.issue({.common_name = "billing"})});
    const StreamPair pair = co_await tls_pair(*server, *client, "b.example");
    EXPECT_EQ(pair.client->tls()->protocol, "h2");
    const std::shared_ptr<const TlsInfo> info = pair.server->tls();
    EXPECT_TRUE(info && info->peer && info->peer->common_name == "billing");
  });
}

TEST_F(Tls, server_sees_client_identity) {
  run_tls([&]() -> Task<> {
    const auto server = make_server({.client_ca = authority_.certificate()});
    const auto client = make_client(
        {.certificate = authority_.issue({.common_name = "billing", .names = {"spiffe://example/billing"}})});
    Address address = *Address::from_ip("127.0.0.1", 0);
    // The second connection resumes with a ticket, which carries the client's identity.
    for (const bool resumed : {false, true}) {
      const StreamPair pair = co_await tls_pair(*server, *client, "localhost", address);
      address = pair.server->local_address();
      // The ticket comes with the server's first bytes.
      co_await write_all(*pair.server, "hello");
      co_await read_text(*pair.client);
      const std::shared_ptr<const TlsInfo> info = pair.server->tls();
      EXPECT_EQ(info->resumed, resumed);
      EXPECT_EQ(info->peer.value_or(TlsIdentity{}).subject, "CN=billing");
      EXPECT_EQ(info->peer.value_or(TlsIdentity{}).uris, std::vector<std::string>{"spiffe://example/billing"});
    }
  });
}

TEST_F(Tls, server_rejects_clients_without_trusted_certificate) {
  run_tls([&]() -> Task<> {
    const CertificateAuthority stranger("Stranger");
    const auto strict = make_server({.client_ca = authority_.certificate()});
    const auto lenient = make_server({.client_ca = authority_.certificate(), .client_certificate_optional = true});
    const auto anonymous = make_client();
    const auto impostor = make_client({.certificate = stranger.issue({})});
    // In TLS 1.3 the client's side is complete before the server has looked at its certificate.
    for (const auto& [server, client] :
         {std::pair(strict, anonymous), std::pair(strict, impostor), std::pair(lenient, impostor)}) {
      StreamPair pair = co_await plain_pair();
      pair.server = server->accept(std::move(pair.server));
      Result<std::string> answer;
      co_await with_scope([&](Scope& scope) -> Task<> {
        scope.go([&]() -> Task<> {
          const std::unique_ptr<Stream> stream = co_await client->connect(std::move(pair.client), "localhost");
          answer = co_await read_text(*stream).result();
        });
        EXPECT_FALSE(co_await read_text(*pair.server).result());
        pair.server.reset();
      });
      EXPECT_FALSE(answer);
      EXPECT_TRUE(answer || answer.error().message().find("alert") != std::string::npos) << answer.error().message();
    }
    const StreamPair pair = co_await tls_pair(*lenient, *anonymous);
    EXPECT_FALSE(pair.server->tls()->peer);
  });
}

TEST_F(Tls, rejects_client_without_common_protocol) {
  run_tls([&]() -> Task<> {
    const auto server = make_server({.protocols = {"h2"}});
    const Result<StreamPair> pair = co_await tls_pair(*server, *make_client({.protocols = {"http/1.1"}})).result();
    EXPECT_NE(pair.error().message().find("no application protocol"), std::string::npos) << pair.error().message();
    const StreamPair silent = co_await tls_pair(*server, *make_client({.protocols = {}}));
    EXPECT_EQ(silent.server->tls()->protocol, "");
  });
}

TEST_F(Tls, new_connections_use_reloaded_certificate_unless_invalid) {
  const disk::TemporaryDirectory directory;
  const TlsCertificate files{.chain = directory.path("tls.crt"), .key = directory.path("tls.key")};
  const auto write = [&](const std::string& chain, const std::string& key) {
    std::ofstream(files.chain) << chain;
    std::ofstream(files.key) << key;
  };
  const TlsCertificate former = authority_.issue({.common_name = "former"});
  const TlsCertificate next = authority_.issue({.common_name = "next"});
  write(former.chain, former.key);
  run_tls([&]() -> Task<> {
    const auto server = make_server({.certificates = {files}});
    const auto client = make_client();
    const StreamPair open = co_await tls_pair(*server, *client);
    write(next.chain, former.key);
    co_await sleep(kTlsFileInterval);
    const StreamPair kept = co_await tls_pair(*server, *make_client());
    EXPECT_EQ(kept.client->tls()->peer->common_name, "former");
    write(next.chain, next.key);
    co_await sleep(kTlsFileInterval);
    const StreamPair renewed = co_await tls_pair(*server, *make_client());
    EXPECT_EQ(renewed.client->tls()->peer->common_name, "next");
    co_await write_all(*open.client, "not dropped");
    EXPECT_EQ(co_await read_text(*open.server), "not dropped");
  });
}

TEST_F(Tls, invalid_options_report_error_and_have_no_effect) {
  const auto message = [](const Result<>& outcome) { return outcome ? "" : outcome.error().message(); };
  const TlsCertificate one = authority_.issue({.common_name = "one"});
  const TlsCertificate two = authority_.issue({.common_name = "two"});
  const auto server = make_server({.certificates = {one}});
  EXPECT_EQ(message(server->update({})), "a TLS server needs a certificate");
  EXPECT_EQ(message(server->update({.certificates = {{.chain = one.chain, .key = two.key}}})),
            "the key in the PEM text does not match the certificate in the PEM text");
  EXPECT_EQ(message(server->update({.certificates = {{.chain = one.key, .key = one.key}}})),
            "there is no certificate in the PEM text");
  EXPECT_NE(message(server->update({.certificates = {{.chain = "/none.crt", .key = "/none.key"}}})).find("/none.crt"),
            std::string::npos);
  EXPECT_EQ(message(server->update({.certificates = {one}, .client_ca = one.key})),
            "there is no certificate in the PEM text");
  run_tls([&]() -> Task<> {
    const StreamPair before = co_await tls_pair(*server, *make_client());
    EXPECT_EQ(before.client->tls()->peer->common_name, "one");
    co_await server->update({.certificates = {two}});
    const StreamPair after = co_await tls_pair(*server, *make_client());
    EXPECT_EQ(after.client->tls()->peer->common_name, "two");
  });
}

TEST_F(Tls, works_over_unix_domain_socket) {
  const disk::TemporaryDirectory directory;
  run_tls([&]() -> Task<> {
    const ListenAddress bound = co_await bind_listen_address(co_await Address::from_path(directory.path("tls.sock")));
    const std::unique_ptr<Listener> listener = co_await Listener::open(bound);
    const auto server = make_server();
    const auto client = make_client();
    std::unique_ptr<Stream> plain = co_await connect(bound.address);
    const std::unique_ptr<Stream> accepted = server->accept(co_await listener->accept());
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        const std::unique_ptr<Stream> stream = co_await client->connect(std::move(plain), "localhost");
        co_await write_all(*stream, "hello");
      });
      EXPECT_EQ(co_await read_text(*accepted), "hello");
    });
  });
}

void print_error_of_unknown_openssl_setting() {
  const disk::TemporaryDirectory directory;
  const std::string file = directory.path("openssl.cnf");
  std::ofstream(file) << "config_diagnostics=1\nopenssl_conf=start\n[start]\nalg_section=all\n[all]\nunknown=yes\n";
  setenv("OPENSSL_CONF", file.c_str(), 1);  // NOLINT(concurrency-mt-unsafe): one thread
  if (const auto client = TlsClient::make({}); !client) std::cerr << client.error().message();
}

TEST(TlsDeathTest, a_configuration_that_openssl_rejects_is_an_error) {
  // OpenSSL reads the file once, so the child must be a new program.
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  EXPECT_EXIT((print_error_of_unknown_openssl_setting(), std::_Exit(0)), ::testing::ExitedWithCode(0), "OPENSSL_CONF");
}

}  // namespace
}  // namespace skerry::net::testing
