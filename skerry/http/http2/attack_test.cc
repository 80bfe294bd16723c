// SPDX-License-Identifier: Apache-2.0
//
// HTTP/2 attacks using raw frames over loopback sockets. Each terminates the connection or the request, and is counted
// in the metrics under the name of the limit it hit.
#include "skerry/http/testing/attack.h"

#include <vector>

namespace skerry::http {
namespace {

using namespace skerry::http::testing;

constexpr std::uint8_t kCompleteFlags = kEndHeadersFlag | kEndStreamFlag;

std::string open_stream(std::uint32_t id, std::uint8_t flags = kCompleteFlags, const std::string& more = "") {
  return frame(FrameType::kHeaders, flags, id, simple_request_block() + more);
}
std::string reset_stream(std::uint32_t id) { return frame(FrameType::kReset, 0, id, big_endian(8, 4)); }
std::string setting_entry(std::uint32_t id, std::uint32_t value) { return big_endian(id, 2) + big_endian(value, 4); }

/// Returns the GOAWAY error code, or nullopt if there is no GOAWAY frame.
std::optional<std::uint32_t> goodbye_in(std::string_view frames) {
  std::optional<std::uint32_t> code;
  while (frames.size() >= internal::kFrameHeaderBytes) {
    const internal::FrameHeader header = internal::read_frame_header(frames);
    frames.remove_prefix(internal::kFrameHeaderBytes);
    if (header.type == internal::FrameType::kGoaway) code = internal::read_number(frames, 4, 4);
    frames.remove_prefix(std::min(header.length, frames.size()));
  }
  return code;
}

/// Sends the frames on a new connection and returns the server's GOAWAY code.
Task<std::optional<std::uint32_t>> goodbye_to(Attacked server, std::string frames) {
  auto connection = co_await RawConnection::open(server.address);
  // The server may close before all of it is written.
  (void)co_await connection->send(std::string(kClientPreface) + frame(FrameType::kSettings, 0, 0) + frames).result();
  co_return goodbye_in(co_await connection->receive_to_end());
}

Task<Response> answer_late(Request) {
  co_await sleep(20s);
  co_return text("late");
}

struct Flood {
  std::string limit;
  std::string frames;
};

std::string for_streams(int times, const std::function<std::string(std::uint32_t id)>& one) {
  std::string all;
  for (int i = 0; i < times; ++i) all += one(static_cast<std::uint32_t>(2 * i + 1));
  return all;
}

std::vector<Flood> floods() {
  const auto each = [](const std::string& frame) { return [frame](std::uint32_t) { return frame; }; };
  return {
      {"resets", for_streams(2500, [](std::uint32_t id) { return open_stream(id) + reset_stream(id); })},
      {"max_continuations", frame(FrameType::kHeaders, 0, 1, simple_request_block()) +
                                for_streams(20, each(frame(FrameType::kContinuation, 0, 1, literal_field("a", "b"))))},
      {"max_continuations",
       frame(FrameType::kHeaders, 0, 1) + for_streams(20, each(frame(FrameType::kContinuation, 0, 1)))},
      {"max_settings_entries", frame(FrameType::kSettings, 0, 0, for_streams(40, each(setting_entry(4, 65'535))))},
      {"max_queued_acknowledgements", for_streams(5000, each(frame(FrameType::kSettings, 0, 0)))},
      {"max_queued_acknowledgements", for_streams(5000, each(frame(FrameType::kPing, 0, 0, "12345678")))},
      // Each entry changes the windows of all open streams.
      {"glitches",
       open_stream(1, kEndHeadersFlag) +
           for_streams(400,
                       each(frame(FrameType::kSettings, 0, 0,
                                  for_streams(32, [](std::uint32_t id) { return setting_entry(4, 65'535 + id); }))))},
      {"glitches", open_stream(1, kEndHeadersFlag) + for_streams(11'000, each(frame(FrameType::kData, 0, 1)))},
  };
}

TEST(AttackHttp2, a_flood_of_frames_ends_the_connection_with_enhance_your_calm) {
  run_attacked(&answer_late, [](Attacked server) -> Task<> {
    for (const Flood& flood : floods()) {
      std::map<std::string, double> expected = server.limits();
      expected[flood.limit] += 1;
      const std::optional<std::uint32_t> code = co_await goodbye_to(server, flood.frames);
      EXPECT_EQ(code, static_cast<std::uint32_t>(Http2Error::kEnhanceYourCalm)) << flood.limit;
      EXPECT_EQ(server.limits().at(flood.limit), expected.at(flood.limit)) << flood.limit;
    }
  });
}

// CVE-2025-8671: the client does not reset its requests, it makes the server do so.
TEST(AttackHttp2, disconnects_client_that_provokes_stream_resets) {
  const std::string window_too_large = big_endian(0x7fffffff, 4);
  const std::vector<std::function<std::string(std::uint32_t)>> faults{
      [](std::uint32_t id) { return open_stream(id) + frame(FrameType::kWindowUpdate, 0, id, big_endian(0, 4)); },
      [&](std::uint32_t id) { return open_stream(id) + frame(FrameType::kWindowUpdate, 0, id, window_too_large); },
      [](std::uint32_t id) { return open_stream(id) + frame(FrameType::kData, 0, id, "after the end"); },
      [](std::uint32_t id) { return open_stream(id) + open_stream(id); },
      [](std::uint32_t id) {
        return open_stream(id, kEndHeadersFlag, literal_field("content-length", "1")) +
               frame(FrameType::kData, 0, id, "too long");
      },
      [](std::uint32_t id) { return open_stream(id, kCompleteFlags, literal_field("connection", "close")); },
  };
  ServerOptions options;
  options.http2.glitches = {.burst = 300, .per_second = 1};
  std::size_t running = 0;
  std::size_t most = 0;
  run_attacked(
      [&](Request) -> Task<Response> {
        struct Count {
          std::size_t& count;
          ~Count() { --count; }
        } count{running};
        most = std::max(most, ++running);
        co_await sleep(20s);
        co_return text("late");
      },
      [&](Attacked server) -> Task<> {
        double sent_away = 0;
        for (const auto& fault : faults) {
          const std::optional<std::uint32_t> code = co_await goodbye_to(server, for_streams(1000, fault));
          EXPECT_EQ(code, static_cast<std::uint32_t>(Http2Error::kEnhanceYourCalm));
          EXPECT_EQ(server.limits().at("glitches"), ++sent_away);
        }
        co_await eventually([&] { return running == 0; });
      },
      options);
  EXPECT_LE(most, std::size_t{2} * options.http2.max_concurrent_streams);
}

TEST(AttackHttp2, returns_431_for_hpack_bomb) {
  // Index a 100-byte field, then reference it thousands of times at one byte each.
  const std::string entry = std::string("\x40\x01x\x64") + std::string(100, 'v');
  const std::string bomb = simple_request_block() + entry + std::string(15'000, '\xbe');
  // An empty crumb of a cookie costs a byte too, and counts as a field.
  const std::string crumbs = simple_request_block() +
                             std::string(
                                 "\x40\x06"
                                 "cookie\x00",
                                 9) +
                             std::string(1500, '\xbe');
  run_attacked(count_body, [&](Attacked server) -> Task<> {
    for (const std::string& block : {bomb, crumbs}) {
      auto raw = co_await RawConnection::open(server.address);
      co_await raw->send(std::string(kClientPreface) + frame(FrameType::kSettings, 0, 0) +
                         frame(FrameType::kHeaders, kCompleteFlags, 1, block));
      co_await server.until_limit(block == bomb ? "max_header_list_bytes" : "max_header_fields");
    }
    EXPECT_EQ(server.server.counters().requests, 0U);
    EXPECT_EQ(server.server.counters().refused_requests, 2U);
  });
}

TEST(AttackHttp2, streams_beyond_the_limit_are_refused_and_counted) {
  ServerOptions options;
  options.http2.max_concurrent_streams = 10;
  run_attacked(
      &answer_late,
      [](Attacked server) -> Task<> {
        auto raw = co_await RawConnection::open(server.address);
        co_await raw->send(std::string(kClientPreface) + frame(FrameType::kSettings, 0, 0) +
                           for_streams(25, [](std::uint32_t id) { return open_stream(id); }));
        co_await server.until_limit("max_concurrent_streams", 15);
        EXPECT_EQ(server.server.counters().requests, 10U);
      },
      options);
}

TEST(AttackHttp2, abandons_response_stalled_by_zero_window) {
  ServerOptions options;
  options.http2.stall_timeout = 50ms;
  const Handler handler = [](Request) -> Task<Response> { co_return text(std::string(1 << 19, 'x')); };
  run_attacked(
      handler,
      [](Attacked server) -> Task<> {
        auto raw = co_await RawConnection::open(server.address);
        // No window for any stream.
        co_await raw->send(std::string(kClientPreface) + frame(FrameType::kSettings, 0, 0, setting_entry(4, 0)) +
                           for_streams(20, [](std::uint32_t id) { return open_stream(id); }));
        co_await server.until_limit("stall_timeout", 20);
      },
      options);
}

}  // namespace
}  // namespace skerry::http
