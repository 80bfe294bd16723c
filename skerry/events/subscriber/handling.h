// SPDX-License-Identifier: Apache-2.0
//
// Handling is one attempt to handle one event: the ordering check, the handler, and the bookkeeping in the handler's
// transaction.
//
// For either kind of handler, the event counts as handled when a transaction commits that adds (source, id) to the
// inbox, advances the aggregate's position, and deletes the parked copy. Without a database, none of this is stored and
// the handler is called for every delivery. On a server, the attempt count and the parked copy are deleted afterwards,
// since handlers that read those small tables would abort each other. A leftover is harmless: the inbox is asked first.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "skerry/events/inbox.h"
#include "skerry/events/internal/erased_handler.h"
#include "skerry/events/subscriber/attempts.h"
#include "skerry/events/subscriber/keyed_dispatcher.h"
#include "skerry/events/subscriber/ordering_guard.h"
#include "skerry/events/subscriber/retry_queue.h"

namespace skerry::events::internal {

/// Takes a topic's records whatever their type and format, in place of typed handlers.
struct RecordHandler {
  /// Returns the event's attributes, or nullopt to pass over the record. An error makes it a dead letter.
  std::function<Result<std::optional<CloudEvent>>(const kafka::Record&)> describe = nullptr;
  std::function<Task<>(const kafka::Record&)> handle = nullptr;
  /// How long a rebalance waits for `handle`, in place of SubscribeOptions::handler_limit.
  std::optional<std::chrono::milliseconds> revoke_limit = {};
};

/// A group's subscription to one topic.
struct TopicSubscription {
  SubscribeOptions options;
  std::map<std::string, ErasedHandler, std::less<>> handlers;  // by type
  RecordHandler records = {};
  /// The types whose events may have only unknown fields, whoever sends them.
  std::set<std::string> types_allowing_new_fields = {};
};

/// Stands in for the handler of an ignored type. The event counts as handled, so that its aggregate's order advances.
inline ErasedHandler ignoring_handler(std::string type, bool transactional) {
  return {.type = std::move(type),
          .transactional = transactional,
          .handle = [](EventContext, sql::Transaction*) -> Task<> { co_return; }};
}

/// A group's state in the service's database.
struct GroupStore {
  GroupStore(sql::Database& of, const std::string& group)
      : database(of),
        inbox(of),
        ordering(group),
        skipped(group + " skipped"),
        attempts(group),
        held_keys(group),
        retries(of, group) {}
  Task<> create_tables();

  sql::Database& database;
  const std::shared_ptr<durable::Housekeeping> housekeeping = durable::Housekeeping::of(database);
  Inbox inbox;
  OrderingGuard ordering;
  /// Its positions are the last sequence of each aggregate that was skipped as missing.
  OrderingGuard skipped;
  Attempts attempts;
  HeldKeys held_keys;
  RetryQueue retries;
};

/// The outcome of a delivery.
enum class Fate : std::uint8_t { kHandled, kDuplicate, kStale, kParked, kDead, kPassedOver, kReplayed };
/// "handled", "duplicate" ...
std::string_view fate_name(Fate fate);

/// All referenced objects must outlive the Handling.
struct HandlingParts {
  const std::string& group;
  GroupStore* store = nullptr;  // null without a database
  const SubscribeOptions& options;
  const ErasedHandler& handler;
  const Delivery& delivery;
  bool allows_new_fields = false;  // see check_data_fits
};

class Handling final : public HandledEvent {
 public:
  Handling(HandlingParts parts, CloudEvent event, std::optional<Redrive> redrive);

  const CloudEvent& event() const override { return event_; }
  const std::string& key() const override { return key_; }
  const RecordPosition& position() const override { return position_; }
  const std::string& group() const override { return parts_.group; }
  std::uint32_t attempt() const override { return attempt_ + parts_.delivery.waits; }
  Task<bool> claim(sql::Transaction& tx) const override;
  bool is_replay() const override { return parts_.delivery.repeated; }

