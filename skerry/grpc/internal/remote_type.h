// SPDX-License-Identifier: Apache-2.0
//
// RemoteType decodes protobuf messages of a type that only another server knows, which it reads by server reflection.
// Cheap to copy and thread-safe. Link skerry::grpc_services.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "skerry/http/message.h"

namespace skerry::grpc {

class RemoteSchema;

class RemoteType {
 public:
  /// `upstream` delivers a gRPC request to the server. Fails with the server's error, or with NOT_FOUND.
  static Task<RemoteType> load(http::Handler upstream, std::string name);

  /// Converts a serialized message. Fails with INVALID_ARGUMENT if the bytes are not of this type.
  Result<std::string> to_json(std::string_view bytes) const;
  /// The reverse. INVALID_ARGUMENT names the field that does not fit.
  Result<std::string> from_json(std::string_view json) const;

 private:
  explicit RemoteType(std::shared_ptr<const RemoteSchema> schema) : schema_(std::move(schema)) {}

  std::shared_ptr<const RemoteSchema> schema_;
};

}  // namespace skerry::grpc
