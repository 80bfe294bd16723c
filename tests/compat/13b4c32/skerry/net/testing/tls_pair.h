// SPDX-License-Identifier: Apache-2.0
//
// Test helpers that connect a TLS client and server over loopback on one worker.
#pragma once

#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <memory>
#include <string>

#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/async/timeout.h"
#include "skerry/net/listener.h"
#include "skerry/net/tls.h"
#include "skerry/testing/certificate_authority.h"

namespace skerry::net::testing {

using skerry::testing::CertificateAuthority;

/// No test waits for longer than this.
inline constexpr std::chrono::seconds kTlsTestLimit{30};

struct StreamPair {
  std::unique_ptr<Stream> client;
  std::unique_ptr<Stream> server;
};

inline Task<StreamPair> plain_pair(Address at = *Address::from_ip("127.0.0.1", 0)) {
  const ListenAddress bound = co_await bind_listen_address(at);
  const std::unique_ptr<Listener> listener = co_await Listener::open(bound);
  StreamPair pair;
  pair.client = co_await connect(bound.address);
  pair.server = co_await listener->accept();
  co_return std::move(pair);
}

/// Reads until EOF.
inline Task<std::string> read_to_end(Stream& stream) {
  std::string all;
  std::array<char, 64 * 1024> buffer;
  while (true) {
    const std::size_t size = co_await read_some(stream, buffer);
    if (size == 0) co_return std::move(all);
    all.append(buffer.data(), size);
  }
}

/// One read; for short texts, which come in one piece.
inline Task<std::string> read_text(Stream& stream) {
  std::array<char, 1024> buffer;
  const std::size_t size = co_await read_some(stream, buffer);
  co_return std::string(buffer.data(), size);
}

/// Runs the handshake on both sides and sends "ping" to the server, which completes its handshake too.
inline Task<StreamPair> tls_pair(TlsServer& server, TlsClient& client, std::string host = "localhost",
                                 Address at = *Address::from_ip("127.0.0.1", 0)) {
  StreamPair pair = co_await plain_pair(at);
  pair.server = server.accept(std::move(pair.server));
  Result<std::unique_ptr<Stream>> connected;
  std::string heard;
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go([&]() -> Task<> {
      connected = co_await client.connect(std::move(pair.client), host).result();
      if (connected) co_await write_all(**connected, "ping");
    });
    // The server also sees an error when a client is rejected.
    Result<std::string> read = co_await read_text(*pair.server).result();
    if (read) heard = *std::move(read);
  });
  pair.client = co_await std::move(connected);
  EXPECT_EQ(heard, "ping");
  co_return std::move(pair);
}

template <class F>
void run_tls(F body) {
  Runtime runtime({.workers = 1});
  const Result<> outcome = runtime.run([&] { return with_timeout(kTlsTestLimit, body()); });
  EXPECT_TRUE(outcome) << outcome.error().to_string();
}

}  // namespace skerry::net::testing
