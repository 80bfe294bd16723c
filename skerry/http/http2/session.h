// SPDX-License-Identifier: Apache-2.0
//
// Http2Session is one side of an HTTP/2 connection (RFC 9113), without I/O: bytes in, events out; messages in, bytes
// out. It enforces the limits against hostile peers in skerry/http/http2_options.h. It never sends on its own: output
// waits until `produce` writes it all to one buffer, and a stream's window only reopens when the owner calls `consume`.
// See also flow_control.h (windows), frame_queue.h (outgoing frames) and message.h (header validation).
//
//   Http2Session session(Http2Session::Side::kServer, options, events);
//   Result<> read = session.receive(bytes, now);  // calls events.on_head, on_data, on_end, on_stream_closed
//   Result<> sent = session.respond(stream, head, body, trailers, body.size());
//   session.produce(output, kMaxBytes);           // even after an error, to send the GOAWAY
//   if (session.finished()) close();
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/async/internal/recycled.h"
#include "skerry/http/head.h"
#include "skerry/http/http2/flow_control.h"
#include "skerry/http/http2/frame_queue.h"
#include "skerry/http/http2/hpack.h"
#include "skerry/http/http2/message.h"
#include "skerry/http/http2/reset_streams.h"
#include "skerry/http/http2/wire.h"
#include "skerry/http/http2_options.h"
#include "skerry/resilience/internal/token_bucket.h"

namespace skerry::http {

/// One request and its response. Owned by the session, from `Http2Events::on_head` (or `request`) until the end of
/// `on_stream_closed`.
class Http2Stream {
 public:
  static void* operator new(std::size_t size) { return skerry::internal::allocate_frame(size); }
  static void operator delete(void* stream, std::size_t size) noexcept { skerry::internal::free_frame(stream, size); }

  std::int32_t id() const { return id_; }
  /// Opaque data for the session's owner.
  void* context = nullptr;

  /// Moves the received head out. Call once, in or after on_head: `take_request` on a server, `take_response` on a
  /// client.
  RequestHead take_request();
  ResponseHead take_response();
  std::string_view method() const { return head_.method; }
  /// The received headers, until the head is taken.
  const Headers& headers() const { return head_.headers; }
  /// Why the request is rejected, with the response status (431, 400 or 501).
  const std::optional<Error>& refusal() const { return refusal_; }
  bool expects_continue() const { return expects_continue_; }
  /// The received trailers, complete at on_end. The owner may move them out.
  Headers& trailers() { return trailers_; }
  /// Whether the peer has sent everything.
  bool remote_ended() const { return remote_ended_; }
  /// Whether the whole outgoing message has been submitted.
  bool local_ended() const { return local_ended_; }
  /// Body bytes submitted but not yet produced.
  std::size_t queued_bytes() const { return queue_.size() - queue_start_; }

 private:
  friend class Http2Session;

  std::int32_t id_ = 0;
  RequestHead head_;
  /// Of the response, received or sent.
  int status_ = 0;
  Headers trailers_;
  std::optional<Error> refusal_;
  bool expects_continue_ = false;
  bool head_done_ = false;
  bool remote_ended_ = false;
  /// Validation state of the current headers or trailers.
  internal::Http2MessageRules rules_;
  /// This stream's header bytes, as charged to the connection's memory budget.
  std::size_t charged_bytes_ = 0;
  /// Received and not yet consumed.
  std::size_t unconsumed_ = 0;
  internal::ReceiveWindow receive_window_;
  internal::SendWindow send_window_;

