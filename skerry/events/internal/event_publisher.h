// SPDX-License-Identifier: Apache-2.0
//
// EventPublisher writes events that arrive by HTTP to Kafka, for the gateway, the sidecar and replies to triggers.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/events/http_binding.h"
#include "skerry/http/message.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::kafka {
class Producer;
}

namespace skerry::events::internal {

/// How long the broker may take to acknowledge.
inline constexpr std::chrono::seconds kPublishTimeout{10};

struct IngressOptions {
  std::string topic;
  /// The type and source of the event that is made of a request without CloudEvents attributes. Without a type, such a
  /// request is refused.
  std::string type = {};
  std::string source = {};
  /// The subject and key of that event.
  std::string key = {};
  std::size_t max_body_bytes = std::size_t{4} << 20;
  /// Further attributes of that event, each with the header that supplies it if it is sent.
  std::map<std::string, std::string> from_headers = {};
};

/// Thread-safe.
class EventPublisher {
 public:
  /// Connects at the first event. Errors: INVALID_ARGUMENT for malformed broker addresses.
  static Task<std::shared_ptr<EventPublisher>> create(kafka::ConnectionOptions connection);
  /// Metrics go to the current task's Telemetry, which must outlive the publisher.
  EventPublisher(std::shared_ptr<kafka::Producer> producer, std::size_t max_event_bytes);

  /// Publishes the events in order, each in a span, and waits for the broker. Nothing is published if one of them is
  /// invalid (INVALID_ARGUMENT) or too large (413). After UNAVAILABLE, any of them may have been stored.
  Task<> publish(std::string topic, std::vector<Envelope> events);
  /// Publishes the request's events and responds with 202.
  Task<http::Response> accept(http::Request request, IngressOptions options);

 private:
  Task<> send(std::string topic, Envelope event);

  const std::shared_ptr<kafka::Producer> producer_;
  const telemetry::CounterFamily sent_;
  const std::size_t max_event_bytes_;
};

}  // namespace skerry::events::internal
