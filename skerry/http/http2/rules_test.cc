// SPDX-License-Identifier: Apache-2.0
//
// The connection errors and stream errors of RFC 9113, and their codes, by frame type.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "skerry/http/http2/session.h"
#include "skerry/http/testing/http2.h"

namespace skerry::http {
namespace {

using testing::big_endian;
using testing::frame;
using testing::FrameType;
using testing::Http2Recorder;
using testing::kEndHeadersFlag;
using testing::kEndStreamFlag;
using testing::literal_field;
using testing::simple_request_block;

constexpr std::uint8_t kAck = 1;
constexpr std::uint8_t kPadded = 8;
constexpr std::uint8_t kPriority = 32;
constexpr auto kPriorityFrame = static_cast<FrameType>(2);
constexpr auto kPushPromise = static_cast<FrameType>(5);

std::string setting(std::uint32_t id, std::uint32_t value) { return big_endian(id, 2) + big_endian(value, 4); }
std::string settings(const std::string& entries = "") { return frame(FrameType::kSettings, 0, 0, entries); }
std::string headers(std::uint32_t id, std::uint8_t flags = kEndHeadersFlag) {
  return frame(FrameType::kHeaders, flags, id, simple_request_block());
}
std::string window(std::uint32_t id, std::uint32_t bytes) {
  return frame(FrameType::kWindowUpdate, 0, id, big_endian(bytes, 4));
}

/// A session that is fed raw frames. On a client, `request` opens stream 1.
struct Peer {
  explicit Peer(Http2Session::Side side, bool greeted = true) : events(side), session(side, {}, events) {
    events.session = &session;
    if (side == Http2Session::Side::kClient) EXPECT_TRUE(session.request({.method = "POST", .authority = "h"}, false));
    if (side == Http2Session::Side::kServer) take(std::string(testing::kClientPreface));
    if (greeted) take(settings());
  }
  void take(const std::string& bytes) {
    alive = session.receive(bytes, Http2Session::TimePoint(std::chrono::hours(1))).has_value() && alive;
    output.clear();
    while (session.produce(output, testing::kTestOutputBytes)) {
    }
  }
  /// The code of the last frame of that type, or -1.
  int code_of(FrameType type, std::size_t at) const {
    int code = -1;
    for (std::size_t i = 0; i + 9 <= output.size();) {
      const std::size_t length =
          static_cast<unsigned char>(output[i + 1]) * 256U + static_cast<unsigned char>(output[i + 2]);
      if (output[i + 3] == static_cast<char>(type)) code = output[i + 9 + at + 3];
      i += 9 + length;
    }
    return code;
  }
  int goodbye() const { return code_of(FrameType::kGoaway, 4); }
  int reset() const { return code_of(FrameType::kReset, 0); }