  std::string queue_;
  std::size_t queue_start_ = 0;
  /// The head waits in `unsent_` (client).
  bool unsent_ = false;
  bool sends_length_ = false;
  /// Whether the outgoing head was encoded, and whether it carries END_STREAM.
  bool head_sent_ = false;
  bool ended_in_head_ = false;
  bool local_ended_ = false;
  /// The last frame of this side's message was produced.
  bool end_sent_ = false;
  /// A RST_STREAM is queued; further input and output are ignored.
  bool reset_ = false;
  Headers outgoing_trailers_;
  /// When `tick` first saw the stream waiting for the peer (zero if it is not waiting), and the bytes sent since.
  std::chrono::steady_clock::time_point stalled_since_{};
  std::size_t taken_while_stalled_ = 0;
  /// Links in the round-robin ring of streams that can send. Null if the stream is not in the ring.
  Http2Stream* next_ready_ = nullptr;
  Http2Stream* previous_ready_ = nullptr;
};

/// Callbacks from `receive`, `produce` and `tick`. A callback may submit messages and reset streams, but must not call
/// those three functions.
class Http2Events {
 public:
  /// A complete head: of a request on the server's side, of a final response on the client's.
  virtual void on_head(Http2Stream& stream) = 0;
  /// An interim response has arrived. The owner may take it with `take_response`.
  virtual void on_interim(Http2Stream& stream) { (void)stream; }
  /// A part of the body. `consume` opens the window again.
  virtual void on_data(Http2Stream& stream, std::string_view data) = 0;
  /// The peer's message is complete, with its trailers.
  virtual void on_end(Http2Stream& stream) = 0;
  /// All queued bytes of the stream were produced.
  virtual void on_drained(Http2Stream& stream) = 0;
  /// The stream is destroyed after this call. `code` is kNoError if both messages are complete.
  virtual void on_stream_closed(Http2Stream& stream, Http2Error code) = 0;
  /// The peer accepts and opens no new streams. Streams above `last_stream` were not processed and are closed with
  /// kRefusedStream.
  virtual void on_goaway(std::int32_t last_stream, Http2Error code) = 0;
  /// A SETTINGS frame arrived; `available_streams` may have changed.
  virtual void on_settings() = 0;
  /// The peer has acknowledged a `ping`.
  virtual void on_ping_acknowledged() = 0;
  /// The named limit in Http2Options was hit. A rejected head names its limit in Http2Stream::refusal instead.
  virtual void on_limit(std::string_view name) { (void)name; }

 protected:
  ~Http2Events() = default;
};

class Http2Session {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  enum class Side : std::uint8_t { kServer, kClient };
  /// How many streams a client opens before it knows the server's limit (RFC 9113 section 6.5.2).
  static constexpr std::size_t kMaxStreamsBeforeSettings = 100;
  /// A stream is stalled unless the peer accepts this much, or everything queued, within Http2Options::stall_timeout.
  /// Otherwise one-byte window updates could keep a stream open forever.
  static constexpr std::size_t kMinTakenBytes = 4096;
  /// The stall timeout is divided by this while the connection exceeds max_connection_bytes.
  static constexpr int kPatienceWhenFull = 10;
  /// How long a client may take to end an upload that was refused. If the RST_STREAM comes with the response, curl 7
  /// reports a stream error instead of the status.
  static constexpr std::chrono::seconds kRefusalGrace{1};
  /// The maximum size of outgoing headers or trailers, as defined in RFC 9113 section 6.5.2.
  static constexpr std::size_t kMaxSentHeaderBytes = 1024 * 1024;

  /// `events` must outlive the session. The first output of `produce` is the preface and SETTINGS.
  Http2Session(Side side, const Http2Options& options, Http2Events& events);
  ~Http2Session();
  Http2Session(const Http2Session&) = delete;
  Http2Session& operator=(const Http2Session&) = delete;

  /// Processes input. An error is fatal: call `produce` to send the GOAWAY, then close the connection.
  Result<> receive(std::string_view bytes, TimePoint now);
  /// Appends pending output until there is none left or more than `max_bytes` were appended. Sends DATA only as far as
  /// the send windows allow. Returns true if there may be more.
  bool produce(std::string& output, std::size_t max_bytes);
  /// Call periodically; once a second is enough. Resets streams that have waited too long for the peer to accept data
  /// or to finish its headers. Returns true while any stream is waiting.
  bool tick(TimePoint now);
  /// Whether there is nothing more to read or to send.
  bool finished() const;

  // Server.

  /// Sends a complete response, with `content_length` if set. Fails with INVALID_ARGUMENT for an invalid status or
  /// oversized headers.
  Result<> respond(Http2Stream& stream, const ResponseHead& head, std::string body, Headers trailers,
                   std::optional<std::uint64_t> content_length);
  /// Begins a response; `write` and `end` follow.
  Result<> begin_response(Http2Stream& stream, const ResponseHead& head,
                          std::optional<std::uint64_t> content_length = std::nullopt);
  /// Sends a 1xx response, unless the final one has begun.
  void send_interim(Http2Stream& stream, const ResponseHead& head);
  /// Sends an interim "100".
  void send_continue(Http2Stream& stream);
  /// Starts the kRefusalGrace of the uploads that `produce` has refused. Returns when `tick` must reset the first one,
  /// or TimePoint::max() if none waits.
  TimePoint next_late_reset(TimePoint now);

