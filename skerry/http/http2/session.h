// SPDX-License-Identifier: Apache-2.0
//
// Http2Session: one side of an HTTP/2 connection (RFC 9113) without I/O: bytes in, events out; messages in, bytes out,
// with the guards against hostile peers (http2_options.h). The one thing to know: nothing is sent by itself. Everything
// that a turn causes waits until `produce` puts it into one buffer, and windows open only as the consumer says that it
// has consumed. What comes in is in http2_input.cc and http2_blocks.cc, what a message may hold in http2_message.h,
// what goes out in http2_output.cc.
//
//   Http2Session session(Http2Session::Side::kServer, options, events);
//   Result<> read = session.receive(bytes, now);      // calls events.on_head, on_data, on_end, on_stream_closed ...
//   session.respond(stream, head, body, trailers);
//   session.produce(output, kMaxBytes);               // even after an error: it says goodbye to the peer
//   if (session.finished()) ...close...
//
// Internal to http/.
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
  /// For the owner of the session.
  void* context = nullptr;

  /// The received head. Valid once, from on_head on; `take_request` on the server's side, `take_response` on the
  /// client's.
  RequestHead take_request();
  ResponseHead take_response();
  std::string_view method() const { return head_.method; }
  /// The received headers, until the head is taken.
  const Headers& headers() const { return head_.headers; }
  /// Why the request must not be handled, with the status to answer it with (431, 400, 501).
  const std::optional<Error>& refusal() const { return refusal_; }
  bool expects_continue() const { return expects_continue_; }
  /// The received trailers, complete at on_end. The owner may move them out.
  Headers& trailers() { return trailers_; }
  /// Whether the peer has sent everything.
  bool remote_ended() const { return remote_ended_; }
  /// Whether the whole message of this side was handed over.
  bool local_ended() const { return local_ended_; }
  /// Bytes that were handed over and not yet produced.
  std::size_t queued_bytes() const { return queue_.size() - queue_start_; }

 private:
  friend class Http2Session;

  std::int32_t id_ = 0;
  RequestHead head_;
  int status_ = 0;
  Headers trailers_;
  std::optional<Error> refusal_;
  bool expects_continue_ = false;
  bool head_done_ = false;
  bool remote_ended_ = false;
  /// What the fields of the head, or of the trailers, have shown so far.
  internal::Http2MessageRules rules_;
  /// What this stream's fields are counted with in the connection's budget.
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
  /// The head of this side's message was encoded; it was also the end.
  bool head_sent_ = false;
  bool ended_in_head_ = false;
  bool local_ended_ = false;
  /// The last frame of this side's message was produced.
  bool end_sent_ = false;
  /// A RST_STREAM is on its way; nothing that comes or is handed over counts any more.
  bool reset_ = false;
  Headers outgoing_trailers_;
  /// When `tick` first saw that the stream waits for the peer, and what the peer has taken since; no time at all while
  /// it does not wait.
  std::chrono::steady_clock::time_point stalled_since_{};
  std::size_t taken_while_stalled_ = 0;
  /// The ring of streams that have something to send and window to send it; null while it is not in there.
  Http2Stream* next_ready_ = nullptr;
  Http2Stream* previous_ready_ = nullptr;
};

/// What the session tells its owner, from within `receive`, `produce` and `tick`. The owner may hand messages over and
/// reset streams in a call, but must not call those three.
class Http2Events {
 public:
  /// A complete head: of a request on the server's side, of a final response on the client's.
  virtual void on_head(Http2Stream& stream) = 0;
  /// A part of the body. `consume` opens the window again.
  virtual void on_data(Http2Stream& stream, std::string_view data) = 0;
  /// The peer's message is complete, with its trailers.
  virtual void on_end(Http2Stream& stream) = 0;
  /// All queued bytes of the stream were produced.
  virtual void on_drained(Http2Stream& stream) = 0;
  /// The stream is gone after this call. `code` is kNoError where both messages are complete.
  virtual void on_stream_closed(Http2Stream& stream, Http2Error code) = 0;
  /// The peer opens and answers no more streams; those above `last_stream` were not processed, and are closed with
  /// kRefusedStream.
  virtual void on_goaway(std::int32_t last_stream, Http2Error code) = 0;
  /// The first SETTINGS frame of the peer, or a later one: `max_outgoing_streams` may have changed.
  virtual void on_settings() = 0;
  /// The peer has acknowledged a `ping`.
  virtual void on_ping_acknowledged() = 0;
  /// A limit of this name in Http2Options has bitten. A head that is refused (Http2Stream::refusal) says so itself.
  virtual void on_limit(std::string_view name) { (void)name; }