  Http2Recorder events;
  Http2Session session;
  std::string output;
  bool alive = true;
};

struct Case {
  std::string what;
  std::string bytes;
  Http2Error code;
};

void expect_connection_errors(Http2Session::Side side, const std::vector<Case>& cases) {
  for (const Case& one : cases) {
    SCOPED_TRACE(one.what);
    Peer peer(side);
    peer.take(one.bytes);
    EXPECT_FALSE(peer.alive);
    EXPECT_EQ(peer.goodbye(), static_cast<int>(one.code));
    EXPECT_TRUE(peer.session.finished());
    // The session no longer reads or writes.
    peer.take(frame(FrameType::kPing, 0, 0, "12345678"));
    EXPECT_EQ(peer.output, "");
  }
}

TEST(Http2Rules, connection_errors_close_connection_with_their_code) {
  const std::string open = headers(1);
  const std::string whole = headers(1, kEndHeadersFlag | kEndStreamFlag);
  expect_connection_errors(
      Http2Session::Side::kServer,
      {
          {"a frame that is too large", big_endian(16'385, 3) + std::string(6, '\0'), Http2Error::kFrameSizeError},
          {"DATA of no stream", frame(FrameType::kData, 0, 0, "x"), Http2Error::kProtocolError},
          {"DATA of a stream that was never opened", frame(FrameType::kData, 0, 1, "x"), Http2Error::kProtocolError},
          {"DATA that is all padding", open + frame(FrameType::kData, kPadded, 1, "\x05xxxx"),
           Http2Error::kProtocolError},
          {"padded DATA without a byte", open + frame(FrameType::kData, kPadded, 1), Http2Error::kProtocolError},
          {"HEADERS of no stream", headers(0), Http2Error::kProtocolError},
          {"HEADERS of a stream that is the server's", headers(2), Http2Error::kProtocolError},
          {"HEADERS that are all padding", frame(FrameType::kHeaders, kPadded | kEndHeadersFlag, 1, "\x05xxxx"),
           Http2Error::kProtocolError},
          {"padded HEADERS without a byte", frame(FrameType::kHeaders, kPadded | kEndHeadersFlag, 1),
           Http2Error::kProtocolError},
          {"HEADERS too short for their priority", frame(FrameType::kHeaders, kPriority | kEndHeadersFlag, 1, "1234"),
           Http2Error::kProtocolError},
          {"HEADERS that depend on themselves",
           frame(FrameType::kHeaders, kPriority | kEndHeadersFlag, 1,
                 big_endian(1, 4) + "\x01" + simple_request_block()),
           Http2Error::kProtocolError},
          {"a block that cannot be read", frame(FrameType::kHeaders, kEndHeadersFlag, 1, "\x80"),
           Http2Error::kCompressionError},
          {"trailers that cannot be read",
           open + frame(FrameType::kHeaders, kEndHeadersFlag | kEndStreamFlag, 1, "\xff"),
           Http2Error::kCompressionError},
          {"a frame inside a header block", headers(1, 0) + frame(FrameType::kPing, 0, 0, "12345678"),
           Http2Error::kProtocolError},
          {"a header block continued on another stream",
           headers(1, 0) + frame(FrameType::kContinuation, kEndHeadersFlag, 3), Http2Error::kProtocolError},
          {"CONTINUATION of nothing", whole + frame(FrameType::kContinuation, kEndHeadersFlag, 1),
           Http2Error::kProtocolError},
          {"PRIORITY frame on stream 0", frame(kPriorityFrame, 0, 0, "12345"), Http2Error::kProtocolError},
          {"invalid PRIORITY frame size", frame(kPriorityFrame, 0, 1, "1234"), Http2Error::kFrameSizeError},
          {"PRIORITY on itself", frame(kPriorityFrame, 0, 1, big_endian(1, 4) + "\x01"), Http2Error::kProtocolError},
          {"RST_STREAM of no stream", frame(FrameType::kReset, 0, 0, big_endian(8, 4)), Http2Error::kProtocolError},
          {"RST_STREAM of a stream that was never opened", frame(FrameType::kReset, 0, 1, big_endian(8, 4)),
           Http2Error::kProtocolError},
          {"invalid RST_STREAM frame size", open + frame(FrameType::kReset, 0, 1, "123"), Http2Error::kFrameSizeError},
          {"SETTINGS frame with a nonzero stream ID", frame(FrameType::kSettings, 0, 1), Http2Error::kProtocolError},
          {"invalid SETTINGS frame size", settings("12345"), Http2Error::kFrameSizeError},
          {"an acknowledgement that holds something", frame(FrameType::kSettings, kAck, 0, setting(3, 1)),
           Http2Error::kFrameSizeError},
          {"pushing that is neither on nor off", settings(setting(2, 2)), Http2Error::kProtocolError},
          {"too large a window in SETTINGS", settings(setting(4, 0x8000'0000)), Http2Error::kFlowControlError},
          {"too small a frame size in SETTINGS", settings(setting(5, 16'383)), Http2Error::kProtocolError},
          {"too large a frame size in SETTINGS", settings(setting(5, 1 << 24)), Http2Error::kProtocolError},
          {"a pushed stream", open + frame(kPushPromise, kEndHeadersFlag, 1, big_endian(2, 4) + simple_request_block()),
           Http2Error::kProtocolError},
          {"PING frame with a nonzero stream ID", frame(FrameType::kPing, 0, 1, "12345678"),
           Http2Error::kProtocolError},
          {"invalid PING frame size", frame(FrameType::kPing, 0, 0, "1234567"), Http2Error::kFrameSizeError},
          {"GOAWAY frame with a nonzero stream ID", frame(FrameType::kGoaway, 0, 1, "12345678"),
           Http2Error::kProtocolError},
          {"invalid GOAWAY frame size", frame(FrameType::kGoaway, 0, 0, "1234567"), Http2Error::kFrameSizeError},
          {"invalid WINDOW_UPDATE frame size", frame(FrameType::kWindowUpdate, 0, 0, "123"),
           Http2Error::kFrameSizeError},
          {"WINDOW_UPDATE with an increment of 0", window(0, 0), Http2Error::kProtocolError},
          {"flow control window overflow", window(0, 0x7fff'ffff), Http2Error::kFlowControlError},
          {"a window of a stream that was never opened", window(1, 1), Http2Error::kProtocolError},
          {"windows that SETTINGS make too large", open + window(1, 0x7fff'0000) + settings(setting(4, 0x7fff'ffff)),
           Http2Error::kFlowControlError},
      });
}

TEST(Http2Rules, server_violations_close_client_connection) {
  expect_connection_errors(
      Http2Session::Side::kClient,
      {
          {"a stream that the server opens", frame(FrameType::kHeaders, kEndHeadersFlag, 2, "\x88"),
           Http2Error::kProtocolError},
          {"a response to nothing", frame(FrameType::kHeaders, kEndHeadersFlag, 3, "\x88"), Http2Error::kProtocolError},
          {"pushing", settings(setting(2, 1)), Http2Error::kProtocolError},
          {"DATA of a stream that was never opened", frame(FrameType::kData, 0, 3, "x"), Http2Error::kProtocolError},
      });
}

TEST(Http2Rules, the_first_frame_is_settings) {
  for (const std::string& first : {frame(FrameType::kPing, 0, 0, "12345678"), frame(FrameType::kSettings, kAck, 0)}) {
    Peer peer(Http2Session::Side::kServer, false);
    peer.take(first);
    EXPECT_FALSE(peer.alive);
    EXPECT_EQ(peer.goodbye(), static_cast<int>(Http2Error::kProtocolError));
  }
}

TEST(Http2Rules, stream_errors_reset_only_that_stream) {
  const std::string open = headers(1);
  const std::vector<Case> cases{
      {"DATA behind the end", headers(1, kEndHeadersFlag | kEndStreamFlag) + frame(FrameType::kData, 0, 1, "x"),
       Http2Error::kStreamClosed},
      {"HEADERS behind the end", headers(1, kEndHeadersFlag | kEndStreamFlag) + headers(1), Http2Error::kStreamClosed},
      {"trailers that are not the end", open + frame(FrameType::kHeaders, kEndHeadersFlag, 1, literal_field("a", "b")),
       Http2Error::kProtocolError},
      {"trailers with a pseudo-header field",
       open + frame(FrameType::kHeaders, kEndHeadersFlag | kEndStreamFlag, 1, "\x82"), Http2Error::kProtocolError},
      {"WINDOW_UPDATE with an increment of 0", open + window(1, 0), Http2Error::kProtocolError},
      {"flow control window overflow", open + window(1, 0x7fff'ffff), Http2Error::kFlowControlError},
      {"a request without a path",
       frame(FrameType::kHeaders, kEndHeadersFlag, 1, "\x82\x86" + literal_field("host", "h")),
       Http2Error::kProtocolError},
      {"a request without a host", frame(FrameType::kHeaders, kEndHeadersFlag, 1, "\x82\x84\x86"),
       Http2Error::kProtocolError},
      {"a method twice", frame(FrameType::kHeaders, kEndHeadersFlag, 1, "\x82" + simple_request_block()),
       Http2Error::kProtocolError},
      {"a status in a request", frame(FrameType::kHeaders, kEndHeadersFlag, 1, "\x88" + simple_request_block()),
       Http2Error::kProtocolError},
      {"an unknown pseudo-header field",
       frame(FrameType::kHeaders, kEndHeadersFlag, 1, simple_request_block() + literal_field(":protocol", "x")),
       Http2Error::kProtocolError},
      {"an empty path",
       frame(FrameType::kHeaders, kEndHeadersFlag, 1,
             "\x82\x86" + literal_field(":path", "") + literal_field(":authority", "h")),
       Http2Error::kProtocolError},
      {"a value that ends in a space",
       frame(FrameType::kHeaders, kEndHeadersFlag, 1, simple_request_block() + literal_field("a", "b ")),
       Http2Error::kProtocolError},
      {"two lengths",
       frame(FrameType::kHeaders, kEndHeadersFlag, 1,
             simple_request_block() + literal_field("content-length", "1") + literal_field("content-length", "1")),
       Http2Error::kProtocolError},
  };
  for (const Case& one : cases) {
    SCOPED_TRACE(one.what);
    Peer peer(Http2Session::Side::kServer);
    peer.take(one.bytes);
    EXPECT_TRUE(peer.alive);
    EXPECT_EQ(peer.reset(), static_cast<int>(one.code));
    EXPECT_EQ(peer.session.open_streams(), 0u);
    EXPECT_EQ(peer.session.glitches(), 1u);
    // The HPACK table is still in sync, and the next request is served.
    peer.take(headers(3, kEndHeadersFlag | kEndStreamFlag));
    EXPECT_TRUE(peer.events.streams[3].ended);
  }
}

TEST(Http2Rules, malformed_field_is_also_rejected_when_indexed) {
  Peer peer(Http2Session::Side::kServer);
  const std::string bad = std::string("\x40\x01") + "a" + "\x02" + "b ";
  peer.take(frame(FrameType::kHeaders, kEndHeadersFlag | kEndStreamFlag, 1, simple_request_block() + bad));
  peer.take(frame(FrameType::kHeaders, kEndHeadersFlag | kEndStreamFlag, 3, simple_request_block() + "\xbe"));
  EXPECT_FALSE(peer.events.streams[1].head);
  EXPECT_FALSE(peer.events.streams[3].head);
  const std::string good = std::string("\x40\x01") + "a" + "\x01" + "b";
  for (const std::uint32_t id : {5U, 7U}) {
    const std::string block = simple_request_block() + (id == 5 ? good : "\xbe");
    peer.take(frame(FrameType::kHeaders, kEndHeadersFlag | kEndStreamFlag, id, block));
    EXPECT_EQ(peer.events.streams[static_cast<std::int32_t>(id)].request.headers.get("a"), "b");
  }
  // An indexed regular field still counts: no pseudo-header may follow it.
  peer.take(frame(FrameType::kHeaders, kEndHeadersFlag | kEndStreamFlag, 9, "\xbe" + simple_request_block()));
  EXPECT_FALSE(peer.events.streams[9].head);
}

TEST(Http2Rules, only_grpc_calls_may_use_arbitrary_host) {
  const std::string block = "\x83\x84\x86" + literal_field(":authority", "http://h:1");
  Peer peer(Http2Session::Side::kServer);
  peer.take(frame(FrameType::kHeaders, kEndHeadersFlag, 1, block));
  EXPECT_EQ(peer.events.streams[1].refused_with, 400);
  peer.take(frame(FrameType::kHeaders, kEndHeadersFlag, 3, block + literal_field("content-type", "application/grpc")));
  EXPECT_EQ(peer.events.streams[3].refused_with, 0);
  EXPECT_EQ(peer.events.streams[3].request.authority, "") << "what is no host is passed on to nobody";
}

TEST(Http2Rules, malformed_responses_are_reset) {
  for (const std::string& block : {std::string(), literal_field(":status", "20"), literal_field(":status", "101"),
                                   literal_field("a", "b"), std::string("\x82")}) {
    Peer peer(Http2Session::Side::kClient);
    peer.take(frame(FrameType::kHeaders, kEndHeadersFlag, 1, block));
    EXPECT_TRUE(peer.alive);
    EXPECT_EQ(peer.reset(), static_cast<int>(Http2Error::kProtocolError));
    EXPECT_TRUE(peer.events.streams[1].closed);
  }
  Peer peer(Http2Session::Side::kClient);
  peer.take(frame(FrameType::kHeaders, kEndHeadersFlag | kEndStreamFlag, 1, literal_field(":status", "103")));
  EXPECT_EQ(peer.reset(), static_cast<int>(Http2Error::kProtocolError)) << "an interim response is not the end";
  Peer early(Http2Session::Side::kClient);
  early.take(frame(FrameType::kData, 0, 1, "x"));
  EXPECT_EQ(early.reset(), static_cast<int>(Http2Error::kProtocolError)) << "a body before its head";
}

TEST(Http2Rules, ignores_unknown_frames_and_late_frames_on_reset_streams) {
  Peer peer(Http2Session::Side::kServer);
  // An early response resets the stream, which the peer may not know yet. Reset more streams than the session
  // tracks.
  std::uint32_t last = 0;
  for (std::size_t i = 0; i <= internal::Http2ResetStreams::kMaxKept; ++i) {
    last = static_cast<std::uint32_t>(2 * i + 1);
    peer.take(headers(last));
    ASSERT_TRUE(peer.session.respond(*peer.events.streams[static_cast<std::int32_t>(last)].stream, {}, "", {}, {}));
    peer.take("");
  }
  for (const std::uint32_t id : {1U, 3U, last}) {
    peer.take(frame(FrameType::kData, 0, id, "late") + window(id, 1) + headers(id, kEndHeadersFlag | kEndStreamFlag) +
              frame(FrameType::kReset, 0, id, big_endian(8, 4)));
  }
  peer.take(frame(static_cast<FrameType>(0x77), 0xff, 9, "anything"));
  EXPECT_TRUE(peer.alive);
  EXPECT_EQ(peer.session.open_streams(), 0u);
}

TEST(Http2Rules, a_client_ignores_frames_on_a_stream_that_the_server_has_closed) {
  const std::string end = frame(FrameType::kHeaders, kEndHeadersFlag | kEndStreamFlag, 1, "\x88") +
                          frame(FrameType::kReset, 0, 1, big_endian(0, 4));
  Peer peer(Http2Session::Side::kClient);
  peer.take(end);
  peer.take(end + frame(FrameType::kData, 0, 1, "late"));
  EXPECT_TRUE(peer.alive);
  EXPECT_TRUE(peer.session.request({.method = "GET", .authority = "h"}, true));
}

TEST(Http2Rules, frame_on_known_closed_stream_closes_connection) {
  // Stream 5 has ended on both sides, 7 was reset by the peer, and 3 can no longer be opened.
  for (const std::uint32_t id : {3U, 5U, 7U}) {
    for (const std::string& late : {frame(FrameType::kData, 0, id, "late"), headers(id)}) {
      Peer peer(Http2Session::Side::kServer);
      peer.take(headers(5, kEndHeadersFlag | kEndStreamFlag));
      ASSERT_TRUE(peer.session.respond(*peer.events.streams[5].stream, {}, "", {}, std::nullopt));
      peer.take("");
      // These frames may still arrive late.
      peer.take(headers(7) + frame(FrameType::kReset, 0, 7, big_endian(8, 4)) + window(5, 1) +
                frame(FrameType::kReset, 0, 5, big_endian(8, 4)));
      EXPECT_TRUE(peer.alive);
      peer.take(late);
      EXPECT_FALSE(peer.alive) << id;
      EXPECT_EQ(peer.goodbye(), static_cast<int>(Http2Error::kStreamClosed));
    }
  }
}

TEST(Http2Rules, exceeding_window_is_flow_control_error) {
  Http2Recorder events(Http2Session::Side::kServer);
  const Http2Options options{.stream_window_bytes = 100'000, .connection_window_bytes = 200'000};
  Http2Session session(Http2Session::Side::kServer, options, events);
  const Http2Session::TimePoint now{};
  const auto send = [&](const std::string& bytes) { return session.receive(bytes, now).has_value(); };
  ASSERT_TRUE(send(std::string(testing::kClientPreface) + settings() + headers(1) + headers(3) + headers(5)));
  const std::string data(10'000, 'x');
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(send(frame(FrameType::kData, 0, 1, data)));
  EXPECT_EQ(session.glitches(), 0u);
  ASSERT_TRUE(send(frame(FrameType::kData, 0, 1, "x")));
  EXPECT_EQ(session.glitches(), 1u) << "the stream's window is used up";
  EXPECT_EQ(events.streams[1].body.size(), 100'000u);
  for (int i = 0; i < 9; ++i) ASSERT_TRUE(send(frame(FrameType::kData, 0, 3, data)));
  EXPECT_FALSE(send(frame(FrameType::kData, 0, 5, data + data))) << "the connection's";
}

TEST(Http2Rules, padding_is_stripped_but_counts_toward_windows) {
  Http2Recorder events(Http2Session::Side::kServer);
  Http2Session session(Http2Session::Side::kServer, {.stream_window_bytes = 70'000, .connection_window_bytes = 70'000},
                       events);
  const Http2Session::TimePoint now{};
  ASSERT_TRUE(session.receive(std::string(testing::kClientPreface) + settings() + headers(1), now));
  const std::string padded = frame(FrameType::kData, kPadded, 1,
                                   "\xff"
                                   "data" +
                                       std::string(255, '\0'));
  // All window credit is returned except for the unconsumed data.
  for (int i = 0; i < 1000; ++i) ASSERT_TRUE(session.receive(padded, now)) << i;
  EXPECT_EQ(session.glitches(), 0u);
  EXPECT_EQ(events.streams[1].body.size(), 4000u);
}

TEST(Http2Rules, negative_window_blocks_data_until_reopened) {
  Peer peer(Http2Session::Side::kServer);
  peer.take(headers(1, kEndHeadersFlag | kEndStreamFlag));
  peer.take(settings(setting(4, 10)));
  ASSERT_TRUE(peer.session.respond(*peer.events.streams[1].stream, {}, "0123456789abcdef", {}, std::nullopt));
  peer.take("");
  EXPECT_NE(peer.output.find("0123456789"), std::string::npos);
  peer.take(settings(setting(4, 0)));
  peer.take(window(1, 10));
  EXPECT_EQ(peer.output.find('a'), std::string::npos) << "ten bytes are owed";
  peer.take(window(1, 3));
  EXPECT_NE(peer.output.find("abc"), std::string::npos);
  peer.take(settings(setting(4, 10)));
  EXPECT_NE(peer.output.find("def"), std::string::npos);
  EXPECT_TRUE(peer.events.streams[1].closed);
}

TEST(Http2Rules, streams_take_turns) {
  Peer peer(Http2Session::Side::kServer);
  for (const std::uint32_t id : {1U, 3U, 5U}) peer.take(headers(id, kEndHeadersFlag | kEndStreamFlag));
  for (const std::int32_t id : {1, 3, 5}) {
    ASSERT_TRUE(peer.session.respond(*peer.events.streams[id].stream, {},
                                     std::string(20'000, static_cast<char>('0' + id)), {}, std::nullopt));
  }
  peer.take("");
  const std::size_t first_end = peer.output.rfind('1');
  EXPECT_LT(peer.output.find('3'), first_end);
  EXPECT_LT(peer.output.find('5'), first_end);
}

TEST(Http2Rules, splits_large_head_and_rejects_oversized_head) {
  testing::Http2Pair pair({.max_header_list_bytes = 900'000}, {.max_header_list_bytes = 900'000});
  Headers large;
  for (int i = 0; i < 90; ++i) ASSERT_TRUE(large.add("name-" + std::to_string(i), std::string(1000, 'v')));
  const std::int32_t id = (*pair.client.request({.authority = "h", .headers = large}, true))->id();
  pair.pump();
  EXPECT_EQ(pair.server_events.streams[id].request.headers, large);
  Headers huge;
  for (int i = 0; i < 1100; ++i) ASSERT_TRUE(huge.add("name", std::string(1000, 'v')));
  EXPECT_FALSE(pair.client.request({.authority = "h", .headers = huge}, true));
  EXPECT_FALSE(pair.server.respond(*pair.server_events.streams[id].stream, {.headers = huge}, "", {}, std::nullopt));
}

}  // namespace
}  // namespace skerry::http
