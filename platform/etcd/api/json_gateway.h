// SPDX-License-Identifier: Apache-2.0
//
// JsonGateway: the etcd v3 API for those who speak JSON and not gRPC, under /v3/ as etcd has it (grpc-gateway): a POST
// with the request's message, keys and values in base64, 64-bit numbers as strings.
//
//   curl http://127.0.0.1:2379/v3/kv/put -d '{"key": "Zm9v", "value": "YmFy"}'
//
// Each request is made a gRPC call and handed to the server's own handler in this process, so that limits, permissions
// and errors are the same. A stream is answered line by line: {"result": {...}}, and {"error": {...}} when it fails.
#pragma once

#include <string_view>

#include "skerry/http/message.h"

namespace skerry::platform::etcd {

class JsonGateway {
 public:
  /// `grpc` takes calls as HTTP/2 requests, and outlives what the gateway has answered.
  explicit JsonGateway(http::Handler grpc) : grpc_(std::move(grpc)) {}

  /// Whether the path belongs to the gateway.
  static bool accepts(std::string_view path) { return path.starts_with("/v3/"); }
  Task<http::Response> handle(http::Request request);

 private:
  http::Handler grpc_;
};

}  // namespace skerry::platform::etcd
