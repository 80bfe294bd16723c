// SPDX-License-Identifier: Apache-2.0
//
// Checks protobuf messages against the standard rules of protovalidate, which a .proto file declares with the options
// of buf/validate/validate.proto. docs/build/grpc.md has the rules and samples.
#pragma once

#include <memory>
#include <utility>

#include "skerry/grpc/internal/validated_method.h"
#include "skerry/grpc/service.h"

namespace skerry::grpc {

/// Fails with INVALID_ARGUMENT and a list of the invalid fields, or with INTERNAL if the type has a rule that cannot be
/// checked, such as a CEL expression. Rules are compiled once for a generated type, and on every call for a type from
/// another descriptor pool. Thread-safe.
Result<> validate_message(const google::protobuf::Message& message);

/// Wraps a service so that it receives only valid requests. Every service that is served is wrapped in this way. In a
/// stream, receive() fails at the first invalid message.
/// If a request type has a rule that cannot be checked, its requests fail with INTERNAL, and a skerry::Service does not
/// start. Requests are checked after the interceptors, also in calls within the process.
template <Service S>
std::shared_ptr<S> validated(std::shared_ptr<S> implementation) {
  static_assert(
      requires { typename ServiceTraits<S>::Wrapper; },
      "this service has no rules: import buf/validate/validate.proto in its .proto file");
  auto wrapper = std::make_shared<typename ServiceTraits<S>::Wrapper>();
  ServiceTraits<S>::template wrap_methods<S>(*wrapper, [shared = std::move(implementation)](auto method) {
    return internal::validated_method(shared, method);
  });
  return wrapper;
}

}  // namespace skerry::grpc
