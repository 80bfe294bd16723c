// SPDX-License-Identifier: Apache-2.0
#include "skerry/otlp/endpoint.h"

#include <gtest/gtest.h>

namespace skerry::otlp {
namespace {

Endpoint endpoint_of(std::string_view text) {
  const Result<Endpoint> endpoint = Endpoint::parse(text);
  EXPECT_TRUE(endpoint.has_value()) << text;
  return endpoint.value_or(Endpoint());
}

TEST(OtlpEndpoint, a_bare_host_or_the_grpc_scheme_means_grpc) {
  EXPECT_EQ(endpoint_of("127.0.0.1:4000"), (Endpoint{Protocol::kGrpc, "127.0.0.1:4000", ""}));
  EXPECT_EQ(endpoint_of("grpc://collector:4000"), (Endpoint{Protocol::kGrpc, "collector:4000", ""}));
  EXPECT_EQ(endpoint_of("grpc://collector/"), (Endpoint{Protocol::kGrpc, "collector:4317", ""}));
  EXPECT_EQ(endpoint_of("[::1]:4000"), (Endpoint{Protocol::kGrpc, "[::1]:4000", ""}));
}

TEST(OtlpEndpoint, http_scheme_means_http_except_on_grpc_port) {
  EXPECT_EQ(endpoint_of("http://127.0.0.1:4318"), (Endpoint{Protocol::kHttp, "127.0.0.1:4318", ""}));
  EXPECT_EQ(endpoint_of("http://127.0.0.1:4318/"), (Endpoint{Protocol::kHttp, "127.0.0.1:4318", ""}));
  EXPECT_EQ(endpoint_of("http://collector"), (Endpoint{Protocol::kHttp, "collector:80", ""}));
  EXPECT_EQ(endpoint_of("http://collector:80/a/b/"), (Endpoint{Protocol::kHttp, "collector:80", "/a/b"}));
  EXPECT_EQ(endpoint_of("http://127.0.0.1:4317"), (Endpoint{Protocol::kGrpc, "127.0.0.1:4317", ""}));
  EXPECT_EQ(endpoint_of("http://127.0.0.1:4317/base"), (Endpoint{Protocol::kHttp, "127.0.0.1:4317", "/base"}));
}

TEST(OtlpEndpoint, the_https_scheme_means_the_same_over_tls) {
  EXPECT_EQ(endpoint_of("https://collector"), (Endpoint{Protocol::kHttp, "collector:443", "", true}));
  EXPECT_EQ(endpoint_of("https://collector/otlp"), (Endpoint{Protocol::kHttp, "collector:443", "/otlp", true}));
  EXPECT_EQ(endpoint_of("https://collector:4317"), (Endpoint{Protocol::kGrpc, "collector:4317", "", true}));
}

TEST(OtlpEndpoint, a_refusal_shows_no_password) {
  const Result<Endpoint> refused = Endpoint::parse("grpc://ada:hun/ter2@collector");
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().message().contains("grpc://ada:***@collector"));
}

TEST(OtlpEndpoint, rejects_other_forms) {
  for (const char* text : {"", "http://", "http://host:port", "host:70000", "ftp://host", "a b", "http://h?q=1"}) {
    EXPECT_FALSE(Endpoint::parse(text).has_value()) << text;
  }
}

}  // namespace
}  // namespace skerry::otlp
