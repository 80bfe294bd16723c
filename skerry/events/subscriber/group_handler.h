// SPDX-License-Identifier: Apache-2.0
//
// GroupHandler processes one delivery until it is done or needs a retry. It decodes the record, finds the handler for
// its type, runs an attempt in a span, and passes a final failure on as a dead letter
// (skerry/events/bus/dead_letter_writer.h). It may run on any worker.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "skerry/async/sync.h"
#include "skerry/events/replay/replay_format.h"
#include "skerry/events/subscriber/batcher.h"
#include "skerry/events/subscriber/handling.h"
#include "skerry/events/telemetry/metrics.h"
#include "skerry/telemetry/span.h"

namespace skerry::events::internal {

/// The permits of GroupParts::permits. A handler takes one, or all of them to run alone.
inline constexpr std::size_t kAllHandlerPermits = std::size_t{1} << 30;

struct GroupParts {
  std::string group;
  std::map<std::string, TopicSubscription> topics;
  /// Null without a database; outlives the handler.
  GroupStore* store = nullptr;
  /// Sends a dead letter record and waits for Kafka's acknowledgement.
  std::function<Task<>(kafka::Record)> bury;
  /// Outlives the handler.
  EventMetrics* metrics = nullptr;
  /// How long the inbox remembers an event.
  std::chrono::hours inbox_retention{24 * 14};
  /// Resolves the dead letter, if there is one, of a record that this replay has handled. May be null.
  std::function<Task<>(kafka::Record, std::string replay)> resolve_replayed = nullptr;
  /// See SchemaCheck::is_of_extended_type. May be null.
  std::function<Task<bool>(const EventSchema*, const kafka::Record*, const CloudEvent*)> is_of_extended_type = nullptr;
  /// Shared by the groups of a bus, since a handler that ends the process interrupts them all.
  std::shared_ptr<Semaphore> permits = std::make_shared<Semaphore>(kAllHandlerPermits);
};

/// The result of one delivery attempt.
struct Outcome {
  Delivery delivery;
  /// The delay before the retry, or nullopt if the delivery is done.
  std::optional<std::chrono::nanoseconds> pause;
  /// The parked or held event that is due now.
  std::optional<kafka::Record> released;
  /// The key's next event in the retry queue.
  std::optional<kafka::Record> next_queued = {};
};

class GroupHandler {
 public:
  explicit GroupHandler(GroupParts parts);
  GroupHandler(const GroupHandler&) = delete;
  GroupHandler& operator=(const GroupHandler&) = delete;

  const GroupParts& parts() const { return parts_; }
  /// Never fails; a handler panic counts as a failed attempt. Cancellation leaves the delivery unfinished.
  Task<Outcome> handle(Delivery delivery);
  /// Returns the outcome for a delivery that has to wait for the database.
  Outcome postpone(Delivery delivery, const Error& error);

 private:
  /// A failed attempt.
  struct Failure {
    Error error;
    bool of_handler = true;
    bool at_once = false;  // no further attempt
    DeadReason reason = DeadReason::kFailed;
  };
  struct Step {
    std::optional<std::chrono::nanoseconds> pause;
    std::optional<kafka::Record> released;
  };

  // The delivery lives in handle()'s frame and is modified in place.
  Task<Step> process(Delivery& delivery);
  Task<Step> process_event(Delivery& delivery, CloudEvent event, std::optional<Redrive> redrive);
  Task<std::optional<Fate>> screen_replay(Delivery& delivery, CloudEvent& event, ReplayMark mark, bool redriven);
  Task<Step> process_discard(Delivery& delivery, Redrive redrive);
  Task<ErasedHandler> handler_for(Delivery& delivery, std::string type, std::optional<Redrive> redrive);
  Task<bool> is_held_back(Delivery& delivery, std::optional<Redrive> redrive);
  Task<> resolve_letter(Delivery& delivery);
  Task<std::optional<Step>> attempt(Delivery& delivery, Handling& handling);
  Task<std::optional<Failure>> run_in_turn(Delivery& delivery, Handling& handling, telemetry::Span& span);
  Task<std::optional<Failure>> run_handler(Handling& handling, telemetry::Span& span);
  Failure classified(Failure failure, const SubscribeOptions& options) const;
  Task<std::optional<std::chrono::nanoseconds>> after_failure(Delivery& delivery, Failure failure);
  Task<Step> wait_for_dependency(Delivery& delivery, Error error);
  const SubscribeOptions& options_for(const Delivery& delivery) const;
  bool holds_keys(const Delivery& delivery) const;
  Task<Fate> settle_late(Delivery delivery);
  Task<> write_dead_letter(Delivery& delivery, Handling* handling);
  Step done(const Delivery& delivery, Fate fate, std::optional<kafka::Record> released = std::nullopt);

  const GroupParts parts_;
  /// By topic and type.
  std::map<std::pair<std::string, std::string>, Batcher> batchers_;
};

}  // namespace skerry::events::internal