 protected:
  ~Http2Events() = default;
};

class Http2Session {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  enum class Side : std::uint8_t { kServer, kClient };
  /// Streams that a client opens before the server has said how many it takes (RFC 9113 section 6.5.2).
  static constexpr std::size_t kMaxStreamsBeforeSettings = 100;
  /// Who takes less than this of a stream within Http2Options::stall_timeout, and not all that there is, takes nothing:
  /// windows of a byte each would keep it for ever.
  static constexpr std::size_t kMinTakenBytes = 4096;
  /// The part of the stall timeout that is left to streams of a connection that keeps more than max_connection_bytes.
  static constexpr int kPatienceWhenFull = 10;
  /// The largest head or trailers that are sent, as RFC 9113 section 6.5.2 counts them.
  static constexpr std::size_t kMaxSentHeaderBytes = 1024 * 1024;

  /// `events` must outlive the session. The preface and SETTINGS of this side are the first thing that `produce` gives.
  Http2Session(Side side, const Http2Options& options, Http2Events& events);
  ~Http2Session();
  Http2Session(const Http2Session&) = delete;
  Http2Session& operator=(const Http2Session&) = delete;

  /// Takes in bytes of the peer. An error means that the connection is over: `produce` gives the goodbye, then close.
  Result<> receive(std::string_view bytes, TimePoint now);
  /// Appends what is to be sent to `output`, until there is no more or more than `max_bytes` were appended. Data is
  /// taken only as far as the peer's windows allow. True while there may be more.
  bool produce(std::string& output, std::size_t max_bytes);
  /// To be called now and then (a second is often enough): resets streams that wait for the peer for too long, with
  /// something to send or with a head that does not end. True while a stream waits.
  bool tick(TimePoint now);
  /// Whether there is nothing more to read or to send.
  bool finished() const;

  // Server.

  /// Answers a request with a complete response; `content_length` is sent where given. InvalidArgument for a status
  /// that is none or a head that is too large to be sent.
  Result<> respond(Http2Stream& stream, const ResponseHead& head, std::string body, Headers trailers,
                   std::optional<std::uint64_t> content_length);
  /// Begins a response; `write` and `end` follow.
  Result<> begin_response(Http2Stream& stream, const ResponseHead& head,
                          std::optional<std::uint64_t> content_length = std::nullopt);
  /// Sends an interim "100".
  void send_continue(Http2Stream& stream);

  // Client.

  /// Sends the head of a request; `write` and `end` follow unless `end` is set. InvalidArgument for a head that cannot
  /// be sent, Unavailable (safe to retry) when the connection takes no more streams.
  Result<Http2Stream*> request(const RequestHead& head, bool end);
  /// How many streams may be opened now: what the peer allows, less what is open. 0 after a GOAWAY.
  std::size_t available_streams() const;

  // Both.

  /// Queues a part of the message's body.
  void write(Http2Stream& stream, std::string data);
  /// Ends the message.
  void end(Http2Stream& stream, Headers trailers = {});
  /// Gives the stream up. `on_stream_closed` follows when the frame is produced.
  void reset(Http2Stream& stream, Http2Error code);
  /// The consumer is done with that many bytes of the stream's body.
  void consume(Http2Stream& stream, std::size_t bytes);
  /// Sends a PING; `on_ping_acknowledged` follows.
  void ping();
  /// Says that no more streams are welcome, without an end to those that are on their way (a GOAWAY with the highest
  /// id, RFC 9113 section 6.8), and sends a PING. When that is acknowledged, every stream that the peer opened before
  /// it heard of the end has arrived: call `finish_shutdown`.
  void begin_shutdown();
  /// Sends the GOAWAY with the last stream's real id. Streams that are open go on.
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
  /// Bytes kept for the open streams: received fields and what waits to be sent.
  std::size_t used_bytes() const { return used_bytes_; }
  /// All that is kept because of the peer: the same, bodies that nobody has consumed, what is not complete, and frames
  /// that wait to be sent.
  std::size_t buffered_bytes() const {
    return used_bytes_ + receive_window_.unread_bytes() + partial_.size() + block_.size() + frames_.size_bytes();
  }
  /// For reports: how many frames were faults of the peer.
  std::uint64_t glitches() const { return glitch_count_; }

