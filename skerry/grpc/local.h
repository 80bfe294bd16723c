// SPDX-License-Identifier: Apache-2.0
//
// In-process calls. A local client is a generated client whose channel calls an implementation directly. Interceptors,
// deadlines, panic handling and status mapping work as they do over the network, but messages are moved instead of
// serialized.
//
//   std::shared_ptr<ShelfService> shelf = grpc::local_client<ShelfService>(std::make_shared<Shelf>());
//
// Such calls are always counted, but they are timed and get spans only if their trace is sampled.
#pragma once

#include <memory>

#include "skerry/grpc/channel.h"
#include "skerry/grpc/dispatcher.h"
#include "skerry/grpc/service.h"

namespace skerry::grpc {

/// Creates a channel to the dispatcher's services. Calls to unknown methods fail with UNIMPLEMENTED.
std::shared_ptr<Channel> local_channel(std::shared_ptr<const Dispatcher> dispatcher,
                                       ClientInterceptors interceptors = {});

/// Creates an in-process client that shares ownership of the implementation. The client must outlive its calls.
template <Service S>
std::unique_ptr<S> local_client(std::shared_ptr<S> implementation) {
  auto dispatcher = std::make_shared<Dispatcher>();
  dispatcher->add(ServiceTraits<S>::definition(std::move(implementation)));
  return ServiceTraits<S>::make_client(local_channel(std::move(dispatcher)));
}

}  // namespace skerry::grpc
