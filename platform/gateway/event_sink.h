// SPDX-License-Identifier: Apache-2.0
//
// EventSink takes the requests of routes with `publish`. The process supplies it in GatewayOptions::settings, so that
// the gateway itself needs no Kafka client.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "skerry/http/message.h"

namespace skerry::platform::gateway {

struct PublishTarget {
  std::string topic;
  /// For a request that is not a CloudEvent. Without a type, such a request is refused.
  std::string type;
  std::string source;
  std::uint64_t max_body_bytes = 0;
  /// Header names by attribute.
  std::map<std::string, std::string> from_headers = {};
};

struct EventSink {
  /// Responds once the broker has the request's events. Null without a broker. Must be thread-safe.
  std::function<Task<http::Response>(http::Request, PublishTarget)> publish = nullptr;
};

}  // namespace skerry::platform::gateway
