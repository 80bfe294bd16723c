// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/subscriber/handling.h"

#include <utility>

#include "skerry/base/clock.h"
#include "skerry/base/utf8.h"
#include "skerry/events/storage/record_storage.h"
#include "skerry/events/subscriber/data_fit.h"
#include "skerry/events/subscriber/plain_record.h"

namespace skerry::events::internal {

std::string_view fate_name(Fate fate) {
  constexpr std::string_view kNames[] = {"handled", "duplicate", "stale", "parked", "dead", "passed_over", "replayed"};
  return kNames[static_cast<std::size_t>(fate)];
}

Task<> GroupStore::create_tables() {
  co_await inbox.create_tables();
  co_await OrderingGuard::create_tables(database);
  co_await Attempts::create_tables(database);
  co_await HeldKeys::create_tables(database);
  co_await RetryQueue::create_tables(database);
}

Handling::Handling(HandlingParts parts, CloudEvent event, std::optional<Redrive> redrive)
    : parts_(parts),
      event_(std::move(event)),
      key_(parts.delivery.record.key.value_or("")),
      position_(position_of(parts.delivery.record)),
      redrive_(std::move(redrive)),
      attempt_(parts.delivery.attempts + 1) {}

// A redrive or a replay is an operator's decision, so the event is handled even after later versions.
bool Handling::ordered() const { return !redrive_ && !is_replay() && is_ordered(parts_.options.ordering, event_); }

// Each replay has its own entries in the inbox, so that it too handles an event once.
std::string Handling::replay_consumer() const { return parts_.group + " replay " + parts_.delivery.replay; }

AggregateKey Handling::aggregate() const {
  std::string subject = event_.subject.empty() ? key_ : event_.subject;
  if (subject.size() > kMaxAttributeBytes || subject.contains('\0') || !is_utf8(subject)) {
    // A control character keeps it apart from real subjects.
    subject = fmt::format("\t{}", key_hash(subject));
  }
  return {.topic = position_.topic, .source = event_.source, .subject = std::move(subject)};
}

Verdict Handling::judge(const AggregatePosition& position) const {
  const Verdict verdict = internal::judge(parts_.options.ordering, position, event_);
  return verdict == Verdict::kEarly && parts_.delivery.gap_given_up ? Verdict::kDue : verdict;
}

// Locks the aggregate. The transaction may be a retry, so the results of one that did not commit are dropped.
Task<> Handling::enter_order(sql::Transaction& tx) const {
  if (!progress_.claimed) {
    progress_.gave_up_gap = false;
    progress_.released.reset();
    progress_.has_deferred_release = false;
  }
  if (ordered()) progress_.position = co_await parts_.store->ordering.lock_position(tx, aggregate());
}

// Returns true if the handler must be skipped; all bookkeeping is then already done.
Task<bool> Handling::turn_away(sql::Transaction& tx) const {
  const GroupStore& store = *parts_.store;
  co_await enter_order(tx);
  if (ordered()) {
    const Verdict verdict = judge(progress_.position);
    if (verdict == Verdict::kEarly) {
      co_await store.ordering.park(tx, aggregate(), *event_.sequence, parts_.delivery.record);
      co_await unpark_shared(tx);
      progress_.fate = Fate::kParked;
      co_return true;
    }
    if (verdict == Verdict::kStale) {
      const bool handled = co_await Inbox::was_handled(tx, consumer(), event_.source, event_.id);
      co_await unpark(tx);
      progress_.fate = handled ? Fate::kDuplicate : Fate::kStale;
      if (!handled && parts_.options.ordering == Ordering::kBySequence && parts_.delivery.replay.empty()) {
        const AggregatePosition skipped = co_await store.skipped.position(tx, aggregate());
        progress_.was_skipped = skipped.sequence > 0 && *event_.sequence <= skipped.sequence;
      }
      co_return true;
    }
  }
  co_return false;
}

Task<> Handling::unpark(sql::Transaction& tx) const {
  if (!parts_.delivery.parked) co_return;
  co_await parts_.store->ordering.unpark(tx, aggregate(), *event_.sequence);
  co_await unpark_shared(tx);
}

// Older versions parked the events without a subject in one aggregate, whatever their keys.
Task<> Handling::unpark_shared(sql::Transaction& tx) const {
  if (!parts_.delivery.parked || !event_.subject.empty() || key_.empty()) co_return;
  const OrderingGuard& ordering = parts_.store->ordering;
  const AggregateKey shared{.topic = position_.topic, .source = event_.source, .subject = {}};
  const std::optional<kafka::Record> record = co_await ordering.parked(tx, shared, *event_.sequence);
  if (record && record->key == key_) co_await ordering.unpark(tx, shared, *event_.sequence);
}

// The event is done: advances its aggregate and deletes the state stored for it. Follows enter_order().
Task<> Handling::leave_order(sql::Transaction& tx) const {
  const GroupStore& store = *parts_.store;
  if (ordered()) {
    const AggregatePosition position = progress_.position;
    if (parts_.options.ordering == Ordering::kBySequence) {
      progress_.gave_up_gap = *event_.sequence > position.sequence + 1;
      const AggregatePosition skipped{.sequence = *event_.sequence - 1};
      if (progress_.gave_up_gap) co_await store.skipped.set_position(tx, aggregate(), skipped);
    }
    co_await store.ordering.set_position(tx, aggregate(), advanced(parts_.options.ordering, position, event_));
    // On a server, reading the small table of parked events would hold up or abort whoever else uses it.
    const bool may_release = parts_.options.ordering == Ordering::kBySequence;
    progress_.has_deferred_release = may_release && tx.engine() != sql::Engine::kSqlite;
    if (!progress_.has_deferred_release || progress_.fate == Fate::kDead) co_await unpark(tx);
    if (may_release && !progress_.has_deferred_release)
      progress_.released = co_await store.ordering.parked(tx, aggregate(), *event_.sequence + 1);
  }
  if (has_attempt_count() && (tx.engine() == sql::Engine::kSqlite || progress_.fate == Fate::kDead)) {
    const durable::Statements removals = store.attempts.removal_of(position_);
    for (const sql::Statement& one : removals) co_await tx.execute(one.sql, one.arguments);
  }
}

bool Handling::has_attempt_count() const {
  return parts_.store != nullptr &&
         (parts_.delivery.suspect || parts_.delivery.attempts > 0 || parts_.delivery.obstacles > 0);
}

Task<> Handling::forget_attempts() const {
  if (!has_attempt_count() || parts_.store->database.engine() == sql::Engine::kSqlite ||
      progress_.fate == Fate::kParked)
    co_return;
  co_await parts_.store->housekeeping->leave(parts_.store->attempts.removal_of(position_));
}

// Each run of a transaction's body claims the event.
bool Handling::was_slowed_by_conflicts(Moment started) const {
  return reports_conflicts_ && first_claim_ && 4 * (last_claim_ - *first_claim_) > steady_now() - started;
}

Task<std::optional<kafka::Record>> Handling::take_released() {
  if (!std::exchange(progress_.has_deferred_release, false)) co_return std::exchange(progress_.released, std::nullopt);
  // After a failure, the next sweep finds either event.
  sql::Database& database = parts_.store->database;
  if (parts_.delivery.parked && progress_.fate != Fate::kDead)
    (void)co_await database.transaction(durable::apart(), [this](sql::Transaction& tx) { return unpark(tx); }).result();
  auto next = co_await parts_.store->ordering.parked(database, aggregate(), *event_.sequence + 1).result();
  co_return std::move(next).value_or(std::nullopt);
}

Task<bool> Handling::claim(sql::Transaction& tx) const {
  if (parts_.store == nullptr)
    co_await Error::failed_precondition("EventContext::claim() requires BusOptions::database");
  last_claim_ = steady_now();
  if (!first_claim_) first_claim_ = last_claim_;
  if (co_await turn_away(tx)) co_return false;
  const bool first = co_await parts_.store->inbox.claim(tx, consumer(), event_.source, event_.id);
  if (first && !is_replay() && !parts_.delivery.replay.empty()) {
    (void)co_await parts_.store->inbox.claim(tx, replay_consumer(), event_.source, event_.id);
  }
  co_await leave_order(tx);
  if (redrive_) co_await parts_.store->held_keys.release(tx, key_, redrive_->died);
  progress_.fate = first ? Fate::kHandled : Fate::kDuplicate;
  if (!first) co_return false;
  tx.on_commit([this] { progress_.claimed = true; });
  co_return true;
}

// A read-only precheck that avoids needlessly starting a slow handler or counting an attempt.
Task<bool> Handling::is_clear() const {
  sql::Database& database = parts_.store->database;
  if (co_await Inbox::was_handled(database, consumer(), event_.source, event_.id)) {
    progress_.fate = Fate::kDuplicate;
    co_return false;
  }
  if (!ordered()) co_return true;
  const AggregatePosition position = co_await parts_.store->ordering.position(database, aggregate());
  co_return judge(position) == Verdict::kDue;
}

Task<bool> Handling::begin() {
  if (parts_.store == nullptr) co_return true;
  if (parts_.handler.transactional && !parts_.delivery.suspect) co_return true;
  if (!co_await is_clear()) {
    const bool away =
        co_await parts_.store->database.transaction(durable::apart(), [this](sql::Transaction& tx) -> Task<bool> {
          if (co_await turn_away(tx)) co_return true;
          const bool handled = co_await Inbox::was_handled(tx, consumer(), event_.source, event_.id);
          if (handled && redrive_) co_await parts_.store->held_keys.release(tx, key_, redrive_->died);
          co_return handled;
        });
    if (away) co_return false;
  }
  if (parts_.delivery.suspect) co_await count_attempt(false);
  co_return true;
}

Task<> Handling::begin_alone() { return count_attempt(true); }

Task<> Handling::count_attempt(bool alone) {
  const auto started =
      co_await parts_.store->attempts.start(parts_.store->database, *parts_.store->housekeeping, position_, alone);
  must_run_alone_ = !started;
  if (!started) co_return;
  attempt_ = started->attempt;
  interruptions_ = started->interruptions;
}

Task<> Handling::call_handler(std::vector<Handling*> batch, sql::Transaction* tx) {
  if (batch.empty()) co_return;
  const ErasedHandler& handler = batch.front()->parts_.handler;
  std::vector<EventContext> contexts;
  for (Handling* one : batch) {
    one->in_handler_ = true;
    if (handler.schema != nullptr && one->event_.format == handler.format)
      co_await check_data_fits(*handler.schema, one->event_, is_plain(one->parts_.delivery.record),
                               one->parts_.allows_new_fields);
    contexts.emplace_back(*one);
  }
  Task<> call =
      batch.size() == 1 ? handler.handle(contexts.front(), tx) : handler.handle_batch(std::move(contexts), tx);
  co_await std::move(call);
  for (Handling* one : batch) one->in_handler_ = false;
}

// An event that has failed must not fail the next batch, and a replay may silence what its task publishes.
bool Handling::can_join_batch() const {
  return parts_.handler.handle_batch && !is_replay() && attempt() == 1 && parts_.delivery.obstacles == 0;
}

Task<> Handling::run() { return run_together({this}); }

Task<> Handling::run_together(std::vector<Handling*> batch) {
  const HandlingParts& parts = batch.front()->parts_;
  for (Handling* one : batch) {
    one->progress_.fate = Fate::kHandled;
    one->first_claim_.reset();
    one->reports_conflicts_ = one == batch.front();
  }
  const bool is_transactional = parts.store != nullptr && parts.handler.transactional;
  // The handler of a batch that failed may have committed some of its events.
  const auto is_claimed = [](const Handling* one) { return one->progress_.claimed; };
  std::erase_if(batch, is_claimed);
  if (!is_transactional) co_await call_handler(batch, nullptr);
  std::erase_if(batch, is_claimed);
  if (parts.store == nullptr || batch.empty()) co_return;
  const auto options =
      is_transactional ? sql::TransactionOptions{.isolation = parts.options.isolation} : durable::apart();
  co_await parts.store->database.transaction(options, [&](sql::Transaction& tx) -> Task<> {
    std::vector<Handling*> claimed;
    for (Handling* one : batch) {
      one->in_handler_ = false;
      // If the claim is lost, another consumer handled the event concurrently; it is done either way.
      if (co_await one->claim(tx)) claimed.push_back(one);
    }
    if (is_transactional) co_await call_handler(std::move(claimed), &tx);
  });
}

Task<> Handling::record_death(bool hold_key, std::optional<kafka::Record> copy) {
  progress_.fate = Fate::kDead;
  if (parts_.store == nullptr) co_return;
  co_await parts_.store->database.transaction(durable::apart(),
                                              [this, hold_key, &copy](sql::Transaction& tx) -> Task<> {
                                                const HeldKeys& keys = parts_.store->held_keys;
                                                co_await enter_order(tx);
                                                co_await leave_order(tx);
                                                if (redrive_ && !hold_key)
                                                  co_await keys.release(tx, key_, redrive_->died);
                                                if (redrive_ && hold_key)
                                                  co_await keys.move(tx, key_, redrive_->died, position_);
                                                if (hold_key) co_await keys.hold(tx, key_, position_, copy);
                                              });
}

}  // namespace skerry::events::internal
