// SPDX-License-Identifier: Apache-2.0
//
// Tests the server against malicious clients.
#include "skerry/http/testing/attack.h"

#include <gtest/gtest.h>

#include "skerry/http/testing/websocket.h"
#include "skerry/http/websocket.h"

namespace skerry::http {
namespace {

using namespace skerry::http::testing;

Task<> receive_all(WebSocket& socket) {
  while (co_await socket.receive()) {
  }
}

std::string bomb() {
  internal::MessageDeflater deflater(false);
  std::string payload;
  deflater.deflate(std::string(std::size_t{32} << 20, '\0'), payload);
  return client_frame({.payload = payload, .is_compressed = true});
}

TEST(WebSocketAttack, protocol_violations_close_with_their_code) {
  const std::vector<std::pair<std::string, int>> attacks{
      {server_frame({.payload = "not masked"}), 1002},
      {client_frame({.opcode = WebSocketOpcode::kPing, .payload = std::string(126, 'x')}), 1002},
      {std::string("\xb1\x80"
                   "key!",
                   6),
       1002},
      {std::string("\x82\xff\x00\x00\x00\x01\x00\x00\x00\x00"
                   "key!",
                   14),
       1009},
      {client_frame({.payload = "\xff"}), 1007},
      {bomb(), 1009}};
  run_attacked(websocket(receive_all), [&](Attacked attacked) -> Task<> {
    for (const auto& [bytes, code] : attacks) {
      auto raw = co_await open_websocket(attacked.address);
      co_await raw->send(bytes);
      const std::string answer = co_await raw->receive_to_end();
      WebSocketReader reader({.from_client = false});
      EXPECT_TRUE(transcript(reader, answer, 100).starts_with("close(" + std::to_string(code))) << answer;
    }
    co_await attacked.until_limit("max_message_bytes", 2);
    EXPECT_EQ(attacked.server.counters().panics, 0U);
  });
}

TEST(WebSocketAttack, ping_flood_does_not_accumulate_pongs) {
  run_served(websocket(receive_all), [](Served served) -> Task<> {
    auto raw = co_await open_websocket(served.address);
    // More than the kernel's socket buffers hold.
    constexpr std::size_t kPings = 400'000;
    const std::string filler(110, 'x');
    std::string batch;
    for (std::size_t i = 1; i <= kPings; ++i) {
      batch += client_frame({.opcode = WebSocketOpcode::kPing, .payload = std::to_string(i) + filler});
      if (i % 1000 == 0) co_await raw->send(std::exchange(batch, {}));
    }
    co_await raw->send(client_frame({.opcode = WebSocketOpcode::kClose}));
    WebSocketReader reader({.from_client = false});
    std::size_t pongs = 0;
    const std::string answers = co_await raw->receive_to_end();
    std::string_view left = answers;
    while (!left.empty()) {
      const auto step = reader.next(left);
      if (!step || step->consumed == 0) break;
      left.remove_prefix(step->consumed);
      if (step->event == WebSocketReader::Event::kPong) ++pongs;
    }
    EXPECT_GT(pongs, 0U);
    EXPECT_LT(pongs, kPings);
  });
}

TEST(WebSocketAttack, disconnects_client_that_does_not_read) {
  bool failed = false;
  const Handler handler = websocket(
      [&failed](WebSocket& socket) -> Task<> {
        Result<> sent;
        while (sent) sent = co_await socket.send_binary(std::string(100'000, 'x')).result();
        failed = true;
      },
      {.limits = {.compression = WebSocketCompression::kOff}});
  run_attacked(handler,
               [&](Attacked attacked) -> Task<> {
                 auto raw = co_await open_websocket(attacked.address);
                 co_await eventually([&] { return failed; });
                 co_await attacked.until_limit("write_timeout");
               },
               {.write_timeout = 50ms});
}

TEST(WebSocketAttack, endless_empty_frames_count_as_stalled_message) {
  run_served(websocket(receive_all), [](Served served) -> Task<> {
    auto raw = co_await open_websocket(served.address);
    std::string flood = client_frame({.is_last = false});
    for (int i = 0; i < 100'000; ++i) {
      flood += client_frame({.opcode = WebSocketOpcode::kContinuation, .is_last = false});
    }
    co_await raw->send(flood + client_frame({.opcode = WebSocketOpcode::kClose, .payload = "\x03\xe8"}));
    EXPECT_EQ(co_await raw->receive_to_end(), "\x88\x02\x03\xe8");
  });
}

TEST(WebSocketAttack, partial_messages_count_toward_memory) {
  constexpr std::size_t kHalfBytes = 500'000;
  run_attacked(websocket(receive_all),
               [](Attacked server) -> Task<> {
                 std::vector<std::unique_ptr<RawConnection>> all;
                 const std::string half =
                     client_frame({.payload = std::string(2 * kHalfBytes, 'x')}).substr(0, kHalfBytes);
                 for (int i = 0; i < 20; ++i) {
                   all.push_back(co_await open_websocket(server.address));
                   co_await all.back()->send(half);
                 }
                 co_await server.until_limit("max_buffered_bytes");
               },
               {.max_buffered_bytes = 4 * kHalfBytes});
}

}  // namespace
}  // namespace skerry::http
