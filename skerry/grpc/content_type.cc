// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/content_type.h"

#include <algorithm>
#include <array>
#include <utility>

#include "skerry/base/check.h"
#include "skerry/base/internal/text.h"

namespace skerry::grpc {
namespace {

constexpr std::array<std::pair<std::string_view, ContentType>, 11> kContentTypes{{
    {"application/grpc", {Protocol::kGrpc}},
    {"application/grpc+proto", {Protocol::kGrpc}},
    {"application/json", {Protocol::kMessage, MessageFormat::kJson}},
    {"application/grpc-web+proto", {Protocol::kGrpcWeb}},
    {"application/grpc-web", {Protocol::kGrpcWeb}},
    {"application/grpc-web+json", {Protocol::kGrpcWeb, MessageFormat::kJson}},
    {"application/grpc-web-text", {Protocol::kGrpcWebText}},
    {"application/grpc-web-text+proto", {Protocol::kGrpcWebText}},
    {"application/connect+proto", {Protocol::kConnect}},
    {"application/connect+json", {Protocol::kConnect, MessageFormat::kJson}},
    {"application/proto", {Protocol::kMessage}},
}};

}  // namespace

ContentType parse_content_type(std::string_view value) {
  if (value == kContentTypes.front().first) return kContentTypes.front().second;
  value = trim_end(value.substr(0, value.find(';')), " \t");
  for (const auto& [name, type] : kContentTypes) {
    if (equals_ignoring_case(value, name)) return type;
  }
  return {};
}

std::string_view content_type_name(const ContentType& type) {
  const auto* const found = std::ranges::find(kContentTypes, type, &std::pair<std::string_view, ContentType>::second);
  SKERRY_CHECK(found != kContentTypes.end(), "Protocol::kNone has no content type");
  return found->first;
}

}  // namespace skerry::grpc
