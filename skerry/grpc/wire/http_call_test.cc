// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/wire/http_call.h"

#include <gtest/gtest.h>

namespace skerry::grpc {
namespace {

http::Headers headers_of(std::initializer_list<std::pair<std::string_view, std::string_view>> fields) {
  http::Headers headers;
  for (const auto& [name, value] : fields) EXPECT_TRUE(headers.add(name, value));
  return headers;
}

TEST(GrpcHttpCall, request_info_is_read_from_the_head) {
  const http::Headers headers = headers_of({{"grpc-timeout", "200m"},
                                            {"te", "trailers"},
                                            {"grpc-encoding", "gzip"},
                                            {"grpc-accept-encoding", "identity,gzip"},
                                            {"x-user", "u1"}});
  const RequestInfo info = read_request_info(headers);
  EXPECT_EQ(info.timeout, std::chrono::milliseconds(200));
  EXPECT_FALSE(info.problem);
  EXPECT_EQ(info.encoding, Compression::kGzip);
  EXPECT_EQ(info.accept_encoding, "identity,gzip");
  EXPECT_FALSE(info.remote_span().valid());
}

TEST(GrpcHttpCall, defaults_to_no_timeout_and_no_compression) {
  const RequestInfo info = read_request_info({});
  EXPECT_EQ(info.timeout, std::nullopt);
  EXPECT_FALSE(info.problem);
  EXPECT_EQ(info.encoding, Compression::kIdentity);
}

TEST(GrpcHttpCall, rejects_malformed_timeout_and_unknown_encoding) {
  const http::Headers timeout = headers_of({{"grpc-timeout", "soon"}});
  EXPECT_EQ(read_request_info(timeout).problem, Error::internal("malformed grpc-timeout"));
  const http::Headers encoding = headers_of({{"grpc-encoding", "snappy"}});
  EXPECT_EQ(read_request_info(encoding).problem,
            Error::unimplemented("unsupported grpc-encoding; use one of {}", kAcceptEncoding));
}

TEST(GrpcHttpCall, callers_span_is_read_from_traceparent) {
  const http::Headers headers =
      headers_of({{"traceparent", "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"}, {"tracestate", "a=b"}});
  const auto span = read_request_info(headers).remote_span();
  EXPECT_TRUE(span.valid());
  EXPECT_TRUE(span.remote);
  EXPECT_TRUE(span.sampled());
  EXPECT_EQ(span.state.header(), "a=b");
  const http::Headers broken = headers_of({{"traceparent", "00-zz"}});
  EXPECT_FALSE(read_request_info(broken).remote_span().valid());
}

TEST(GrpcHttpCall, metadata_excludes_protocol_headers) {
  const http::Headers headers = headers_of({{"grpc-timeout", "1S"},
                                            {"content-type", "application/grpc"},
                                            {"traceparent", "x"},
                                            {"baggage", "a=b"},
                                            {"x-user", "u1"},
                                            {"blob-bin", "AP8"}});
  EXPECT_EQ(read_metadata(headers), (Metadata{{"x-user", "u1"}, {"blob-bin", std::string("\0\xff", 2)}}));
}

TEST(GrpcHttpCall, outcome_round_trips_through_trailers) {
  const Error error = Error::aborted("  100%\n\xc3\xbc ").with_detail("sku", "a");
  const http::Headers trailers = response_trailers(fail(error), Metadata{{"x", "1"}});
  EXPECT_EQ(trailers.get("x"), "1");
  const auto outcome = read_outcome(200, {}, trailers);
  ASSERT_FALSE(outcome);
  EXPECT_EQ(outcome.error(), error);
  EXPECT_TRUE(read_outcome(200, {}, response_trailers({}, {})));
}

TEST(GrpcHttpCall, reads_outcome_from_trailers_only_response) {
  const http::Headers headers = headers_of({{"grpc-status", "7"}, {"grpc-message", "no"}});
  const auto outcome = read_outcome(200, headers, {});
  ASSERT_FALSE(outcome);
  EXPECT_EQ(outcome.error(), Error::permission_denied("no"));
}

}  // namespace
}  // namespace skerry::grpc
