// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/compress.h"

#include <dlfcn.h>
#include <gtest/gtest.h>

#include "skerry/async/channel.h"
#include "skerry/async/sync.h"
#include "skerry/http/internal/content_coding.h"
#include "skerry/http/testing/heap.h"
#include "skerry/http/testing/socket.h"
#include "skerry/testing/http.h"

namespace skerry::http {
namespace {

using internal::ContentCoding;
using skerry::testing::header;
using skerry::testing::make_request;
using skerry::testing::send_request;
using testing::run_served;
using testing::Served;

constexpr std::array kCodings{ContentCoding::kGzip, ContentCoding::kBrotli, ContentCoding::kZstd};

std::string encode(ContentCoding coding, std::string_view text) {
  std::string out;
  internal::make_encoder(coding)->write(text, internal::Encoder::Then::kFinish, out);
  return out;
}

/// Appends "!" if the compressed stream is incomplete.
std::string decode(ContentCoding coding, std::string_view bytes) {
  const auto decoder = internal::make_decoder(coding);
  std::string out;
  for (std::size_t before = out.size() + 1; before != out.size() || !bytes.empty();) {
    before = out.size();
    const Result<> step = decoder->step(bytes, out);
    if (!step) return step.error().message();
  }
  return decoder->is_complete() ? out : out + "!";
}

std::string long_text() {
  std::string text;
  while (text.size() < 300'000) text += "line " + std::to_string(text.size()) + "\n";
  return text;
}

TEST(ContentCoding, round_trips) {
  for (const ContentCoding coding : kCodings) {
    for (const std::string& text : {std::string(), std::string("short"), long_text(), std::string(1 << 20, 'a')}) {
      const std::string encoded = encode(coding, text);
      EXPECT_TRUE(decode(coding, encoded) == text) << internal::coding_name(coding) << " " << text.size();
      EXPECT_TRUE(decode(coding, std::string_view(encoded).substr(0, encoded.size() - 1)).ends_with('!'));
    }
    EXPECT_TRUE(decode(coding, "nonsense").starts_with("the body is not valid")) << internal::coding_name(coding);
  }
  EXPECT_EQ(decode(ContentCoding::kGzip, encode(ContentCoding::kGzip, "a") + encode(ContentCoding::kGzip, "b")), "ab");
}

std::string chosen(std::string_view accepted) {
  const auto coding = internal::choose_coding(make_request("GET", "/", {{"accept-encoding", accepted}}).headers);
  return coding ? std::string(internal::coding_name(*coding)) : "identity";
}

TEST(ContentCoding, selects_client_preference) {
  EXPECT_EQ(chosen("gzip, deflate, br, zstd"), "zstd");
  EXPECT_EQ(chosen("gzip, deflate, br"), "br");
  EXPECT_EQ(chosen("br;q=0.5, GZIP;q=0.8"), "gzip");
  EXPECT_EQ(chosen("br;q=0, *;q=0.001"), "zstd");
  EXPECT_EQ(chosen("*;q=0, gzip"), "gzip");
  EXPECT_EQ(chosen("x-gzip;q=1.000"), "gzip");
  EXPECT_EQ(chosen("identity, gzip;q=0.5"), "identity");
  EXPECT_EQ(chosen("identity;q=0.5, gzip;q=0.5"), "gzip");
  for (const char* none : {"", "deflate", "identity", "gzip;q=0", "gzip;q=2", "gzip;q=0.1234", "gzip;x=1", "gzip;q="}) {
    EXPECT_EQ(chosen(none), "identity") << none;
  }
}

TEST(Compress, compresses_text_when_accepted) {
  Routes routes;
  routes.use(compress());
  routes.get("/{type...}", [](Request request) -> Task<Response> {
    Response response(200, long_text());
    co_await response.headers.set("content-type", request.param("type"));
    co_await response.headers.set("etag", "\"1\"");
    co_return std::move(response);
  });
  for (const ContentCoding coding : kCodings) {
    const std::string_view name = internal::coding_name(coding);
    const Response response = send_request(routes, "GET", "/text/html", {{"accept-encoding", name}});
    EXPECT_EQ(header(response, "content-encoding"), name);
    EXPECT_EQ(header(response, "vary"), "accept-encoding");
    EXPECT_EQ(header(response, "etag"), "W/\"1\"");
    EXPECT_LT(response.body.bytes().size(), long_text().size() / 2);
    EXPECT_TRUE(decode(coding, response.body.bytes()) == long_text());
  }
  const Response plain = send_request(routes, "GET", "/text/html");
  EXPECT_EQ(header(plain, "content-encoding"), "(none)");
  EXPECT_EQ(header(plain, "vary"), "accept-encoding");
  EXPECT_EQ(header(plain, "etag"), "\"1\"");
  EXPECT_EQ(header(send_request(routes, "GET", "/image/png", {{"accept-encoding", "gzip"}}), "content-encoding"),
            "(none)");
}

TEST(Compress, skips_incompressible_and_untransformable_responses) {
  Routes routes;
  routes.use(compress());
  routes.get("/short", [](Request) -> Task<Response> { co_return text("short"); });
  routes.get("/done", [](Request) -> Task<Response> {
    Response response = text(long_text());
    co_await response.headers.set("content-encoding", "gzip");
    co_return std::move(response);
  });
  routes.get("/fixed", [](Request) -> Task<Response> {
    Response response = text(long_text());
    co_await response.headers.set("cache-control", "private, no-transform");
    co_return std::move(response);
  });
  EXPECT_EQ(send_request(routes, "GET", "/short", {{"accept-encoding", "gzip"}}).body.bytes(), "short");
  EXPECT_TRUE(send_request(routes, "GET", "/done", {{"accept-encoding", "gzip"}}).body.bytes() == long_text());
  EXPECT_TRUE(send_request(routes, "GET", "/fixed", {{"accept-encoding", "gzip"}}).body.bytes() == long_text());
}

TEST(Compress, flushes_streamed_chunks) {
  Channel<std::string> lines(0);
  Routes routes;
  routes.use(compress());
  routes.get("/", [lines](Request) -> Task<Response> {
    Headers headers;
    co_await headers.set("content-type", "text/plain");
    co_return Response::stream(200, std::move(headers), [lines](BodyWriter body) -> Task<> {
      while (std::optional<std::string> line = co_await lines.receive()) co_await body.write(std::move(*line));
    });
  });
  run_served(routes.handler(), [lines](Served served) -> Task<> {
    Client client;
    Request request = served.request("GET", "/");
    co_await request.headers.set("accept-encoding", "gzip");
    Response response = co_await client.send(std::move(request));
    const auto decoder = internal::make_decoder(ContentCoding::kGzip);
    for (const std::string line : {"one", "two"}) {
      co_await lines.send(line);
      std::string received;
      while (received.size() < line.size()) {
        const std::optional<std::string> chunk = co_await response.body.read();
        std::string_view bytes = *chunk;
        while (!bytes.empty()) co_await decoder->step(bytes, received);
      }
      EXPECT_EQ(received, line);
    }
    lines.close();
    const std::string rest = co_await response.body.read_all(100);
    std::string_view bytes = rest;
    std::string nothing;
    co_await decoder->step(bytes, nothing);
    EXPECT_TRUE(decoder->is_complete());
  });
}

/// Sanitizers bring their own allocator.
std::size_t heap_bytes_in_use() {
  using Counter = std::size_t (*)();
  if (void* counter = ::dlsym(RTLD_DEFAULT, "__sanitizer_get_current_allocated_bytes"))
    return reinterpret_cast<Counter>(counter)();
  return testing::allocated_bytes();
}

/// Has another chunk whenever it is read.
class EndlessText final : public BodyReader {
 public:
  Task<std::optional<std::string>> read() override { co_return std::string(2000, 'x'); }
  Headers& trailers() override { return trailers_; }

 private:
  Headers trailers_;
};

/// Returns a stream that has delivered its first chunk.
Task<Response> open_compressed_stream(const Middleware* middleware, std::string accepted) {
  const Handler stream = [](Request) -> Task<Response> {
    Response response(200, Body(std::make_unique<EndlessText>()));
    co_await response.headers.set("content-type", "text/plain");
    co_return std::move(response);
  };
  Response response = co_await (*middleware)(make_request("GET", "/", {{"accept-encoding", accepted}}), Next(stream));
  const std::optional<std::string> chunk = co_await response.body.read();
  const auto coding = internal::coding_from_name(header(response, "content-encoding"));
  EXPECT_EQ(coding ? decode(*coding, *chunk) : *chunk + "!", std::string(2000, 'x') + "!");
  co_return std::move(response);
}

Task<std::string> coding_for(const Middleware* middleware, std::string accepted) {
  const Response response = co_await open_compressed_stream(middleware, std::move(accepted));
  co_return header(response, "content-encoding");
}

/// The memory that further streams take.
Task<std::size_t> heap_growth(const Middleware* middleware, std::vector<Response>* open, std::size_t streams) {
  const std::size_t before = heap_bytes_in_use();
  for (std::size_t i = 0; i < streams; ++i)
    open->push_back(co_await open_compressed_stream(middleware, "gzip, deflate, br, zstd"));
  co_return heap_bytes_in_use() - before;
}

TEST(Compress, streams_beyond_the_limit_get_small_encoders) {
  testing::run_limited([]() -> Task<> {
    const Middleware middleware = compress_with_limit(0, 1);
    std::optional<Response> first = co_await open_compressed_stream(&middleware, "gzip, zstd");
    EXPECT_EQ(header(*first, "content-encoding"), "zstd");
    EXPECT_EQ(co_await coding_for(&middleware, "gzip;q=0.1, zstd"), "gzip");
    EXPECT_EQ(co_await coding_for(&middleware, "br, zstd"), "(none)");
    first.reset();
    EXPECT_EQ(co_await coding_for(&middleware, "br"), "br");
  });
}

// A zstd or gzip encoder allocates all that it will ever need when it starts.
TEST(Compress, the_encoders_of_2000_open_streams_fit_in_200_megabytes) {
  testing::run_limited([]() -> Task<> {
    constexpr std::size_t kSample = 50;
    const Middleware middleware = compress();
    std::vector<Response> open;
    const std::size_t first = co_await heap_growth(&middleware, &open, kDefaultMaxEncoders);
    const std::size_t each_further = co_await heap_growth(&middleware, &open, kSample) / kSample;
    EXPECT_GT(each_further, 4096U) << "the measurement does not see the encoders";
    EXPECT_LT(first + (2000 - kDefaultMaxEncoders) * each_further, 200'000'000U);
  });
}

constexpr std::size_t kBurstBytes = 200'000;

Task<Response> burst_then_silence(Request) {
  co_return Response::stream(200, {}, [](BodyWriter body) -> Task<> {
    co_await body.write(std::string(kBurstBytes, 'x'));
    Event never;
    co_await never.wait();
  });
}

// A proxy holds both ends of each stream, besides its encoder.
TEST(Compress, the_connections_of_an_idle_stream_take_less_than_40_kilobytes) {
  run_served(burst_then_silence, [](Served served) -> Task<> {
    constexpr std::size_t kWarmUp = 5;
    constexpr std::size_t kSample = 50;
    Client client;
    std::vector<Response> open;
    std::size_t before = 0;
    for (std::size_t i = 0; i < kWarmUp + kSample; ++i) {
      if (i == kWarmUp) before = heap_bytes_in_use();
      open.push_back(co_await client.send(served.request("GET", "/")));
      for (std::size_t received = 0; received < kBurstBytes;) {
        const std::optional<std::string> chunk = co_await open.back().body.read();
        received += chunk.value().size();
      }
    }
    EXPECT_LT(heap_bytes_in_use(), before + kSample * 40'000);
  });
}

TEST(Decompress, decompresses_bodies_up_to_limit) {
  Routes routes;
  routes.use(decompress(1 << 20));
  routes.post("/", [](Request request) -> Task<Response> {
    EXPECT_FALSE(request.headers.contains("content-encoding"));
    co_return text(std::to_string((co_await request.body.read_all(100 << 20)).size()));
  });
  const auto post = [&](std::string_view coding, std::string body) {
    return send_request(routes, make_request("POST", "/", {{"content-encoding", coding}}, std::move(body)));
  };
  for (const ContentCoding coding : kCodings) {
    const std::string_view name = internal::coding_name(coding);
    EXPECT_EQ(post(name, encode(coding, std::string(1 << 20, 'a'))).body.bytes(), "1048576") << name;
    const std::string bomb = encode(coding, std::string(50 << 20, 'a'));
    EXPECT_LT(bomb.size(), 100'000U);
    EXPECT_EQ(post(name, bomb).status, 413) << name;
    EXPECT_EQ(post(name, "nonsense").status, 400) << name;
    EXPECT_EQ(post(name, encode(coding, "cut off").substr(0, 9)).status, 400) << name;
  }
  const Response unknown = post("compress", "x");
  EXPECT_EQ(unknown.status, 415);
  EXPECT_EQ(header(unknown, "accept-encoding"), "zstd, br, gzip");
}

}  // namespace
}  // namespace skerry::http
