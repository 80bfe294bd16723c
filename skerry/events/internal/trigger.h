// SPDX-License-Identifier: Apache-2.0
//
// A Trigger delivers a topic's events to an HTTP endpoint, following Knative's delivery rules. It is a consumer group
// like any other: events with one key stay in order, failures are retried, and what cannot be delivered becomes a dead
// letter. Link skerry::events_triggers.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/events/http_binding.h"
#include "skerry/http/client_options.h"
#include "skerry/http/uri.h"

namespace skerry::events::internal {

struct Trigger {
  std::string topic;
  std::string group;
  /// An event must have each of these attributes with one of its values. A value that ends in "*" is a prefix.
  std::map<std::string, std::vector<std::string>> filter = {};
  /// With `service`, only the path and the query count.
  http::Uri url = {};
  std::string service = {};
  /// May hold secrets.
  http::Headers headers = {};
  ContentMode mode = ContentMode::kBinary;
  bool protobuf_as_json = true;
  /// A serialized FileDescriptorSet. Other protobuf types are looked up at the service that published the event.
  std::string descriptors = {};
  /// The topic for the events that the endpoint responds with. Empty: they are ignored.
  std::string reply = {};
  std::chrono::milliseconds timeout{30'000};
  std::size_t concurrency = 16;
  /// As in RetryPolicy.
  std::uint32_t max_attempts = 8;
  std::chrono::milliseconds first_delay{200};
  std::chrono::milliseconds max_delay{30'000};
  std::chrono::milliseconds unavailable_timeout = std::chrono::hours(1);
  /// The endpoint is part of the service that runs the trigger, so the request has no span of its own.
  bool is_own_endpoint = false;
  /// Responses that count like a refused connection.
  std::vector<std::uint32_t> unavailable_statuses = {};
  /// Whether a replay delivers the events that the trigger has passed, and whether their replies are published.
  bool delivers_replays = false;
  bool replies_to_replays = false;
};

/// Starts a service that is scaled to zero, and keeps it running while the result is held.
using WakeService = std::function<Task<std::shared_ptr<const void>>(std::string service)>;

struct TriggerOptions {
  std::vector<Trigger> triggers;
  kafka::ConnectionOptions kafka;
  /// The `resolver`, `balancer` and `tls` for calls to services.
  http::ClientOptions client = {};
  /// May be null.
  WakeService wake = nullptr;
};

/// Fails with INVALID_ARGUMENT for an invalid topic, reply topic or descriptor set.
Result<> check(const Trigger& trigger);

/// Waits for the broker, creates missing topics, and delivers events until cancelled. Then it lets running deliveries
/// finish and commits their offsets.
Task<> run_triggers(TriggerOptions options);

}  // namespace skerry::events::internal
