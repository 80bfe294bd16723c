// SPDX-License-Identifier: Apache-2.0
//
// Http2Connection is a load generator's connection, built on Skerry's HTTP/2 client session. Derive from it, override
// the events you need, and poll as described in load_connection.h.
//
//   struct Calls final : Http2Connection { void on_end(http::Http2Stream& stream) override { ... } };
//
// Throws std::runtime_error if the server disconnects or violates the protocol.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "bench/support/load_connection.h"

#include "skerry/http/http2/session.h"

namespace skerry::bench {

class Http2Connection : public LoadConnection, public http::Http2Events {
 public:
  explicit Http2Connection(std::uint16_t port);
  /// Begins a request with this body. It goes out with the next flush().
  http::Http2Stream& call(const http::RequestHead& head, std::string body);
  void flush();
  /// Takes what has come, and flushes.
  void read() override;

  void on_head(http::Http2Stream&) override {}
  void on_data(http::Http2Stream& stream, std::string_view data) override { session_.consume(stream, data.size()); }
  void on_end(http::Http2Stream&) override {}
  void on_drained(http::Http2Stream&) override {}
  void on_stream_closed(http::Http2Stream&, http::Http2Error) override {}
  void on_goaway(std::int32_t, http::Http2Error) override {}
  void on_settings() override {}
  void on_ping_acknowledged() override {}

 protected:
  http::Http2Session session_;

 private:
  std::string out_;
};

/// The head of a unary or streaming gRPC call of "/package.Service/Method".
http::RequestHead grpc_head(std::string method);

/// A message with the five bytes that gRPC puts before it.
std::string grpc_message(std::string_view bytes);

}  // namespace skerry::bench
