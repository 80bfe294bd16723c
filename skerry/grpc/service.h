// SPDX-License-Identifier: Apache-2.0
//
// The declarations that a generated X.skerry.h depends on. Kept small, because every client and server includes it.
#pragma once

#include <memory>
#include <string_view>

#include "skerry/async/task.h"
#include "skerry/grpc/method.h"
#include "skerry/grpc/stream.h"

namespace skerry::grpc {

class Channel;
class ServiceDefinition;

/// Describes a generated service interface S. Generated code specializes it with these members:
///
///   using Traits = grpc::ServiceTraits<ShelfService>;
///   Traits::Client client(channel);             // the class that calls S over a channel
///   std::string_view name = Traits::kFullName;  // "guide.ShelfService"
///   grpc::Method first = Traits::kMethods[0];   // in .proto order; absent if S has no methods
///   std::unique_ptr<ShelfService> shelf = Traits::make_client(channel);
///   grpc::ServiceDefinition definition = Traits::definition(std::make_shared<Shelf>());
template <class S>
struct ServiceTraits;

/// A generated service interface.
template <class S>
concept Service = requires { ServiceTraits<S>::kFullName; };

}  // namespace skerry::grpc
