// SPDX-License-Identifier: Apache-2.0
//
// Maps a content-type header to the RPC protocol and message format of a call, and back.
#pragma once

#include <cstdint>
#include <string_view>

namespace skerry::grpc {

enum class Protocol : std::uint8_t {
  kNone,         ///< Not an RPC content type
  kGrpc,         ///< application/grpc, with or without "+proto"
  kGrpcWeb,      ///< application/grpc-web, with or without "+proto", "+json"
  kGrpcWebText,  ///< application/grpc-web-text, with or without "+proto": gRPC-Web in base64
  kConnect,      ///< application/connect+proto, application/connect+json: Connect streaming
  kMessage,      ///< application/json, application/proto: an unframed message
};

enum class MessageFormat : std::uint8_t { kProto, kJson };

struct ContentType {
  Protocol protocol = Protocol::kNone;
  MessageFormat format = MessageFormat::kProto;
  friend bool operator==(const ContentType&, const ContentType&) = default;
};

/// Parses a content-type value, ignoring case and parameters. Returns Protocol::kNone for unsupported formats such as
/// "application/grpc+thrift".
ContentType parse_content_type(std::string_view value);
/// Returns the content-type value. The protocol must not be Protocol::kNone.
std::string_view content_type_name(const ContentType& type);

}  // namespace skerry::grpc
