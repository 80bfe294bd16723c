// SPDX-License-Identifier: Apache-2.0
//
// ProtobufTypes converts protobuf data to JSON for programs that lack the generated code. It takes the message type
// from a descriptor set or, by gRPC reflection, from the service that published the event.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "skerry/events/internal/trigger.h"
#include "skerry/http/client.h"

namespace skerry::events::internal {

class ProtobufSchema;

/// Returns null for an empty text. Fails with INVALID_ARGUMENT unless the bytes are a FileDescriptorSet.
Result<std::shared_ptr<const ProtobufSchema>> parse_descriptor_set(const std::string& bytes);

/// Thread-safe.
class ProtobufTypes {
 public:
  /// Beyond this, the cache starts again.
  static constexpr std::size_t kMaxCachedTypes = 1024;

  /// `wake` may be null.
  ProtobufTypes(http::ClientOptions client, WakeService wake);

  /// Converts the event's data. `known` is tried first and may be null. Fails with UNAVAILABLE while the source cannot
  /// be asked, FAILED_PRECONDITION if nobody knows the type, and INVALID_ARGUMENT if the data is not of that type.
  Task<> convert(Envelope& event, std::shared_ptr<const ProtobufSchema> known);

 private:
  struct Cached {
    std::shared_ptr<const ProtobufSchema> schema;
    std::chrono::steady_clock::time_point fetched;
  };

  Task<std::shared_ptr<const ProtobufSchema>> fetch(std::string source, std::string type);
  Task<std::shared_ptr<const ProtobufSchema>> find(std::string source, std::string type, bool refresh);

  http::Client client_;
  const WakeService wake_;
  std::mutex mutex_;
  std::map<std::pair<std::string, std::string>, Cached> cache_;
};

}  // namespace skerry::events::internal
