// SPDX-License-Identifier: Apache-2.0
//
// Transcoder lets a proxy serve JSON for any gRPC server that has reflection. It accepts what grpc::Server accepts as
// JSON: `POST /pkg.Service/Method`, and the routes of google.api.http annotations. Cheap to copy and thread-safe. Link
// skerry::grpc_services.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <utility>

#include "skerry/http/message.h"

namespace skerry::grpc {

class RemoteSchema;

class Transcoder {
 public:
  /// Reads the server's schema. `upstream` delivers a gRPC request to the server.
  static Task<Transcoder> load(http::Handler upstream);

  /// Converts the request, passes it to `upstream` and converts the response. Errors of `upstream` propagate.
  /// `timeout` limits a unary call, counted from the end of the request body.
  Task<http::Response> handle(http::Request request, http::Handler upstream, std::chrono::nanoseconds timeout) const;
  std::size_t method_count() const;

 private:
  explicit Transcoder(std::shared_ptr<const RemoteSchema> schema) : schema_(std::move(schema)) {}

  std::shared_ptr<const RemoteSchema> schema_;
};

}  // namespace skerry::grpc
