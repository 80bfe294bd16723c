// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "skerry/http/compress.h"
#include "skerry/http/internal/content_coding.h"
#include "skerry/http/routes.h"
#include "skerry/http/testing/socket.h"

namespace skerry::http {
namespace {

using namespace skerry::http::testing;
using internal::ContentCoding;

/// "/gzip", "/br", "/zstd": always 1 MB in that coding. "/cut": half of it. "/asked": echoes Accept-Encoding.
Task<Response> answer_compressed(Request request) {
  if (request.target == "/asked") co_return text(std::string(request.headers.get("accept-encoding").value_or("-")));
  const bool cut = request.target == "/cut";
  const ContentCoding coding = internal::coding_from_name(request.target.substr(1)).value_or(ContentCoding::kGzip);
  std::string body;
  internal::make_encoder(coding)->write(std::string(1 << 20, 'x'), internal::Encoder::Then::kFinish, body);
  if (cut) body.resize(body.size() / 2);
  Response response = text(std::move(body));
  response.headers.add_validated("content-encoding", internal::coding_name(coding));
  co_return std::move(response);
}

TEST(ClientDecoding, decompresses_responses_while_reading) {
  run_served(answer_compressed, [](Served served) -> Task<> {
    Client client({.decompress_bytes_max = 1 << 20});
    for (const std::string coding : {"/gzip", "/br", "/zstd"}) {
      Response response = co_await client.get(served.url(coding));
      EXPECT_FALSE(response.headers.contains("content-encoding"));
      EXPECT_FALSE(response.headers.contains("content-length"));
      EXPECT_EQ(response.body.size(), std::nullopt);
      const std::string body = co_await response.body.read_all(1 << 20);
      EXPECT_TRUE(body == std::string(1 << 20, 'x')) << coding;
    }
  });
}

TEST(ClientDecoding, fails_when_decompressed_response_is_too_large) {
  run_served(answer_compressed, [](Served served) -> Task<> {
    Client client({.decompress_bytes_max = (1 << 20) - 1});
    Response response = co_await client.get(served.url("/gzip"));
    std::size_t read = 0;
    Result<std::optional<std::string>> chunk;
    while ((chunk = co_await response.body.read().result()) && *chunk) read += (*chunk)->size();
    EXPECT_FALSE(chunk);
    if (!chunk) EXPECT_EQ(chunk.error().code(), Code::kResourceExhausted);
    EXPECT_LT(read, std::size_t{1} << 20);
  });
}

TEST(ClientDecoding, truncated_response_is_a_server_error) {
  run_served(answer_compressed, [](Served served) -> Task<> {
    Client client({.decompress_bytes_max = 1 << 20});
    Response response = co_await client.get(served.url("/cut"));
    const Result<std::string> body = co_await response.body.read_all(1 << 20).result();
    EXPECT_FALSE(body);
    if (!body) EXPECT_EQ(body.error().code(), Code::kUnavailable);
  });
}

Task<std::string> read_body(Client& client, Request request) {
  Response response = co_await client.send(std::move(request));
  co_return co_await response.body.read_all(1 << 20);
}

TEST(ClientDecoding, explicit_accept_encoding_disables_decompression) {
  run_served(answer_compressed, [](Served served) -> Task<> {
    Client restoring({.decompress_bytes_max = 1 << 20});
    EXPECT_EQ(co_await read_body(restoring, served.request("GET", "/asked")), "zstd, br, gzip");
    Request own = served.request("GET", "/asked");
    own.headers.add_validated("accept-encoding", "br");
    EXPECT_EQ(co_await read_body(restoring, std::move(own)), "br");
    Request part = served.request("GET", "/asked");
    part.headers.add_validated("range", "bytes=0-1");
    EXPECT_EQ(co_await read_body(restoring, std::move(part)), "-");
    Client plain;
    EXPECT_EQ(co_await read_body(plain, served.request("GET", "/asked")), "-");
    const Response raw = co_await plain.get(served.url("/gzip"));
    EXPECT_EQ(raw.headers.get("content-encoding"), "gzip");
  });
}

}  // namespace
}  // namespace skerry::http