  // Client.

  /// Sends a request head; `write` and `end` follow unless `end` is set. Fails with INVALID_ARGUMENT for an invalid
  /// head, and UNAVAILABLE (safe to retry) if no stream is available.
  Result<Http2Stream*> request(const RequestHead& head, bool end);
  /// How many streams may be opened now: the peer's limit minus the open streams, or 0 after a GOAWAY.
  std::size_t available_streams() const;

  // Both.

  /// Queues a part of the message's body.
  void write(Http2Stream& stream, std::string data);
  /// Ends the message.
  void end(Http2Stream& stream, Headers trailers = {});
  /// Resets the stream. `on_stream_closed` follows when the RST_STREAM is produced.
  void reset(Http2Stream& stream, Http2Error code);
  /// The consumer is done with that many bytes of the stream's body.
  void consume(Http2Stream& stream, std::size_t bytes);
  /// Sends a PING; `on_ping_acknowledged` follows.
  void ping();
  /// Starts a graceful shutdown: sends a GOAWAY with the maximum stream ID, which does not affect streams in flight
  /// (RFC 9113 section 6.8), and a PING. Once the PING is acknowledged, all streams that the peer opened before the
  /// GOAWAY have arrived; then call `finish_shutdown`.
  void begin_shutdown();
  /// Sends the final GOAWAY with the actual last stream ID. Open streams continue.
  void finish_shutdown();
  /// Ends the connection with an error.
  void terminate(Http2Error code);

  std::size_t open_streams() const { return streams_.size(); }
  /// Calls `visit` with each open stream. It must not open or close streams.
  template <class F>
  void for_each_stream(F visit) {
    for (const auto& [id, stream] : streams_) visit(*stream);
  }
  bool goaway_received() const { return goaway_received_; }
  /// Memory used by open streams: received headers and queued body bytes.
  std::size_t used_bytes() const { return used_bytes_; }
  /// All memory held for the peer: `used_bytes`, unread bodies, incomplete input and queued frames.
  std::size_t buffered_bytes() const {
    return used_bytes_ + receive_window_.unread_bytes() + partial_.size() + block_.size() + frames_.size_bytes();
  }
  /// The number of stream errors and useless frames that the peer has caused.
  std::uint64_t glitches() const { return glitch_count_; }

 private:
  using Streams = boost::unordered_flat_map<std::int32_t, std::unique_ptr<Http2Stream>>;

  // Input. The first three functions return the number of bytes consumed, at least one.
  std::size_t take_some(std::string_view bytes);
  std::size_t take_preface(std::string_view bytes);
  std::size_t take_data(std::string_view bytes);
  static std::size_t needed_bytes(std::string_view bytes);
  void take_frame(std::string_view bytes);
  void take_payload(const internal::FrameHeader& header, std::string_view payload);
  void begin_data(const internal::FrameHeader& header, std::string_view padding_size);
  void take_body(std::string_view data);
  void end_data();
  void on_headers_frame(const internal::FrameHeader& header, std::string_view payload);
  void on_continuation(const internal::FrameHeader& header, std::string_view payload);
  void on_priority(const internal::FrameHeader& header, std::string_view payload);
  void on_reset_frame(const internal::FrameHeader& header, std::string_view payload);
  void on_settings_frame(const internal::FrameHeader& header, std::string_view payload);
  void on_ping_frame(const internal::FrameHeader& header, std::string_view payload);
  void on_goaway_frame(const internal::FrameHeader& header, std::string_view payload);
  void on_window_update(const internal::FrameHeader& header, std::string_view payload);
  /// Removes padding and priority. Returns false after a connection error.
  bool strip(const internal::FrameHeader& header, std::string_view& payload);
  void take_setting(internal::Setting setting, std::uint32_t value);
  bool is_idle(std::int32_t id) const;
  /// Fails the connection unless the peer may have sent the frame before it received our RST_STREAM.
  void expect_late_frame(std::int32_t id);
  Http2Stream* stream_of_headers(const internal::FrameHeader& header);
  void take_block(Http2Stream* stream, std::string_view block, bool ends_stream);
  void take_field(Http2Stream& stream, const internal::HpackField& field);
  void store_field(Http2Stream& stream, const internal::HpackField& field);
  void finish_block(Http2Stream& stream, bool ends_stream);
  void finish_head(Http2Stream& stream);
  void finish_message(Http2Stream& stream);

