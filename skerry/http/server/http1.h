// SPDX-License-Identifier: Apache-2.0
//
// Http1Server serves HTTP/1.1 on one connection: it parses requests, starts their handlers and writes the responses.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <string_view>

#include "skerry/base/clock.h"
#include "skerry/http/http1_parser.h"
#include "skerry/http/http1_serializer.h"
#include "skerry/http/server/body_pace.h"
#include "skerry/http/server/connection.h"
#include "skerry/http/transport/inbound.h"

namespace skerry::http::internal {

/// Up to this much of an unread request body is discarded so that the connection can be reused.
inline constexpr std::uint64_t kMaxDiscardedBytes = 256 * 1024;

/// Serves one request at a time, so pipelined requests get their responses in order (RFC 9112 section 9.3.2).
class Http1Server final : public ConnectionProtocol, public ServerExchange, public InboundSource {
 public:
  Http1Server(Connection& connection, ServerWorker& worker)
      : connection_(connection), worker_(worker), options_(*worker.options), parser_(limits_of(options_)) {}

  void on_bytes(std::string_view bytes) override;
  bool on_peer_closed() override;
  bool wants_bytes() const override { return held_.size() < Connection::kReadBytes; }
  void on_written() override;
  std::size_t buffered_bytes() const override;
  void on_deadline(TimePoint now) override;
  void drain() override;
  void on_closed() override;

  bool send_interim(const ResponseHead& head) override;
  void respond(Response& response) override;
  bool begin_stream(Response& response) override;
  void push_chunk(std::string chunk) override;
  bool can_push_files() const override { return !chunked_ && connection_.stream().can_send_files(); }
  void push_file(const net::FileSlice& slice) override { connection_.write_file(slice); }
  bool has_room() const override { return connection_.has_room(options_.write_buffer_bytes); }
  void finish_stream(Headers trailers) override;
  void abort_stream() override;
  Task<> upgrade(Response& response) override;

  void on_consumed(std::size_t bytes) override;
  void on_wanted() override;
  void on_kept(std::size_t bytes) override;
  void on_abandoned() override;

 private:
  enum class Phase : std::uint8_t {
    kIdle,        ///< Waiting for a head, or in the middle of one.
    kCollecting,  ///< A head was read; its body is still in this input.
    kServing,     ///< The handler has the request.
  };

  static Http1Limits limits_of(const ServerOptions& options) {
    Http1Limits limits = options.http1;
    limits.max_body_bytes = options.max_body_bytes;
    return limits;
  }

  void start_head_clock();
  std::size_t read_messages(std::string_view input);
  /// Returns false to stop reading for now.
  bool take_step(const Http1Step& step);
  bool may_read() const;
  void take_data(std::string_view data);
  void end_wait();
  void read_held();
  /// Removes bytes from the front of `held_`.
  void drop_held(std::size_t bytes);
  void serve(bool complete);
  void refuse(const Error& error);
  Http1ResponseOptions response_options(const Response& response);
  void write_head(Response& response, const Http1ResponseOptions& options);
  void finish_response();
  void say_continue();
  void end_sink();
  static Error request_over() { return Error::failed_precondition("the request has already finished"); }
  bool has_successor() const;
  TimePoint in(std::chrono::milliseconds duration) const { return connection_.turn_time() + duration; }

  Connection& connection_;
  ServerWorker& worker_;
  const ServerOptions& options_;
  RequestParser parser_;
  /// Input that could not be read yet.
  std::string held_;
  bool reading_ = false;
  Phase phase_ = Phase::kIdle;
  /// The request being parsed. Reused once the handler has taken it.
  Request request_;
  std::string body_;
  /// The streaming request body, until it has fully arrived.
  std::shared_ptr<Inbound> inbound_;
  /// The body bytes that the reader buffers, and the size of the request headers.
  std::size_t kept_bytes_ = 0;
  std::size_t head_bytes_ = 0;
  BodyPace pace_;
  std::shared_ptr<const ConnectionInfo> info_;
  std::uint64_t request_count_ = 0;
  std::uint64_t answered_count_ = 0;
  /// Bytes of the current request body that were received, and that were discarded.
  std::uint64_t received_ = 0;
  std::uint64_t discarded_ = 0;
  /// The latest request was read completely, with or without a response. Initially true.
  bool message_ended_ = true;
  /// A partial head has arrived.
  bool head_begun_ = false;
  bool is_head_request_ = false;
  bool to_http10_ = false;
  bool keep_alive_ = true;
  bool continue_expected_ = false;
  bool chunked_ = false;
  bool draining_ = false;
  bool half_closed_ = false;
  std::string announced_trailers_;
};

}  // namespace skerry::http::internal
