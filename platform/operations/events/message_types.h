// SPDX-License-Identifier: Apache-2.0
//
// MessageTypes finds the protobuf definition of an event by asking the service that published it, through gRPC server
// reflection. It remembers answers and failures for a while. Thread-safe.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "platform/dashboard/etcd_registry.h"
#include "skerry/async/sync.h"
#include "skerry/grpc/internal/remote_type.h"
#include "skerry/kafka/record.h"

namespace skerry::platform {

class MessageTypes {
 public:
  explicit MessageTypes(dashboard::ReadRegistry read_registry) : read_registry_(std::move(read_registry)) {}

  /// Returns null unless the record is a protobuf event whose publisher is running and knows the type.
  Task<std::shared_ptr<const grpc::RemoteType>> of(const skerry::kafka::Record* record);
  /// Asks a running instance of the service, without the cache.
  Task<grpc::RemoteType> ask_publisher(std::string service, std::string type);

 private:
  struct Known {
    std::shared_ptr<const grpc::RemoteType> type;
    std::chrono::steady_clock::time_point expires;
  };

  const dashboard::ReadRegistry read_registry_;
  Mutex mutex_;
  /// By service and type.
  std::map<std::pair<std::string, std::string>, Known> known_;
};

}  // namespace skerry::platform
