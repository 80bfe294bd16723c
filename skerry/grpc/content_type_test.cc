// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/content_type.h"

#include <gtest/gtest.h>

namespace skerry::grpc {
namespace {

TEST(GrpcContentType, identifies_protocol_and_message_format) {
  const std::initializer_list<std::pair<std::string_view, ContentType>> types = {
      {"application/grpc", {Protocol::kGrpc}},
      {"application/grpc+proto ;charset=utf-8", {Protocol::kGrpc}},
      {"Application/GRPC; a=b", {Protocol::kGrpc}},
      {"application/grpc-web", {Protocol::kGrpcWeb}},
      {"application/grpc-web+json", {Protocol::kGrpcWeb, MessageFormat::kJson}},
      {"application/grpc-web-text+proto", {Protocol::kGrpcWebText}},
      {"application/connect+json", {Protocol::kConnect, MessageFormat::kJson}},
      {"application/proto", {Protocol::kMessage}},
      {"APPLICATION/JSON; charset=utf-8", {Protocol::kMessage, MessageFormat::kJson}},
  };
  for (const auto& [text, type] : types) EXPECT_EQ(parse_content_type(text), type) << text;
}

TEST(GrpcContentType, other_types_are_not_rpcs) {
  for (const auto* other : {"", "text/plain", "application/grpc+json", "application/grpcx", "application/jsonp",
                            " application/grpc", "application/grpc-web-text+json", "application/grpc-web+thrift"}) {
    EXPECT_EQ(parse_content_type(other).protocol, Protocol::kNone) << other;
  }
}

}  // namespace
}  // namespace skerry::grpc
