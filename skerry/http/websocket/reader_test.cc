// SPDX-License-Identifier: Apache-2.0
//
// The rules of RFC 6455, by their sections, and of RFC 7692.
#include <gtest/gtest.h>

#include "skerry/http/testing/websocket.h"
#include "skerry/http/websocket/handshake.h"

namespace skerry::http {
namespace {

using testing::client_frame;
using testing::server_frame;
using testing::transcript;
using testing::WebSocketOpcode;
using testing::WebSocketReader;

/// Returns the transcript, which must not depend on how the input is split.
std::string read(const std::string& input, WebSocketReader::Rules rules = {}) {
  WebSocketReader whole(rules);
  std::string text = transcript(whole, input, input.size() + 1);
  for (const std::size_t piece : {1, 2, 3, 7, 64}) {
    WebSocketReader reader(rules);
    EXPECT_EQ(transcript(reader, input, piece), text) << "in pieces of " << piece;
  }
  return text;
}

std::string close_frame(const std::string& payload) {
  return client_frame({.opcode = WebSocketOpcode::kClose, .payload = payload});
}

TEST(WebSocketReader, messages_of_all_sizes_are_read) {
  for (const std::size_t size : {0, 1, 7, 8, 9, 125, 126, 127, 65'535, 65'536, 100'000}) {
    const std::string text(size, 'x');
    EXPECT_EQ(read(client_frame({.payload = text})), "\"" + text + "\"");
    EXPECT_EQ(read(server_frame({.opcode = WebSocketOpcode::kBinary, .payload = text}), {.from_client = false}),
              "<" + text + ">");
  }
}

TEST(WebSocketReader, matches_rfc_frame_examples) {
  // Section 5.7.
  EXPECT_EQ(read(std::string("\x81\x85\x37\xfa\x21\x3d\x7f\x9f\x4d\x51\x58", 11)), "\"Hello\"");
  EXPECT_EQ(server_frame({.payload = "Hello"}), "\x81\x05Hello");
}

TEST(WebSocketReader, allows_control_frames_between_fragments) {
  const std::string input = client_frame({.payload = "one ", .is_last = false}) +
                            client_frame({.opcode = WebSocketOpcode::kPing, .payload = "p"}) +
                            client_frame({.opcode = WebSocketOpcode::kContinuation, .is_last = false}) +
                            client_frame({.opcode = WebSocketOpcode::kPong}) +
                            client_frame({.opcode = WebSocketOpcode::kContinuation, .payload = "message"}) +
                            close_frame(
                                "\x03\xe8"
                                "bye");
  EXPECT_EQ(read(input), "ping(p)pong()\"one message\"close(1000bye)");
}

TEST(WebSocketReader, a_client_masks_and_a_server_does_not) {
  EXPECT_EQ(read(server_frame({.payload = "x"})), "!1002");
  EXPECT_EQ(read(client_frame({.payload = "x"}), {.from_client = false}), "!1002");
}

TEST(WebSocketReader, rejects_reserved_values) {
  for (const unsigned char first : {0x83, 0x87, 0x8b, 0x8f, 0xa1, 0x91, 0xc1, 0xb1}) {
    EXPECT_EQ(read(std::string{static_cast<char>(first), '\x80', 0, 0, 0, 0}), "!1002") << static_cast<int>(first);
  }
}

TEST(WebSocketReader, control_frames_must_be_small_and_unfragmented) {
  EXPECT_EQ(read(client_frame({.opcode = WebSocketOpcode::kPing, .payload = std::string(126, 'x')})), "!1002");
  EXPECT_EQ(read(client_frame({.opcode = WebSocketOpcode::kPing, .is_last = false})), "!1002");
}

TEST(WebSocketReader, continuation_requires_initial_frame) {
  EXPECT_EQ(read(client_frame({.opcode = WebSocketOpcode::kContinuation})), "!1002");
  EXPECT_EQ(read(client_frame({.is_last = false}) + client_frame({})), "!1002");
}

TEST(WebSocketReader, sizes_are_written_in_the_shortest_form) {
  EXPECT_EQ(read(std::string("\x81\xfe\x00\x7d....", 8)), "!1002");
  EXPECT_EQ(read(std::string("\x81\xff\x00\x00\x00\x00\x00\x00\xff\xff....", 14)), "!1002");
  EXPECT_EQ(read(std::string("\x81\xff\x80\x00\x00\x00\x00\x00\x00\x00....", 14)), "!1002");
}

TEST(WebSocketReader, enforces_max_message_size) {
  const WebSocketReader::Rules rules{.max_message_bytes = 10};
  EXPECT_EQ(read(client_frame({.payload = "0123456789"}), rules), "\"0123456789\"");
  EXPECT_EQ(read(client_frame({.payload = "0123456789x"}), rules), "!1009");
  const std::string begin = client_frame({.payload = "012345", .is_last = false});
  EXPECT_EQ(read(begin + client_frame({.opcode = WebSocketOpcode::kContinuation, .payload = "6789x"}), rules), "!1009");
  // Rejected from its header, without buffering any payload.
  EXPECT_EQ(read(std::string("\x81\xff\x7f\xff\xff\xff\xff\xff\xff\xff....", 14), rules), "!1009");
}

TEST(WebSocketReader, text_is_utf8) {
  const auto text = [](std::string_view bytes) { return read(client_frame({.payload = bytes})); };
  for (const std::string_view good : {"\xc2\x80", "gr\xc3\xbc\xc3\x9f\x65", "\xe2\x82\xac", "\xef\xbf\xbf",
                                      "\xf0\x9f\x98\x80", "\xf4\x8f\xbf\xbf", "12345678\xc3\xa9", "1234567\xc3\xa9"}) {
    EXPECT_EQ(text(good), "\"" + std::string(good) + "\"");
  }
  for (const std::string_view bad : {"\x80", "\xc3", "\xc0\xaf", "\xe0\x80\xaf", "\xed\xa0\x80", "\xf4\x90\x80\x80",
                                     "\xf8\x88\x80\x80\x80", "12345678\xff", "\xe2\x82", "\xc3(", "\xf0\x80\x80\x80"}) {
    EXPECT_EQ(text(bad), "!1007") << bad;
  }
  EXPECT_EQ(read(client_frame({.opcode = WebSocketOpcode::kBinary, .payload = "\xff"})), "<\xff>");
}

TEST(WebSocketReader, character_may_span_fragments) {
  EXPECT_EQ(read(client_frame({.payload = "\xc3", .is_last = false}) +
                 client_frame({.opcode = WebSocketOpcode::kContinuation, .payload = "\xa9"})),
            "\"\xc3\xa9\"");
}

TEST(WebSocketReader, validates_close_code) {
  EXPECT_EQ(read(close_frame("")), "close(1005)");
  EXPECT_EQ(read(close_frame("\x0f\xa0why")), "close(4000why)");
  for (const std::string& bad : {std::string("\x03"), std::string("\x03\xed"), std::string("\x03\xee"),
                                 std::string("\x00\x00", 2), std::string("\x0b\xb7"), std::string("\x13\x88")}) {
    EXPECT_EQ(read(close_frame(bad)), "!1002");
  }
  EXPECT_EQ(read(close_frame("\x03\xe8\xff")), "!1007");
}

std::string compressed_frame(std::string_view payload) {
  return client_frame({.payload = payload, .is_compressed = true});
}

TEST(WebSocketReader, decompresses_messages) {
  const WebSocketReader::Rules rules{.may_compress = true};
  // RFC 7692 sections 7.2.3.1, 7.2.3.3 and 7.2.3.4: one block, one without compression, one that is final.
  EXPECT_EQ(read(compressed_frame("\xf2\x48\xcd\xc9\xc9\x07" + std::string(1, '\0')), rules), "\"Hello\"");
  EXPECT_EQ(read(compressed_frame(std::string("\x00\x05\x00\xfa\xff\x48\x65\x6c\x6c\x6f\x00", 11)), rules),
            "\"Hello\"");
  EXPECT_EQ(read(compressed_frame(std::string("\xf3\x48\xcd\xc9\xc9\x07\x00\x00", 8)), rules), "\"Hello\"");
  EXPECT_EQ(read(compressed_frame("\xff\xff\xff"), rules), "!1007");
  EXPECT_EQ(read(compressed_frame("x")), "!1002") << "where it was not agreed on";
}

TEST(WebSocketReader, keeps_compression_context_when_negotiated) {
  internal::MessageDeflater deflater(true);
  std::string input;
  std::size_t first_size = 0;
  for (int i = 0; i < 2; ++i) {
    std::string payload;
    deflater.deflate("the same message once more, and with little in it that repeats: 0123456789", payload);
    if (i == 0) first_size = payload.size();
    EXPECT_TRUE(i == 0 || payload.size() * 4 < first_size);
    input += compressed_frame(payload);
  }
  const std::string text = read(input, {.may_compress = true, .peer_keeps_context = true});
  EXPECT_EQ(text.substr(0, text.size() / 2), text.substr(text.size() / 2));
  EXPECT_TRUE(read(input, {.may_compress = true}).ends_with("!1007"));
}

TEST(WebSocketReader, a_compression_bomb_is_cut_short) {
  internal::MessageDeflater deflater(false);
  std::string bomb;
  deflater.deflate(std::string(std::size_t{64} << 20, '\0'), bomb);
  ASSERT_LT(bomb.size(), 100'000U);
  WebSocketReader reader({.may_compress = true});
  EXPECT_EQ(transcript(reader, compressed_frame(bomb), bomb.size() + 100), "!1009");
}

TEST(WebSocketHandshake, computes_accept_key) {
  // RFC 6455 section 1.3.
  EXPECT_EQ(internal::accept_key("dGhlIHNhbXBsZSBub25jZQ=="), "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=");
}

TEST(WebSocketDeflate, server_accepts_first_supported_offer) {
  using enum WebSocketCompression;
  const auto answer = [](std::string_view offers, WebSocketCompression compression) {
    const auto terms = internal::choose_deflate(offers, compression);
    return terms ? internal::deflate_answer(*terms) : "none";
  };
  const std::string by_message = "permessage-deflate; server_no_context_takeover; client_no_context_takeover";
  EXPECT_EQ(answer("permessage-deflate; client_max_window_bits", kEachMessage), by_message);
  EXPECT_EQ(answer("permessage-deflate; client_max_window_bits", kAcrossMessages), "permessage-deflate");
  EXPECT_EQ(answer("x, permessage-deflate;server_max_window_bits=10, permessage-deflate", kEachMessage), by_message);
  EXPECT_EQ(answer("permessage-deflate; server_no_context_takeover", kAcrossMessages),
            "permessage-deflate; server_no_context_takeover");
  for (const std::string_view offers :
       {"", "x-webkit-deflate-frame", "permessage-deflate; server_max_window_bits=15", "permessage-deflate; more=1",
        "permessage-deflate; client_max_window_bits=16", "permessage-deflate; server_no_context_takeover=1",
        "permessage-deflate; client_max_window_bits; client_max_window_bits"}) {
    EXPECT_EQ(answer(offers, kEachMessage), "none") << offers;
  }
  EXPECT_EQ(answer("permessage-deflate", kOff), "none");
}

}  // namespace
}  // namespace skerry::http
