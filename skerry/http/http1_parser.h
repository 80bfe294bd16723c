// SPDX-License-Identifier: Apache-2.0
//
// RequestParser and ResponseParser parse HTTP/1.1 and HTTP/1.0 (RFC 9112) incrementally and without I/O. To prevent
// request smuggling, they reject anything that implementations are known to interpret differently: bare LF, obs-fold,
// conflicting lengths, a length with a transfer coding, malformed chunk extensions. The error carries the status to
// respond with, and the connection must not be read any further.
//
//   RequestParser parser(limits);
//   while (true) {
//     Result<Http1Step> step = parser.next(input);
//     if (!step) return respond_and_close(status_of(step.error()));
//     input.remove_prefix(step->consumed);
//     switch (step->event) {
//       case Http1Event::kNeedMore: input = append_more_to(input); break;
//       case Http1Event::kHead: use(parser.take_head()); break;
//       case Http1Event::kData: use(step->data); break;
//       case Http1Event::kEnd: use(parser.trailers()); break;  // the next call starts the next message
//     }
//   }
//
// The parser keeps no reference to the input between calls. A message costs one or two allocations.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "skerry/http/chunked_decoder.h"
#include "skerry/http/head.h"
#include "skerry/http/http1_limits.h"

namespace skerry::http {

enum class Http1Event : std::uint8_t {
  kNeedMore,  ///< The parser needs more input.
  kHead,      ///< The start line and headers are complete; call `take_head`.
  kData,      ///< `data` is the next part of the body.
  kEnd,       ///< The message is complete, and `trailers` is available.
};

struct Http1Step {
  Http1Event event = Http1Event::kNeedMore;
  /// The number of input bytes processed. Pass the rest again, followed by any new input.
  std::size_t consumed = 0;
  /// For kData: a view into the input.
  std::string_view data = {};
};

namespace internal {

/// The logic shared by RequestParser and ResponseParser.
class Http1Parser {
 public:
  Http1Parser(const Http1Parser&) = delete;
  Http1Parser& operator=(const Http1Parser&) = delete;

  /// Returns the next event. An error carries the status to respond with (skerry/http/http_error.h) and is final: every
  /// later call returns it again.
  Result<Http1Step> next(std::string_view input);

  /// True if no byte of the next message has been consumed. The connection may close cleanly here, unless the caller
  /// still holds unconsumed bytes.
  bool between_messages() const { return state_ == State::kStart && head_bytes_ == 0; }

  /// The number of bytes buffered for an incomplete head.
  std::size_t head_bytes() const { return head_bytes_; }

  // The next three functions describe the message whose head was parsed last.

  /// The body length if the headers determine it; 0 for a message without a body.
  std::optional<std::uint64_t> content_length() const { return content_length_; }
  /// Whether the connection may carry another message after this one.
  bool keep_alive() const { return keep_alive_; }
  /// The trailers, complete at kEnd. The caller may move them out.
  Headers& trailers() { return decoder_.trailers(); }

 protected:
  enum class Body : std::uint8_t { kNone, kFixed, kChunked, kUntilClose };

  explicit Http1Parser(const Http1Limits& limits) : limits_(limits), decoder_(limits_) {}
  ~Http1Parser() = default;

  /// Reads the start line.
  virtual Result<> read_start_line(std::string_view line) = 0;
  /// The headers of the message being read.
  virtual Headers& headers() = 0;
  /// Validates the complete head and determines the body's framing. Returns true for an interim response, which is
  /// skipped.
  virtual Result<bool> finish_head() = 0;
  /// Whether empty lines before the start line are ignored.
  virtual bool skips_empty_lines() const = 0;

  void set_body(Body body, std::uint64_t length);
  /// For the response parser: the end of the connection is the end of the message.
  bool reads_until_close() const { return state_ == State::kUntilClose; }
  void end_message() { state_ = State::kStart; }
  void set_keep_alive(bool keep_alive) { keep_alive_ = keep_alive; }

  const Http1Limits limits_;

 private:
  enum class State : std::uint8_t { kStart, kFields, kFixed, kChunked, kUntilClose, kEnd };

  Result<Http1Step> advance(std::string_view input);
  /// Reads lines until the head is complete (true) or the input is used up (false).
  Result<bool> read_head(std::string_view input, std::size_t& consumed);
  Result<> read_head_line(std::string_view line);
  Result<> check_head_size() const;
  void begin_message();
  Result<Http1Step> read_chunked(std::string_view input);

  State state_ = State::kStart;
  bool keep_alive_ = true;
  /// Bytes of the current head that were consumed.
  std::size_t head_bytes_ = 0;
  std::size_t scanned_ = 0;
  std::size_t empty_lines_ = 0;
  /// Bytes remaining in a fixed-length body, or bytes received of a body that ends with the connection.
  std::uint64_t body_bytes_ = 0;
  std::optional<std::uint64_t> content_length_ = 0;
  ChunkedDecoder decoder_;
  std::optional<Error> error_;
};

}  // namespace internal

/// Parses the requests of one connection in order. Error statuses: 400 malformed, 413 body too large, 414 request line
/// too long, 417 unsupported Expect, 431 headers too large, 501 CONNECT or an unknown transfer coding, 505 unsupported
/// version.
class RequestParser final : public internal::Http1Parser {
 public:
  explicit RequestParser(const Http1Limits& limits = {}) : Http1Parser(limits) {}

  /// Moves the parsed head out; call it once per kHead. Host moves from the headers to `authority`, and an absolute
  /// target is split into scheme, authority and path.
  RequestHead take_head() { return std::move(head_); }
  /// Whether the client waits for "100 Continue" before it sends the body (RFC 9110 section 10.1.1).
  bool expects_continue() const { return expects_continue_; }

 private:
  Result<> read_start_line(std::string_view line) override;
  Headers& headers() override { return head_.headers; }
  Result<bool> finish_head() override;
  bool skips_empty_lines() const override { return true; }
  Result<> read_target(std::string_view target);
  Result<> read_host();
  Result<> read_expectation();

  RequestHead head_;
  bool expects_continue_ = false;
};

/// Parses the responses of one connection, skipping interim responses (1xx except 101). An error means that the peer
/// violated HTTP/1.1, and the connection is no longer usable.
class ResponseParser final : public internal::Http1Parser {
 public:
  explicit ResponseParser(const Http1Limits& limits = {}) : Http1Parser(limits) {}

  /// Sets the request method for the next response, because a response to HEAD has no body regardless of its headers.
  /// Call it before passing the response's first byte.
  void expect_response_to(std::string_view method);
  /// Moves the parsed head out; call it once per kHead.
  ResponseHead take_head() { return std::move(head_); }
  /// Whether an interim "100 Continue" has been read since `expect_response_to`.
  bool got_continue() const { return got_continue_; }
  /// Passes interim responses to `callback` instead of skipping them.
  void on_interim(std::function<void(ResponseHead)> callback) { on_interim_ = std::move(callback); }
  /// Call this when the peer closes the connection. Returns true if that completes a close-delimited body (equivalent
  /// to kEnd), and false between messages. Fails with DATA_LOSS in the middle of a message.
  Result<bool> finish();

 private:
  Result<> read_start_line(std::string_view line) override;
  Headers& headers() override { return head_.headers; }
  Result<bool> finish_head() override;
  bool skips_empty_lines() const override { return false; }

  ResponseHead head_;
  bool answers_head_ = false;
  bool got_continue_ = false;
  std::size_t interim_responses_ = 0;
  std::function<void(ResponseHead)> on_interim_;
};

}  // namespace skerry::http