  /// Checks that the event is due, and counts the attempt up front if required. Returns false if there is nothing left
  /// to do: the event is a duplicate, is stale or was parked.
  Task<bool> begin();
  /// True after begin() if the event's last attempt was interrupted. This one is not counted until begin_alone().
  bool must_run_alone() const { return must_run_alone_; }
  /// Precondition: no other handler runs until this attempt has ended.
  Task<> begin_alone();
  /// Runs the handler. Precondition: begin() returned true.
  Task<> run();
  /// The same for events of one type and different keys, in one call of the handler. Precondition: can_join_batch().
  static Task<> run_together(std::vector<Handling*> batch);
  bool can_join_batch() const;
  /// Call it when the event is done.
  Task<> forget_attempts() const;
  /// Whether aborted transactions took a good part of the time since `started`.
  bool was_slowed_by_conflicts(Moment started) const;
  /// Records in one transaction that the event was dead-lettered. The event must already have been due.
  /// `copy` is stored with the hold; see HeldKeys.
  Task<> record_death(bool hold_key, std::optional<kafka::Record> copy);

  /// For an event without a subject, the key names the aggregate.
  AggregateKey aggregate() const;
  const SubscribeOptions& options() const { return parts_.options; }
  /// The number of this attempt among those that count towards RetryPolicy::max_attempts.
  std::uint32_t counted_attempt() const { return attempt_; }
  /// True if the last attempt was interrupted while other events were running, which may have been the cause.
  bool was_bystander() const { return interruptions_ == 1; }
  /// True while a failure of run() is the handler's own and counts as an attempt.
  bool in_handler() const { return in_handler_; }
  Fate fate() const { return is_replay() && progress_.fate == Fate::kHandled ? Fate::kReplayed : progress_.fate; }
  /// True if the gap before the event was skipped.
  bool gave_up_gap() const { return progress_.gave_up_gap; }
  /// True if the event is stale because it was missing for too long.
  bool is_late() const { return progress_.fate == Fate::kStale && progress_.was_skipped; }
  /// The parked event that is due now that this one is done.
  Task<std::optional<kafka::Record>> take_released();

 private:
  /// A transaction's results. Valid only once the transaction is durable.
  struct Progress {
    AggregatePosition position;
    Fate fate = Fate::kHandled;
    bool claimed = false;
    bool gave_up_gap = false;
    bool was_skipped = false;
    std::optional<kafka::Record> released;
    bool has_deferred_release = false;
  };

  bool ordered() const;
  std::string replay_consumer() const;
  /// The name under which the inbox records this delivery.
  std::string consumer() const { return is_replay() ? replay_consumer() : parts_.group; }
  Verdict judge(const AggregatePosition& position) const;
  Task<> enter_order(sql::Transaction& tx) const;
  Task<bool> turn_away(sql::Transaction& tx) const;
  Task<> unpark(sql::Transaction& tx) const;
  Task<> unpark_shared(sql::Transaction& tx) const;
  Task<> leave_order(sql::Transaction& tx) const;
  static Task<> call_handler(std::vector<Handling*> batch, sql::Transaction* tx);
  bool has_attempt_count() const;
  Task<bool> is_clear() const;
  Task<> count_attempt(bool alone);

  const HandlingParts parts_;
  const CloudEvent event_;
  const std::string key_;
  const RecordPosition position_;
  const std::optional<Redrive> redrive_;
  std::uint32_t attempt_;
  std::uint32_t interruptions_ = 0;
  bool must_run_alone_ = false;
  bool in_handler_ = false;
  bool reports_conflicts_ = false;  // one event speaks for its batch
  // Changed by claim(), which handlers call on a const context.
  mutable Progress progress_;
  mutable std::optional<Moment> first_claim_;
  mutable Moment last_claim_;
};

}  // namespace skerry::events::internal