  // Output.
  Http2Stream* next_sendable();
  void produce_stream(std::string& output, Http2Stream& stream);
  void take_from_queue(Http2Stream& stream, std::size_t size);
  void finish_sending(Http2Stream& stream);
  void send_unsent();
  void close_reset_streams();
  void forget_late_reset(std::int32_t id);
  void queue_reset(std::int32_t id, Http2Error code);
  void count_acknowledgement();
  void credit_stream(Http2Stream& stream, std::size_t bytes);
  void credit_connection(internal::WindowUpdate update);
  static bool may_send(const Http2Stream& stream);
  void update_ready(Http2Stream& stream);
  void remove_ready(Http2Stream& stream);

  // Both.
  Http2Stream* find(std::int32_t id);
  /// Like `find`, but returns null for a stream that was reset.
  Http2Stream* find_live(std::int32_t id);
  Http2Stream& add_stream(std::int32_t id);
  void close_stream(std::int32_t id, Http2Error code);
  void charge(Http2Stream& stream, std::size_t bytes);
  void set_peer_stream_window(std::uint32_t bytes);
  std::int64_t stream_window() const;
  /// Handles a stream error caused by the peer: resets the stream and counts a glitch.
  void fault(Http2Stream& stream, Http2Error code);
  void count_glitch();
  void count_reset(const Http2Stream& stream);
  void fail_with(Http2Error code, std::string_view reason);
  /// Fails the connection because the named limit was exceeded.
  void exceed(std::string_view limit, std::string_view reason);
  Result<> submit_response(Http2Stream& stream, const ResponseHead& head, bool end,
                           std::optional<std::uint64_t> content_length);

  const Side side_;
  const Http2Options options_;
  Http2Events& events_;
  Streams streams_;
  internal::HpackDecoder decoder_;

  // Input state.
  enum class Expects : std::uint8_t { kPreface, kSettings, kFrame, kData };
  Expects expects_;
  std::size_t preface_taken_ = 0;
  /// A partially received frame.
  std::string partial_;
  /// The DATA frame that is being read: payload and padding that are still to come.
  internal::FrameHeader data_;
  std::size_t data_left_ = 0;
  std::size_t padding_left_ = 0;
  /// The header block that awaits CONTINUATION frames: its stream (0 if none) and its bytes so far.
  std::int32_t block_stream_ = 0;
  bool block_is_wanted_ = false;
  bool block_ends_stream_ = false;
  std::string block_;
  std::size_t continuations_ = 0;
  /// The highest stream ID that the peer opened, and the highest that was processed.
  std::int32_t last_peer_stream_ = 0;
  std::int32_t last_processed_stream_ = 0;
  internal::ConnectionReceiveWindow receive_window_;
  /// The peer has applied our SETTINGS.
  bool settings_acknowledged_ = false;
  bool settings_received_ = false;

  // Output state.
  internal::Http2FrameQueue frames_;
  std::size_t pending_acknowledgements_ = 0;
  /// Closed streams whose RST_STREAM waits, oldest first, and when it is due (max before `next_late_reset`).
  std::vector<std::pair<std::int32_t, TimePoint>> late_resets_;
  /// The next stream to send in the round-robin ring.
  Http2Stream* ready_ = nullptr;
  /// Requests whose heads go out at the next `produce`, and streams to close then.
  std::vector<std::int32_t> unsent_;
  std::vector<std::pair<std::int32_t, Http2Error>> resets_;
  internal::Http2ResetStreams reset_streams_;
  std::int32_t next_stream_ = 1;
  internal::SendWindow send_window_;
  std::int64_t peer_stream_window_ = internal::kDefaultWindowBytes;
  std::size_t peer_max_streams_ = kMaxStreamsBeforeSettings;

  TimePoint now_{};
  skerry::internal::TokenBucket reset_bucket_;
  skerry::internal::TokenBucket glitch_bucket_;
  std::uint64_t glitch_count_ = 0;
  std::uint64_t request_count_ = 0;
  std::uint64_t early_reset_count_ = 0;
  std::size_t used_bytes_ = 0;
  bool goaway_received_ = false;
  bool goaway_sent_ = false;
  /// The connection is over once the pending output is produced.
  bool terminated_ = false;
  std::optional<Error> failure_;
};

}  // namespace skerry::http
