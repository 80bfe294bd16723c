// SPDX-License-Identifier: Apache-2.0
//
// Subscription options and the context passed to event handlers. A handler has one of two signatures, and may
// omit the EventContext:
//
//   Task<>(OrderAccepted, EventContext, sql::Transaction&)     does all its work in that transaction
//   Task<>(OrderAccepted, EventContext)                        calls other services, waits, or needs no database
//
// With a transaction, the event takes effect exactly once: the inbox row, the aggregate's position and the handler's
// writes commit together. Without one, the handler runs at least once. Put work that must happen only once in your own
// transaction, and start it with claim():
//
//   Task<> charge(ChargeRequested request, events::EventContext context) {
//     const Receipt receipt = co_await cards.charge(context.event().id, request.amount_cents());   // idempotent
//     co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
//       if (!co_await context.claim(tx)) co_return;                     // another instance was faster
//       co_await outbox.publish(tx, charged(receipt), request.order_id());
//     });
//   }
//
// A failed attempt (an error, a panic, or exceeding SubscribeOptions::handler_limit) is retried after a delay. After
// the last attempt, or immediately after a permanent error, the event becomes a dead letter
// (skerry/events/dead_letters.h). Later events with the same key then continue, unless the subscription holds the key.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/events/cloud_event.h"
#include "skerry/events/dead_letter.h"
#include "skerry/resilience/backoff.h"
#include "skerry/sql/options.h"
#include "skerry/sql/transaction.h"

