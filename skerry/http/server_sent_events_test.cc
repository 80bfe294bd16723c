// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/server_sent_events.h"

#include <gtest/gtest.h>

#include "skerry/base/defer.h"
#include "skerry/http/testing/socket.h"

namespace skerry::http {
namespace {

using namespace skerry::http::testing;

std::string written(const ServerSentEvent& event) {
  std::string text;
  const Result<> result = write_event(text, event);
  return result ? text : "refused";
}

/// A body that comes in pieces.
class PiecesReader final : public BodyReader {
 public:
  PiecesReader(std::string text, std::size_t piece) : text_(std::move(text)), piece_(piece) {}
  Task<std::optional<std::string>> read() override {
    if (text_.empty()) co_return std::nullopt;
    std::string piece = text_.substr(0, piece_);
    text_.erase(0, piece_);
    co_return std::move(piece);
  }
  Headers& trailers() override { return trailers_; }

 private:
  std::string text_;
  const std::size_t piece_;
  Headers trailers_;
};

TEST(ServerSentEvents, are_written_as_browsers_read_them) {
  EXPECT_EQ(written({.data = "hello"}), "data: hello\n\n");
  EXPECT_EQ(written({.data = "one\ntwo\r\nthree\rfour\n", .event = "lines", .id = "7", .retry = 250ms}),
            "event: lines\nid: 7\nretry: 250\ndata: one\ndata: two\ndata: three\ndata: four\ndata: \n\n");
}

TEST(ServerSentEvents, prevents_field_injection) {
  EXPECT_EQ(written({.data = "x\nevent: y"}), "data: x\ndata: event: y\n\n");
  for (const std::string& bad : {std::string("a\nb"), std::string("a\rb"), std::string("a\0b", 3)}) {
    EXPECT_EQ(written({.data = "", .event = bad}), "refused");
    EXPECT_EQ(written({.data = "", .id = bad}), "refused");
  }
}

TEST(ServerSentEvents, parsing_is_independent_of_input_split) {
  const std::string stream =
      "\xef\xbb\xbf: a comment\n\ndata: one\r\ndata:two\r\nid: 1\r\n\r\nevent: kind\rdata\r\rretry: 10\n\n"
      "data:  spaced\nother: field\nretry: no\n\ndata: never ended\n";
  const std::vector<ServerSentEvent> expected{{.data = "one\ntwo", .id = "1"},
                                              {.data = "", .event = "kind", .id = "1"},
                                              {.data = " spaced", .id = "1", .retry = 10ms}};
  run_limited([&]() -> Task<> {
    for (std::size_t piece = 1; piece <= stream.size(); ++piece) {
      EventReader reader(Body(std::make_unique<PiecesReader>(stream, piece)));
      std::vector<ServerSentEvent> events;
      while (std::optional<ServerSentEvent> event = co_await reader.next()) events.push_back(*std::move(event));
      EXPECT_EQ(events, expected) << "in pieces of " << piece;
    }
  });
}

TEST(ServerSentEvents, enforces_max_event_size) {
  run_limited([]() -> Task<> {
    for (const std::string& line :
         {std::string(EventReader::kMaxEventBytes + 1, 'x'), std::string("data: 0123456789\n")}) {
      std::string stream;
      while (stream.size() <= 2 * EventReader::kMaxEventBytes) stream.append(line);
      EventReader reader(Body(std::make_unique<PiecesReader>(stream, 64 * 1024)));
      const auto event = co_await reader.next().result();
      EXPECT_EQ(event.error().code(), Code::kResourceExhausted);
    }
  });
}

TEST(ServerSentEvents, reads_a_large_event_with_a_higher_limit) {
  run_limited([]() -> Task<> {
    const std::string stream = "data: " + std::string(2'000'000, 'x') + "\n\n";
    EventReader reader(Body(std::make_unique<PiecesReader>(stream, 64 * 1024)), 2 << 20);
    const auto event = co_await reader.next();
    EXPECT_EQ(event.value().data.size(), 2'000'000U);
  });
}

class ServerSentEventsServed : public ::testing::TestWithParam<Protocol> {};
INSTANTIATE_TEST_SUITE_P(Protocols, ServerSentEventsServed, ::testing::Values(Protocol::kHttp1, Protocol::kHttp2));

TEST_P(ServerSentEventsServed, resumes_from_last_event_and_ends_on_shutdown) {
  bool gone = false;
  const auto handler = [&gone](const Request& request) -> Response {
    return event_stream(request, [&gone](EventWriter events) -> Task<> {
      const Defer leave([&gone] { gone = true; });
      co_await events.send({.data = "after " + events.last_event_id(), .id = "8"});
      co_await Event().wait();
    });
  };
  run_served([&](Request request) -> Task<Response> { co_return handler(request); },
             [&](Served served) -> Task<> {
               Client client({.protocol = GetParam()});
               Request request = served.request("GET", "/");
               co_await request.headers.add("last-event-id", "7");
               Response response = co_await client.send(std::move(request));
               EXPECT_EQ(response.headers.get("content-type"), "text/event-stream");
               EventReader events(std::move(response.body));
               const std::optional<ServerSentEvent> first = co_await events.next();
               EXPECT_EQ(first, (ServerSentEvent{.data = "after 7", .id = "8"}));
               // The stream does not delay shutdown, and ends cleanly.
               co_await served.server.stop(20s);
               const std::optional<ServerSentEvent> second = co_await events.next();
               EXPECT_FALSE(second);
               EXPECT_TRUE(gone);
             });
}

TEST(ServerSentEvents, a_silent_stream_has_a_heartbeat) {
  const auto handler = [](Request request) -> Task<Response> {
    co_return event_stream(request, [](EventWriter) -> Task<> { co_await Event().wait(); }, 5ms);
  };
  run_served(handler, [](Served served) -> Task<> {
    Client client;
    Response response = co_await client.get(served.url("/"));
    for (int i = 0; i < 3; ++i) {
      const std::optional<std::string> chunk = co_await response.body.read();
      EXPECT_TRUE(chunk && chunk->starts_with(":\n\n"));
    }
  });
}

}  // namespace
}  // namespace skerry::http
