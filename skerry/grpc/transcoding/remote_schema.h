// SPDX-License-Identifier: Apache-2.0
//
// RemoteSchema holds the methods and message types of another server, read by server reflection (v1 or v1alpha).
// Immutable after fetch(), and therefore thread-safe.
#pragma once

#include <google/protobuf/descriptor_database.h>
#include <google/protobuf/dynamic_message.h>

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/grpc/rest/routes.h"
#include "skerry/http/router.h"

namespace skerry::grpc {

/// The maximum size of all reflection responses of one server.
inline constexpr std::size_t kMaxSchemaBytes = std::size_t{64} << 20;

class RemoteSchema {
 public:
  /// Fails with the server's error, or with INTERNAL if its descriptors are invalid.
  static Task<std::shared_ptr<const RemoteSchema>> fetch(http::Handler upstream);
  /// Reads one message type instead of the services. Fails with the server's error, or with NOT_FOUND.
  static Task<std::shared_ptr<const RemoteSchema>> fetch_type(http::Handler upstream, std::string name);

  /// Looks up "/pkg.Service/Method". Returns null if the method is unknown.
  const MethodDefinition* find(std::string_view path) const;
  const std::map<std::string, MethodDefinition, std::less<>>& methods() const { return methods_; }
  /// The routes of the google.api.http annotations.
  const http::Router<RestRoute>& rest() const { return rest_; }
  std::size_t method_count() const { return methods_.size(); }
  /// The prototype of the type that fetch_type() has read; otherwise null.
  const google::protobuf::Message* type() const { return type_; }

 private:
  Result<> define(const std::vector<std::string>& services);
  const MethodDefinition& define(const google::protobuf::MethodDescriptor& method);

  google::protobuf::SimpleDescriptorDatabase files_;
  google::protobuf::DescriptorPool pool_{&files_};
  google::protobuf::DynamicMessageFactory messages_{&pool_};
  std::map<std::string, MethodDefinition, std::less<>> methods_;
  http::Router<RestRoute> rest_;
  const google::protobuf::Message* type_ = nullptr;
};

}  // namespace skerry::grpc