namespace skerry::events {

/// The retry options of a subscription. By default, each delay is random between 50% and 100% of a bound that starts at
/// `first` and doubles up to `max`. A skerry::RetryPolicy converts to this type implicitly.
struct RetryPolicy {
  std::uint32_t max_attempts = 8;
  std::chrono::milliseconds first{100};
  std::chrono::milliseconds max{30'000};
  /// Non-retryable errors: the event becomes a dead letter immediately.
  std::vector<Code> permanent = {Code::kInvalidArgument, Code::kUnimplemented};
  /// For this long after an event first fails with UNAVAILABLE, an overload or a full disk, such failures are retried
  /// without using up max_attempts, so that the outage of a dependency makes no dead letters. Zero counts them like
  /// other errors. The time starts again after a restart or a rebalance. No attempt is counted either while the
  /// service's database or the broker is down.
  std::chrono::milliseconds unavailable_timeout = std::chrono::hours(1);
  /// The growth and the random share of the delay; see BackoffPolicy.
  double factor = 2;
  double jitter = 0.5;

  /// Copies the attempts and the backoff, rounding delays up to milliseconds. Other fields keep their defaults.
  static RetryPolicy from_policy(int attempts, const BackoffPolicy& backoff);

  friend bool operator==(const RetryPolicy&, const RetryPolicy&) = default;
};

/// How the events of one aggregate (a source and a subject) are ordered, on top of Kafka's order within a partition.
/// An event without a subject has its key as the subject. The events of a source that have neither form one aggregate.
enum class Ordering : std::uint8_t {
  /// In arrival order, one at a time per key.
  kAsReceived,
  /// By CloudEvent::sequence. An event at or below the last version is dropped as stale. An early event is parked until
  /// the gap before it is filled. Events without a sequence are handled in arrival order.
  kBySequence,
  /// By CloudEvent::time, for events that carry the full state. An event older than the last one is dropped as stale.
  kByTime,
};

/// What happens to later events with the same key as a dead letter.
enum class AfterDeadLetter : std::uint8_t {
  /// They are handled normally.
  kGoOn,
  /// They also become dead letters, without being handled, until all the key's dead letters are redriven or discarded.
  /// This preserves their order: a redriven letter dies again while an earlier one of its key is unresolved. Redriving
  /// all letters also handles those that die meanwhile, from copies of the key's latest 10,000 events. Needs a
  /// database.
  kHoldKey,
};

/// What happens to an event whose type has no handler for the topic and group.
enum class UnknownType : std::uint8_t { kDeadLetter, kIgnore };

/// What a replay (skerry/events/replays.h) does with the events that the group has handled before.
enum class OnReplay : std::uint8_t {
  /// Skips them. The replay handles only what the inbox does not know.
  kSkipHandled,
  /// Runs the handler again, with EventContext::is_replay(). What it publishes, schedules or cancels is dropped.
  /// Its calls, which carry the baggage entry `skerry.replay`, and its sagas and tasks happen again. Repeats follow the
  /// order of the partition, whatever the Ordering. With a database, each event is repeated once, even if the topic
  /// holds duplicates or the process crashes.
  kHandleAgain,
  /// Runs the handler again and publishes its events too.
  kHandleAndPublishAgain,
};

/// The options for one topic and group. Every subscribe() call for that pair must pass equal options.
struct SubscribeOptions {
  RetryPolicy retry = {};
  Ordering ordering = Ordering::kAsReceived;
  AfterDeadLetter after_dead_letter = AfterDeadLetter::kGoOn;
  UnknownType unknown_type = UnknownType::kDeadLetter;
  /// The timeout of one attempt. When it expires, the handler is cancelled and the attempt fails.
  std::chrono::milliseconds handler_limit{30'000};
  /// How many early events are parked per aggregate, and how long the oldest may wait. Beyond either limit, the gap is
  /// skipped and reported: the parked events are handled in order, and missing events that arrive later become dead
  /// letters.
  std::size_t max_parked = 100;
  std::chrono::milliseconds park_limit{60'000};
  /// Whether a record without CloudEvents headers goes to the topic's only handler instead of becoming a dead letter.
  /// Its position serves as its id. Default: true with Service::subscribe, false with Bus::subscribe.
  std::optional<bool> accept_plain_records = {};
  /// Whether an event that keeps failing for a second leaves its partition and waits in the database, with the later
  /// events of its key behind it. Otherwise it waits in memory and holds back the partition's committed offset.
  /// Attempts, delays and unavailable_timeout then outlast restarts, and delays are rounded up to a second. Each event
  /// costs one more read, and the consumer lag leaves queued events out. An instance without the option still uses the
  /// queue if it finds events there.
  bool retry_queue = false;
  /// A partition is paused while this many of its events are in the retry queue.
  std::size_t max_queued_retries = 100'000;
  OnReplay on_replay = OnReplay::kSkipHandled;
  /// The isolation level of the transaction that a handler is given. The default is the database's. At every level, an
  /// event takes effect once and its key keeps its order. While serializable handlers abort each other, the group
  /// runs fewer of them at once; with kReadCommitted, they wait for each other's locks instead.
  std::optional<sql::Isolation> isolation = {};

  friend bool operator==(const SubscribeOptions&, const SubscribeOptions&) = default;
};

namespace internal {

/// The implementation of an EventContext.
class HandledEvent {
 public:
  HandledEvent() = default;
  HandledEvent(const HandledEvent&) = delete;
  HandledEvent& operator=(const HandledEvent&) = delete;
  virtual ~HandledEvent() = default;

  virtual const CloudEvent& event() const = 0;
  virtual const std::string& key() const = 0;
  virtual const RecordPosition& position() const = 0;
  virtual const std::string& group() const = 0;
  virtual std::uint32_t attempt() const = 0;
  virtual Task<bool> claim(sql::Transaction& tx) const = 0;
  virtual bool is_replay() const { return false; }
};

}  // namespace internal

/// Information about the event being handled. A copyable handle that is valid until the handler's task ends.
class EventContext {
 public:
  /// `handled` must outlive the context.
  explicit EventContext(const internal::HandledEvent& handled) : handled_(&handled) {}

  const CloudEvent& event() const { return handled_->event(); }
  /// The record's key, or an empty string if it has none.
  const std::string& key() const { return handled_->key(); }
  const RecordPosition& position() const { return handled_->position(); }
  const std::string& group() const { return handled_->group(); }
  /// The attempt number, starting at 1. The count survives restarts.
  std::uint32_t attempt() const { return handled_->attempt(); }
  /// True if a replay delivers an event that the group has handled before; see SubscribeOptions::on_replay. Skip
  /// whatever must not happen twice, such as mails and payments.
  bool is_replay() const { return handled_->is_replay(); }

  /// Marks the event as handled when `tx` commits. Returns true if the handler should make its changes in `tx`, and
  /// false if the event was already handled. `tx` must belong to the bus's database and outlive the task. Transactional
  /// handlers need not call this. Errors: FAILED_PRECONDITION if the bus has no database.
  Task<bool> claim(sql::Transaction& tx) const { return handled_->claim(tx); }

 private:
  const internal::HandledEvent* handled_;
};

template <class T>
struct BatchItem {
  T message;
  EventContext context;
};

/// A handler `Task<>(Batch<T>)` or `Task<>(Batch<T>, sql::Transaction&)` gets the events that have arrived during its
/// last call: at most one of each key, and up to BusOptions::max_parallel. If it fails, it gets each of them alone.
/// A lone event does not wait. A batch joins the trace of one of its events, and passes on no baggage.
template <class T>
using Batch = std::vector<BatchItem<T>>;

}  // namespace skerry::events
