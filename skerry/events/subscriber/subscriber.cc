// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/subscriber/subscriber.h"

#include <algorithm>
#include <utility>

#include "skerry/async/select.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/events/dead_letters/retry_topic.h"
#include "skerry/events/subscriber/database_check.h"
#include "skerry/events/subscriber/moved_keys.h"
#include "skerry/events/subscriber/pause_watch.h"
#include "skerry/telemetry/log.h"

namespace skerry::events::internal {
namespace {

constexpr std::chrono::milliseconds kCommitLimit{5'000};
constexpr std::chrono::milliseconds kCommitRetryPause{500};
constexpr std::chrono::milliseconds kReceiveRetryPause{1'000};
constexpr std::chrono::milliseconds kMovedKeyPause{100};
constexpr std::chrono::milliseconds kUnpairedDelay{500};
constexpr std::chrono::milliseconds kMaxKeyLease = std::chrono::hours(24);
// For what precedes the handler, such as waiting for an event that runs alone.
constexpr std::chrono::milliseconds kKeyLeaseMargin{60'000};

bool is_redrive(const Delivery& delivery) {
  return delivery.via || ((delivery.queued || delivery.parked) && delivery.record.header("dlq_redrive") != nullptr);
}

// Such handlers run one at a time. Spreading them over the workers would only add a thread switch to each.
bool handlers_hold_sqlite_writer(const GroupParts& parts) {
  if (parts.store == nullptr || parts.store->database.engine() != sql::Engine::kSqlite) return false;
  return std::ranges::all_of(parts.topics, [](const auto& topic) {
    return std::ranges::all_of(topic.second.handlers, [](const auto& handler) { return handler.second.transactional; });
  });
}

bool ends_subscription(const Error& error) {
  return error.code() == Code::kPermissionDenied || error.code() == Code::kUnauthenticated ||
         error.detail("reason") == kDifferentDatabase;
}

}  // namespace

Subscriber::Subscriber(std::unique_ptr<RecordSource> source, GroupHandler& handler, SubscriberOptions options)
    : source_(std::move(source)),
      handler_(handler),
      options_(std::move(options)),
      on_one_worker_(handlers_hold_sqlite_writer(handler.parts())),
      dispatcher_(options_.limits),
      conflict_limit_(options_.limits.max_parallel),
      gate_(handler, options_.max_in_place_delay),
      replays_(handler.parts()),
      incoming_(1),
      // Sized for every handler plus the commit and the sweep, so that none of them blocks on the loop.
      signals_(options_.limits.max_parallel + 2) {
  const GroupParts& parts = handler.parts();
  for (const auto& [topic, subscription] : parts.topics) {
    std::string name = retry_topic(topic, parts.group);
    if (!parts.topics.contains(name)) original_topics_.emplace(std::move(name), topic);
  }
}

Task<> Subscriber::run(Channel<bool> stop) {
  stop_ = std::move(stop);
  co_await with_scope([this](Scope& scope) -> Task<> {
    scope.go([this] { return feed(); });
    (void)co_await with_scope([this](Scope& handlers) -> Task<> {
      co_await work(handlers);
      const Result<> drained = co_await with_timeout(options_.stop_limit, drain()).result();
      if (!drained) handlers.cancel();
    }).result();
    co_await leave();
  });
  if (failure_) co_await *failure_;
}

// Hands the source's records to the loop until the source is closed.
Task<> Subscriber::feed() {
  for (;;) {
    Result<std::optional<kafka::Incoming>> next = co_await source_->receive().result();
    if (next && !*next) break;
    std::vector<kafka::PartitionOffset> committed;
    if (const auto* assigned = next ? std::get_if<kafka::Assigned>(&**next) : nullptr) {
      auto read = co_await read_commits(assigned->partitions).result();
      if (read) {
        committed = *std::move(read);
      } else {
        next = fail(std::move(read));
      }
      if (!stopping_) co_await gate_.adopt_leftovers();
    }
    if (next) {
      const bool may_pause = std::holds_alternative<kafka::Assigned>(**next) || is_pause_request(**next);
      if (may_pause && options_.pause != nullptr && !stopping_) co_await options_.pause->refresh();
      Received received{.incoming = **std::move(next)};
      received.committed = std::move(committed);
      co_await incoming_.send(std::move(received));
      continue;
    }
    if (ends_subscription(next.error())) {
      co_await incoming_.send(fail(std::move(next)));
      break;
    }
    log::error("a record could not be received",
               {{"group", handler_.parts().group}, {"error", next.error().to_string()}});
    co_await sleep(kReceiveRetryPause);
  }
  incoming_.close();
}

// Without the commits' metadata, the records of a replay that is under way would be taken for new ones.
Task<std::vector<kafka::PartitionOffset>> Subscriber::read_commits(std::vector<kafka::TopicPartition> partitions) {
  for (;;) {
    auto committed = co_await source_->committed(partitions).result();
    if (committed) co_return *std::move(committed);
    if (ends_subscription(committed.error())) co_await committed.error();
    log::warning("the committed offsets could not be read",
                 {{"group", handler_.parts().group}, {"error", committed.error().to_string()}});
    if (stopping_) break;
    co_await sleep(kCommitRetryPause);
  }
  std::vector<kafka::PartitionOffset> none;
  for (kafka::TopicPartition& partition : partitions) none.push_back({std::move(partition), -1});
  co_return none;
}

Task<> Subscriber::work(Scope& scope) {
  next_tick_ = steady_now();
  while (!stopping_) {
    start_sweep(scope);
    start_handlers(scope);
    apply_pauses();
    start_commit(scope);
    co_await wait_for_something(true);
    if (revoked_) cancel_overdue_handlers();
    if (revoked_) co_await finish_revocation();
    if (!revoked_) start_replays();
  }
}

// Finishes running deliveries. Drops queued ones, which are uncommitted and will be redelivered.
Task<> Subscriber::drain() {
  for (const kafka::TopicPartition& partition : dispatcher_.partitions()) dispatcher_.revoke(partition);
  for (auto& [partition, tenure] : tenures_) tenure.announce_end();
  stopping_ = true;
  while (dispatcher_.running() > 0 || committing_ || sweeping_) co_await wait_for_something(false);
}

Task<> Subscriber::leave() {
  co_await commit_now(kCommitLimit);
  if (revoked_) source_->confirm(*revoked_);
  (void)co_await with_scope([this](Scope& scope) -> Task<> {
    scope.go([this] { return source_->close(); });
    for (;;) {
      std::optional<Result<Received>> next = co_await incoming_.receive();
      if (!next || !*next) co_return;
      if (const auto* revoked = std::get_if<kafka::Revoked>(&(*next)->incoming)) source_->confirm(*revoked);
    }
  }).result();
}

Task<> Subscriber::wait_for_something(bool accept) {
  std::optional<Result<Received>> next;
  std::optional<Signal> signal;
  std::optional<bool> stop;
  // A nil channel's case is never chosen.
  const auto incoming = accept && !revoked_ ? incoming_ : Channel<Result<Received>>();
  const auto stopping = accept ? stop_ : Channel<bool>();
  const auto now = steady_now();
  const std::size_t chosen =
      co_await select(signals_.on_receive(signal), incoming.on_receive(next), stopping.on_receive(stop),
                      after(std::max(next_wake() - now, Moment::duration::zero())));
  if (chosen == 0) {
    take_in(*std::move(signal));
  } else if (chosen == 1) {
    if (next && *next) {
      take_in(**std::move(next));
    } else {
      if (next) failure_ = std::move(*next).error();
      stopping_ = true;
    }
  } else if (chosen == 2) {
    stopping_ = true;
  }
}

Moment Subscriber::next_wake() const {
  if (stopping_) return Moment::max();
  Moment wake = std::min(next_tick_, cancel_handlers_at_);
  if (const auto retry = dispatcher_.next_retry(); retry && !is_paused()) wake = std::min(wake, *retry);
  if (!to_commit_.empty() && !committing_) wake = std::min(wake, std::max(next_commit_, commit_round_));
  return wake;
}

bool Subscriber::is_paused() const { return options_.pause != nullptr && options_.pause->is_paused(); }

bool Subscriber::is_pause_request(const kafka::Incoming& incoming) const {
  const auto* record = std::get_if<kafka::Record>(&incoming);
  return record != nullptr && options_.pause != nullptr && record->topic == options_.pause->topic();
}

// True if another member may be at work on the delivery's key.
bool Subscriber::must_wait(const Delivery& delivery) const {
  if (delivery.parked || delivery.queued || delivery.via) return false;
  return options_.moved_keys != nullptr && options_.moved_keys->must_wait(delivery.record);
}

// False for a redrive whose partition of the original topic this member lacks. The partitions of the two topics pair up
// only once the group knows that they are equally many.
bool Subscriber::check_pairing(const Delivery& delivery, Moment now) {
  if (!delivery.via || !delivery.record.key) return true;
  if (dispatcher_.assigned({delivery.record.topic, delivery.via->partition})) return true;
  if (!unpaired_since_) unpaired_since_ = now;
  if (now - *unpaired_since_ < options_.unpaired_report_interval) return false;
  unpaired_since_ = now;
  log::error(
      "a redrive waits because another instance has its key; give the topic and its retry topic equally many "
      "partitions, or run one instance",
      {{"position", delivery.via->to_string()}, {"group", handler_.parts().group}});
  return false;
}

void Subscriber::start_handlers(Scope& scope) {
  if (is_paused()) return;
  const Moment now = steady_now();
  Runtime& runtime = Runtime::current();
  while (std::optional<Delivery> delivery = dispatcher_.take(now, conflict_limit_.value())) {
    if (must_wait(*delivery)) {
      dispatcher_.retry(*std::move(delivery), now + kMovedKeyPause);
      continue;
    }
    Worker& worker = on_one_worker_ ? *Worker::current() : runtime.worker(delivery->lane % runtime.worker_count());
    Tenure* const tenure = &tenures_[delivery->origin()];
    const bool paired = check_pairing(*delivery, now);
    scope.go_on(
        worker, [this, tenure, paired](Delivery taken) { return run_handler(std::move(taken), tenure, paired); },
        *std::move(delivery));
  }
}

Task<Outcome> Subscriber::handle_redrive(Delivery delivery, bool paired) {
  Result<bool> forwarded = false;
  if (options_.forward) forwarded = co_await options_.forward(delivery.record, delivery.origin().partition).result();
  // Running it here could overlap its key, and waiting could block the very events that it waits for.
  if (!forwarded && forwarded.error().code() == Code::kFailedPrecondition) {
    delivery.condemned = Condemned{.reason = DeadReason::kFailed, .error = forwarded.error().message()};
    delivery.admitted = true;
    co_return co_await handle_here(std::move(delivery));
  }
  if (!forwarded) co_return handler_.postpone(std::move(delivery), forwarded.error());
  if (*forwarded) co_return Outcome{.delivery = std::move(delivery), .pause = {}, .released = {}};
  if (!paired) co_return Outcome{.delivery = std::move(delivery), .pause = kUnpairedDelay, .released = {}};
  co_return co_await handle_here(std::move(delivery));
}

Task<Outcome> Subscriber::handle_here(Delivery delivery) {
  const GroupParts& parts = handler_.parts();
  const bool may_overlap = (delivery.parked || is_redrive(delivery)) && delivery.record.key && parts.store != nullptr &&
                           parts.topics.at(delivery.record.topic).options.ordering == Ordering::kBySequence;
  return may_overlap ? handle_leased(std::move(delivery)) : gate_.handle(std::move(delivery));
}

// A parked event stays with its partition when its key moves, and no sequence keeps a redrive from running beside it.
// The lease covers one attempt, so nobody waits for an event that is itself waiting.
Task<Outcome> Subscriber::handle_leased(Delivery delivery) {
  Result<bool> needed = is_redrive(delivery);
  if (!*needed && options_.looks_moved) needed = co_await options_.looks_moved(delivery.record).result();
  if (!needed.value_or(true)) co_return co_await gate_.handle(std::move(delivery));
  GroupStore& store = *handler_.parts().store;
  const kafka::TopicPartition holder{delivery.record.topic, delivery.origin().partition};
  const std::string key = delivery.record.key.value_or("");
  const auto handler_limit = handler_.parts().topics.at(holder.topic).options.handler_limit;
  const auto duration = std::min(handler_limit, kMaxKeyLease) + kKeyLeaseMargin;
  const Result<bool> leased = co_await store.ordering.lease_key(store.database, holder, key, duration).result();
  if (!leased) co_return handler_.postpone(std::move(delivery), leased.error());
  if (!*leased) co_return Outcome{.delivery = std::move(delivery), .pause = kMovedKeyPause, .released = {}};
  Outcome outcome = co_await gate_.handle(std::move(delivery));
  // After a failure, the lease expires.
  (void)co_await store.ordering.end_lease(store.database, holder, key).result();
  co_return outcome;
}

Task<> Subscriber::run_handler(Delivery delivery, Tenure* tenure, bool paired) {
  Signal signal = Cancelled{delivery.lane};
  delivery.tenure = tenure;
  (void)co_await with_scope([&](Scope& scope) -> Task<> {
    tenure->enter(scope);
    const Defer leave([&] { tenure->leave(scope); });
    const bool follows_key = delivery.via && delivery.record.key && !delivery.condemned;
    Task<Outcome> handling =
        follows_key ? handle_redrive(std::move(delivery), paired) : handle_here(std::move(delivery));
    Outcome outcome = co_await std::move(handling);
    signal = Handled{std::move(outcome)};
  }).result();
  co_await signals_.send(std::move(signal));
}

void Subscriber::start_commit(Scope& scope) {
  gather_commits();
  const Moment now = steady_now();
  if (committing_ || to_commit_.empty() || now < std::max(next_commit_, commit_round_)) return;
  handled_since_commit_ = 0;
  committing_ = true;
  lost_in_commit_.clear();
  next_commit_ = now + options_.commit_interval;
  scope.go([this](std::vector<kafka::PartitionOffset> taken) { return run_commit(std::move(taken)); }, take_commits());
}

Task<> Subscriber::run_commit(std::vector<kafka::PartitionOffset> offsets) {
  Result<> result = co_await with_timeout(kCommitLimit, source_->commit(offsets)).result();
  co_await flush_housekeeping();
  co_await signals_.send(Committed{.offsets = std::move(offsets), .result = std::move(result)});
}

// Usually the checkpoint's commit has carried everything. What fails here is pruned later.
Task<> Subscriber::flush_housekeeping() {
  if (GroupStore* store = handler_.parts().store)
    (void)co_await with_timeout(kCommitRetryPause, store->housekeeping->commit()).result();
}

void Subscriber::start_sweep(Scope& scope) {
  const Moment now = steady_now();
  if (now < next_tick_) return;
  next_tick_ = now + options_.tick;
  conflict_limit_.tick();
  if (options_.on_tick) options_.on_tick();
  const std::vector<kafka::PartitionLag> lags = source_->lag();
  pass_markers(lags);
  set_gauges(lags);
  if (sweeping_ || is_paused() || handler_.parts().store == nullptr) return;
  std::vector<kafka::TopicPartition> partitions = dispatcher_.partitions();
  std::erase_if(partitions, [&](const kafka::TopicPartition& partition) {
    const auto topic = handler_.parts().topics.find(partition.topic);
    if (topic == handler_.parts().topics.end()) return true;
    return topic->second.options.ordering != Ordering::kBySequence && !gate_.uses_queue(partition.topic);
  });
  if (partitions.empty()) return;
  sweeping_ = true;
  retries_since_sweep_ = 0;
  scope.go([this](std::vector<kafka::TopicPartition> taken) { return run_sweep(std::move(taken)); },
           std::move(partitions));
}

Task<bool> Subscriber::has_waiting_events() {
  return handler_.parts().store->database.exactly_one<bool>(
      "select exists (select 1 from skerry_parked where consumer = ?1) or exists (select 1 from skerry_retries where "
      "consumer = ?1)",
      handler_.parts().group);
}

// After a failure, the next sweep tries again.
Task<> Subscriber::run_sweep(std::vector<kafka::TopicPartition> partitions) {
  Swept swept;
  co_await flush_housekeeping();
  const bool may_have_any = (co_await has_waiting_events().result()).value_or(true);
  for (const kafka::TopicPartition& partition : partitions) {
    const SubscribeOptions& options = handler_.parts().topics.at(partition.topic).options;
    if (options.ordering == Ordering::kBySequence) (void)co_await sweep_parked(partition, may_have_any, swept).result();
    if (gate_.uses_queue(partition.topic)) (void)co_await sweep_retries(partition, may_have_any, swept).result();
  }
  co_await signals_.send(std::move(swept));
}

Task<> Subscriber::sweep_parked(kafka::TopicPartition partition, bool may_have_any, Swept& swept) {
  const GroupParts& parts = handler_.parts();
  std::int64_t count = 0;
  if (may_have_any) count = co_await parts.store->ordering.count(parts.store->database, partition);
  const std::string number = std::to_string(partition.partition);
  parts.metrics->parked.with({partition.topic, parts.group, number}).set(static_cast<double>(count));
  if (count == 0) co_return;
  const SubscribeOptions& options = parts.topics.at(partition.topic).options;
  std::vector<Release> found = co_await parts.store->ordering.releases(parts.store->database, partition, options);
  std::ranges::move(found, std::back_inserter(swept.releases));
}

Task<> Subscriber::sweep_retries(kafka::TopicPartition partition, bool may_have_any, Swept& swept) {
  const GroupParts& parts = handler_.parts();
  std::int64_t count = 0;
  if (may_have_any) count = co_await parts.store->retries.count(partition);
  const std::string number = std::to_string(partition.partition);
  parts.metrics->queued_retries.with({partition.topic, parts.group, number}).set(static_cast<double>(count));
  const std::size_t limit = parts.topics.at(partition.topic).options.max_queued_retries;
  swept.queue_is_full[partition] = count > 0 && static_cast<std::size_t>(count) >= limit;
  if (count == 0) co_return;
  const RetryPolicy& retry = parts.topics.at(partition.topic).options.retry;
  co_await parts.store->retries.recall(partition, longest_queued_delay(retry.max));
  std::vector<kafka::Record> due = co_await parts.store->retries.due(partition);
  std::ranges::move(due, std::back_inserter(swept.due_retries));
}

void Subscriber::take_in(Received received) {
  if (is_pause_request(received.incoming)) {
    (void)dispatcher_.pass(position_of(std::get<kafka::Record>(received.incoming)), true);
  } else if (auto* record = std::get_if<kafka::Record>(&received.incoming)) {
    take_record(std::move(*record));
  } else if (const auto* assigned = std::get_if<kafka::Assigned>(&received.incoming)) {
    for (const kafka::TopicPartition& partition : assigned->partitions) dispatcher_.assign(partition);
    for (const kafka::PartitionOffset& committed : received.committed) replays_.assign(committed);
    unpaired_since_.reset();
    next_tick_ = steady_now();  // events parked in these partitions may be due
  } else {
    revoked_ = std::get<kafka::Revoked>(std::move(received.incoming));
    for (const kafka::TopicPartition& partition : revoked_->partitions) {
      dispatcher_.revoke(partition);
      tenures_[partition].announce_end();
    }
    cancel_handlers_at_ = steady_now() + (revoked_->lost ? std::chrono::milliseconds(0) : options_.revoke_limit);
  }
}

void Subscriber::take_record(kafka::Record record) {
  const kafka::TopicPartition where = record.where();
  if (!dispatcher_.assigned(where)) return;
  if (record.offset < dispatcher_.offsets(where).end()) note_rewind(position_of(record));
  if (const auto original = original_topics_.find(record.topic); original != original_topics_.end()) {
    return take_instruction(original->second, std::move(record));
  }
  if (dispatcher_.awaits_first_record(where)) {
    for (const kafka::PartitionLag& lag : source_->lag()) {
      if (lag.partition == where) dispatcher_.note_log_end(where, lag.end);
    }
  }
  replays_.mark(record);
  (void)dispatcher_.push(std::move(record));
}

// Takes a record from the retry topic of `topic`.
void Subscriber::take_instruction(const std::string& topic, kafka::Record record) {
  const std::string& group = handler_.parts().group;
  const RecordPosition position = position_of(record);
  std::optional<ReplayRequest> request = request_in(record, topic, group);
  if (!request) {
    if (std::optional<kafka::Record> original = restore_original(std::move(record), topic, group)) {
      (void)dispatcher_.push(*std::move(original), position);
      return;
    }
    log::warning("skipping an invalid record in a retry topic", {{"position", position.to_string()}, {"group", group}});
    (void)dispatcher_.pass(position, true);
    return;
  }
  const kafka::TopicPartition partition{topic, position.partition};
  ReplayControl::Order order{.request = *std::move(request), .position = position, .timestamp = record.timestamp};
  if (!dispatcher_.assigned(partition)) {
    log::warning("a replay waits for the next rebalance, because another instance has its partition",
                 {{"partition", kafka::to_string(partition)}, {"group", group}});
    (void)dispatcher_.pass(position, false);
  } else if (!replays_.is_new(partition, order)) {
    (void)dispatcher_.pass(position, true);
  } else {
    dispatcher_.revoke(partition);
    dispatcher_.revoke(record.where());
    replay_orders_.emplace(partition, std::move(order));
  }
}

void Subscriber::note_rewind(const RecordPosition& position) {
  const GroupParts& parts = handler_.parts();
  // Replaces any offset of the old log, which would make the partition's next owner skip records.
  to_commit_[{position.topic, position.partition}] = position.offset;
  replays_.forget({position.topic, position.partition});
  parts.metrics->rewinds.with({position.topic, parts.group}).increment();
  log::warning("partition offsets went backwards: the topic was re-created or truncated",
               {{"position", position.to_string()}, {"group", parts.group}});
}

void Subscriber::take_in(Signal signal) {
  if (auto* handled = std::get_if<Handled>(&signal)) return end(std::move(handled->outcome));
  if (const auto* cancelled = std::get_if<Cancelled>(&signal)) return dispatcher_.abandon(cancelled->lane);
  if (auto* swept = std::get_if<Swept>(&signal)) return take_sweep(std::move(*swept));
  auto& committed = std::get<Committed>(signal);
  committing_ = false;
  if (committed.result) return;
  log::warning("offsets could not be committed",
               {{"group", handler_.parts().group}, {"error", committed.result.error().to_string()}});
  for (const kafka::PartitionOffset& lost : committed.offsets) {
    // Reassigned partitions are committed by their new owner.
    if (replays_.owns(lost.partition) && !lost_in_commit_.contains(lost.partition))
      to_commit_.try_emplace(lost.partition, lost.offset);
  }
  next_commit_ = steady_now() + kCommitRetryPause;
}

void Subscriber::take_sweep(Swept swept) {
  sweeping_ = false;
  for (Release& release : swept.releases) {
    // If the key is busy, the preceding event releases this one anyway.
    if (!dispatcher_.idle(release.record)) continue;
    dispatcher_.push_parked(
        {.record = std::move(release.record), .gap_given_up = release.gap_given_up, .suspect = true});
  }
  // An event that is due again at every sweep must not keep the key's new events from joining the queue.
  for (kafka::Record& record : swept.due_retries) {
    dispatcher_.push_parked({.record = std::move(record), .suspect = true, .queued = true}, /*last=*/true);
  }
  for (const auto& [partition, full] : swept.queue_is_full) dispatcher_.set_blocked(partition, full);
}

void Subscriber::start_replays() {
  for (auto next = replay_orders_.begin(); next != replay_orders_.end();) {
    const auto& [partition, order] = *next;
    const kafka::TopicPartition retries{order.position.topic, order.position.partition};
    if (dispatcher_.running(partition) > 0 || dispatcher_.running(retries) > 0) {
      ++next;
      continue;
    }
    const OffsetTracker& offsets = dispatcher_.offsets(partition);
    std::int64_t end = offsets.end();
    const auto unfinished = end < 0 ? std::nullopt : std::optional(offsets.oldest().value_or(end));
    // The partition's last owner may have handled records that this member has not received yet.
    for (const kafka::PartitionLag& lag : source_->lag()) {
      if (lag.partition == partition) end = std::max(end, lag.end);
    }
    const std::int64_t start = replays_.carry_out(partition, order, unfinished, end);
    const std::int64_t unread = dispatcher_.offsets(retries).oldest().value_or(order.position.offset);
    gather_commits();
    to_commit_[partition] = start;
    commit_round_ = {};
    dispatcher_.remove(partition);
    dispatcher_.remove(retries);
    log::info(order.request.cancel ? "a replay was cancelled" : "a replay has started",
              {{"position", RecordPosition{partition.topic, partition.partition, start}.to_string()},
               {"group", handler_.parts().group}});
    Result<> sought = source_->seek({{partition, start}, {retries, std::min(unread, order.position.offset)}});
    // ABORTED: a revocation is on its way, and the next owner starts at the commit.
    if (!sought && sought.error().code() != Code::kAborted) {
      failure_ = std::move(sought).error();
      stopping_ = true;
    }
    next = replay_orders_.erase(next);
  }
}

void Subscriber::end(Outcome outcome) {
  conflict_limit_.note_end(std::exchange(outcome.delivery.was_slowed_by_conflicts, false));
  if (outcome.pause) {
    return dispatcher_.retry(std::move(outcome.delivery), steady_now() + *outcome.pause);
  }
  // Push before finishing the predecessor, so that the released event is next in its lane.
  if (outcome.next_queued) {
    dispatcher_.push_parked({.record = *std::move(outcome.next_queued), .suspect = true, .queued = true});
  }
  // After an outage, more events are due than one sweep takes.
  if (outcome.delivery.queued && ++retries_since_sweep_ >= kMaxDueRetries) next_tick_ = steady_now();
  if (outcome.released) dispatcher_.push_parked({.record = *std::move(outcome.released), .suspect = true});
  dispatcher_.finish(outcome.delivery);
  const GroupStore* store = handler_.parts().store;
  if (store == nullptr) return;
  if (++handled_since_commit_ == 1) commit_round_ = store->housekeeping->next_round();
  // A restart counts attempts only for the first max_queued records, so the commit must stay well within them.
  if (handled_since_commit_ >= std::min(durable::kMaxRoundRows, options_.limits.max_queued / 4)) commit_round_ = {};
}

void Subscriber::apply_pauses() {
  if (const auto pauses = dispatcher_.take_pauses(); !pauses.empty()) source_->pause(pauses);
  if (const auto resumes = dispatcher_.take_resumes(); !resumes.empty()) source_->resume(resumes);
}

// Otherwise the partition's next owner would handle a key while this member is still at work on it.
void Subscriber::cancel_overdue_handlers() {
  if (steady_now() < cancel_handlers_at_) return;
  cancel_handlers_at_ = Moment::max();
  for (const kafka::TopicPartition& partition : revoked_->partitions) {
    if (dispatcher_.running(partition) == 0) continue;
    log::warning("cancelling handlers because their partition moves; its next owner handles their events again",
                 {{"partition", kafka::to_string(partition)}, {"group", handler_.parts().group}});
    tenures_[partition].cancel_handlers();
  }
}

Task<> Subscriber::finish_revocation() {
  const auto& partitions = revoked_->partitions;
  const auto is_running = [this](const kafka::TopicPartition& partition) { return dispatcher_.running(partition) > 0; };
  if (std::ranges::any_of(partitions, is_running)) co_return;
  if (committing_ && !revoked_->lost) co_return;
  if (!revoked_->lost) co_await commit_now(kCommitLimit);
  const std::string& group = handler_.parts().group;
  for (const kafka::TopicPartition& partition : partitions) {
    dispatcher_.remove(partition);
    to_commit_.erase(partition);
    lost_in_commit_.insert(partition);
    tenures_.erase(partition);
    replays_.remove(partition);
    replay_orders_.erase(partition);
    const std::string number = std::to_string(partition.partition);
    handler_.parts().metrics->lag.with({group, partition.topic, number}).set(0);
    handler_.parts().metrics->parked.with({partition.topic, group, number}).set(0);
    handler_.parts().metrics->queued_retries.with({partition.topic, group, number}).set(0);
  }
  source_->confirm(*revoked_);
  revoked_.reset();
  cancel_handlers_at_ = Moment::max();
}

// A failed commit only causes redelivery.
Task<> Subscriber::commit_now(std::chrono::milliseconds limit) {
  gather_commits();
  if (to_commit_.empty()) co_return;
  const Result<> result = co_await with_timeout(limit, source_->commit(take_commits())).result();
  co_await flush_housekeeping();
  if (!result) {
    log::warning("offsets could not be committed",
                 {{"group", handler_.parts().group}, {"error", result.error().to_string()}});
  }
}

void Subscriber::gather_commits() {
  for (kafka::PartitionOffset& moved : dispatcher_.take_commits()) to_commit_[moved.partition] = moved.offset;
}

std::vector<kafka::PartitionOffset> Subscriber::take_commits() {
  std::vector<kafka::PartitionOffset> offsets;
  for (auto& [partition, offset] : std::exchange(to_commit_, {})) {
    offsets.push_back({partition, offset, replays_.metadata(partition)});
  }
  return offsets;
}

// Transaction markers take offsets too. They count as done once the dispatcher has every record before them.
void Subscriber::pass_markers(const std::vector<kafka::PartitionLag>& lags) {
  for (const kafka::PartitionLag& lag : lags) {
    if (lag.skipped_to <= 0 || !dispatcher_.assigned(lag.partition)) continue;
    const std::int64_t end = dispatcher_.offsets(lag.partition).end();
    if (end < lag.position || end >= lag.skipped_to) continue;
    (void)dispatcher_.pass({lag.partition.topic, lag.partition.partition, lag.skipped_to - 1}, true);
  }
}

void Subscriber::set_gauges(const std::vector<kafka::PartitionLag>& lags) {
  const GroupParts& parts = handler_.parts();
  for (const kafka::PartitionLag& lag : lags) {
    parts.metrics->lag.with({parts.group, lag.partition.topic, std::to_string(lag.partition.partition)})
        .set(static_cast<double>(lag.lag));
  }
  const auto oldest = dispatcher_.oldest();
  const auto now = std::chrono::time_point_cast<std::chrono::milliseconds>(system_now());
  const std::chrono::duration<double> age =
      oldest ? std::max(now - *oldest, std::chrono::milliseconds(0)) : std::chrono::milliseconds(0);
  parts.metrics->oldest.with({parts.group}).set(age.count());
}

}  // namespace skerry::events::internal
