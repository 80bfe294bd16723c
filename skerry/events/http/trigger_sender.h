// SPDX-License-Identifier: Apache-2.0
//
// TriggerSender makes one attempt to deliver an event to a trigger's endpoint, and publishes the reply.
#pragma once

#include <memory>

#include "skerry/async/sync.h"
#include "skerry/events/http/protobuf_types.h"
#include "skerry/events/internal/event_publisher.h"
#include "skerry/events/internal/trigger.h"
#include "skerry/http/client.h"

namespace skerry::events::internal {

/// How many replies to replies may follow an event. Ends a loop of functions that answer each other.
inline constexpr int kMaxReplyHops = 255;

bool matches_filter(const Trigger& trigger, const Envelope& event);

/// Thread-safe.
class TriggerSender {
 public:
  /// `types` and `publisher` must outlive the sender. Precondition: check(trigger) succeeds.
  TriggerSender(Trigger trigger, const TriggerOptions& options, ProtobufTypes& types, EventPublisher& publisher);

  const Trigger& trigger() const { return trigger_; }
  /// Fails with UNAVAILABLE if the endpoint has not seen the event, and with FAILED_PRECONDITION or INVALID_ARGUMENT if
  /// a retry cannot help.
  Task<> deliver(Envelope event);

 private:
  http::Request make_request(Envelope event) const;
  Task<std::vector<Envelope>> exchange(http::Request request);
  Task<> publish_replies(std::vector<Envelope> replies, int hops);

  const Trigger trigger_;
  const WakeService wake_;
  const std::shared_ptr<const ProtobufSchema> descriptors_;
  ProtobufTypes& types_;
  EventPublisher& publisher_;
  http::Client client_;
  Semaphore slots_;
};

}  // namespace skerry::events::internal