 private:
  using Streams = boost::unordered_flat_map<std::int32_t, std::unique_ptr<Http2Stream>>;

  // Input (http2_input.cc, and http2_blocks.cc from on_headers_frame on).
  /// Answers how many of the bytes were taken: at least one.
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
  /// Cuts padding and priority off. False after a connection error.
  bool strip(const internal::FrameHeader& header, std::string_view& payload);
  void take_setting(internal::Setting setting, std::uint32_t value);
  bool is_idle(std::int32_t id) const;
  /// Ends the connection unless the peer may have sent the frame before it heard that the stream was reset.
  void expect_late_frame(std::int32_t id);
  Http2Stream* stream_of_headers(const internal::FrameHeader& header);
  void take_block(Http2Stream* stream, std::string_view block, bool ends_stream);
  void take_field(Http2Stream& stream, const internal::HpackField& field);
  void store_field(Http2Stream& stream, const internal::HpackField& field);
  void finish_block(Http2Stream& stream, bool ends_stream);
  void finish_head(Http2Stream& stream);
  void finish_message(Http2Stream& stream);

  // Output (http2_output.cc).
  Http2Stream* next_sendable();
  void produce_stream(std::string& output, Http2Stream& stream);
  void take_from_queue(Http2Stream& stream, std::size_t size);
  void finish_sending(Http2Stream& stream);
  void send_unsent();
  void close_reset_streams();
  void queue_reset(std::int32_t id, Http2Error code);
  void count_acknowledgement();
  void credit_stream(Http2Stream& stream, std::size_t bytes);
  void credit_connection(internal::WindowUpdate update);
  static bool may_send(const Http2Stream& stream);
  void update_ready(Http2Stream& stream);
  void remove_ready(Http2Stream& stream);

  // Both.
  Http2Stream* find(std::int32_t id);
  /// The same, but null for one that is reset.
  Http2Stream* find_live(std::int32_t id);
  Http2Stream& add_stream(std::int32_t id);
  void close_stream(std::int32_t id, Http2Error code);
  void charge(Http2Stream& stream, std::size_t bytes);
  void set_peer_stream_window(std::uint32_t bytes);
  std::int64_t stream_window() const;
  /// A fault of the peer that concerns one stream: resets it.
  void fault(Http2Stream& stream, Http2Error code);
  void count_glitch();
  void count_reset(const Http2Stream& stream);
  void fail_with(Http2Error code, std::string_view reason);
  /// Ends the connection because of the limit of this name.
  void exceed(std::string_view limit, std::string_view reason);
  Result<> submit_response(Http2Stream& stream, const ResponseHead& head, bool end,
                           std::optional<std::uint64_t> content_length);

  const Side side_;
  const Http2Options options_;
  Http2Events& events_;
  Streams streams_;
  internal::HpackDecoder decoder_;

  // What comes in.
  enum class Expects : std::uint8_t { kPreface, kSettings, kFrame, kData };
  Expects expects_;
  std::size_t preface_taken_ = 0;
  /// The beginning of a frame whose rest has not come.
  std::string partial_;
  /// The DATA frame that is being read: payload and padding that are still to come.
  internal::FrameHeader data_;
  std::size_t data_left_ = 0;
  std::size_t padding_left_ = 0;
  /// The header block that CONTINUATION frames go on with: its stream (0: there is none) and what has come of it.
  std::int32_t block_stream_ = 0;
  bool block_is_wanted_ = false;
  bool block_ends_stream_ = false;
  std::string block_;
  std::size_t continuations_ = 0;
  /// The highest stream that the peer has opened, and of those that were looked at.
  std::int32_t last_peer_stream_ = 0;
  std::int32_t last_processed_stream_ = 0;
  internal::ConnectionReceiveWindow receive_window_;
  /// The peer keeps to our SETTINGS from now on.
  bool settings_acknowledged_ = false;
  bool settings_received_ = false;

  // Output state.
  internal::Http2FrameQueue frames_;
  std::size_t pending_acknowledgements_ = 0;
  /// Whose turn it is in the ring of streams that may send.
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
