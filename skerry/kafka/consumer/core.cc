// SPDX-License-Identifier: Apache-2.0
#include "skerry/kafka/consumer/core.h"

#include <fmt/ranges.h>
#include <librdkafka/rdkafka.h>

#include <algorithm>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/context.h"
#include "skerry/async/go.h"
#include "skerry/async/internal/worker.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/kafka/consumer/unassigned_topics.h"
#include "skerry/kafka/consumer/wire.h"
#include "skerry/kafka/librdkafka/credential_watch.h"
#include "skerry/kafka/librdkafka/errors.h"
#include "skerry/telemetry/log.h"

namespace skerry::kafka::internal {
namespace {

constexpr std::chrono::hours kCloseShield{1};
constexpr std::chrono::seconds kCommittedLimit{10};

// Errors that receive() reports. All others are connection problems and are retried.
bool concerns_receiver(Code code) { return code == Code::kDataLoss || code == Code::kPermissionDenied; }

Error closed_error() { return Error::failed_precondition("the consumer is closed: create a new one"); }

// A consumer that does not poll its queue for stall_limit leaves the group, so poll this many times per stall_limit.
constexpr int kLooksPerStallLimit = 3;
// Shorter than the time a stopping runtime waits for its tasks.
constexpr std::chrono::seconds kHastyCloseLimit{5};
// An instance whose credentials the brokers refuse cannot tell them that it leaves.
constexpr std::chrono::seconds kRenewalLeaveTimeout{3};

// Responds to librdkafka even if the task is cancelled, because librdkafka would otherwise wait forever.
template <class F>
Task<> answer(F call) {
  return shielded(kEndLimit, blocking(std::move(call)));
}

}  // namespace

Task<std::optional<Incoming>> ConsumerCore::receive(std::shared_ptr<ConsumerCore> self) {
  // A backlog must not starve this worker's other tasks.
  if (!Worker::current()->spend_budget()) co_await yield();
  for (;;) {
    std::optional<Result<std::optional<Incoming>>> next;
    {
      std::lock_guard lock(self->mutex_);
      next = self->next_incoming();
      if (!next) self->changed_.reset();
    }
    if (next) co_return co_await std::move(*next);
    co_await self->changed_.wait();
  }
}

std::optional<Result<std::optional<Incoming>>> ConsumerCore::next_incoming() {
  if (!events_.empty()) {
    std::optional<Incoming> event(std::move(events_.front()));
    events_.pop_front();
    return event;
  }
  if (refusal_) return fail(*std::exchange(refusal_, std::nullopt));
  if (ended_) return std::optional<Incoming>();
  std::optional<Result<Record>> record = next_record();
  if (!record) return std::nullopt;
  if (!*record) return fail(std::move(*record));
  return std::optional<Incoming>(std::move(**record));
}

std::optional<Result<Record>> ConsumerCore::next_record() {
  while (std::optional<Result<Record>> record = partitions_.next()) {
    if (*record) {
      ++stats_.records;
      stats_.bytes += (*record)->size_bytes();
      return record;
    }
    if (concerns_receiver(record->error().code()) && !is_about_optional_topic(record->error())) return record;
    watch_->note(record->error());
  }
  return std::nullopt;
}

// Only the text names the topic: "Subscribed topic not available: NAME: ..." or "read NAME[0] at offset ...".
bool ConsumerCore::is_about_optional_topic(const Error& error) const {
  if (error.code() != Code::kPermissionDenied) return false;
  return std::ranges::any_of(options_.optional_topics, [&error](const std::string& topic) {
    return error.message().contains(" " + topic + ":") || error.message().contains(" " + topic + "[");
  });
}

Result<> ConsumerCore::seek(const std::vector<PartitionOffset>& offsets) {
  std::lock_guard lock(mutex_);
  if (revocation_) return fail(Error::aborted("cannot seek while the partitions are being revoked"));
  if (Result<> checked = check_commit(offsets); !checked) return checked;
  if (Result<> sought = partitions_.seek(*instance_, offsets); !sought) return sought;
  Assigned assigned;
  for (const PartitionOffset& offset : offsets) assigned.partitions.push_back(offset.partition);
  add_event(std::move(assigned));
  return {};
}

void ConsumerCore::confirm(const Revoked& revoked) {
  {
    std::lock_guard lock(mutex_);
    if (!revocation_ || revocation_->id != revoked.id) return;
    revocation_->confirmed = true;
  }
  doorbell_->ring();
}

void ConsumerCore::set_paused(const std::vector<TopicPartition>& partitions, bool paused) {
  std::lock_guard lock(mutex_);
  partitions_.set_paused(partitions, paused);
  if (!paused) changed_.set();
}

Result<> ConsumerCore::check_commit(const std::vector<PartitionOffset>& offsets) const {
  if (ended_) return fail(closed_error());
  for (const PartitionOffset& offset : offsets) {
    if (offset.offset < 0) {
      return fail(Error::invalid_argument(
          "cannot use the negative offset {} for {}: pass the offset of the next record to read", offset.offset,
          to_string(offset.partition)));
    }
    if (!partitions_.contains(offset.partition)) {
      return fail(Error::aborted("{} is not assigned to this consumer: its current owner resumes from the last commit",
                                 to_string(offset.partition)));
    }
  }
  return {};
}

Result<> ConsumerCore::rewind_if_commit_vanished(const PartitionOffset& stored) {
  std::lock_guard lock(mutex_);
  if (stored.offset >= 0 || !instance_ || !partitions_.expects_commit(stored.partition)) return {};
  return partitions_.rewind(*instance_, stored.partition);
}

Task<std::vector<PartitionOffset>> ConsumerCore::rewind_recreated(std::shared_ptr<ConsumerCore> self,
                                                                  std::vector<PartitionOffset> offsets) {
  std::vector<TopicPartition> expected;
  {
    std::lock_guard lock(self->mutex_);
    for (const PartitionOffset& offset : offsets) {
      if (self->partitions_.expects_commit(offset.partition)) expected.push_back(offset.partition);
    }
  }
  if (!expected.empty()) {
    const auto stored = co_await fetch_committed(self, std::move(expected), kCommitCheckTimeout);
    for (const PartitionOffset& offset : stored) co_await self->rewind_if_commit_vanished(offset);
  }
  {
    std::lock_guard lock(self->mutex_);
    std::erase_if(offsets, [&](const PartitionOffset& offset) { return self->partitions_.is_stale(offset); });
  }
  co_return offsets;
}

Task<> ConsumerCore::commit(std::shared_ptr<ConsumerCore> self, std::vector<PartitionOffset> offsets) {
  if (self->options_.detect_recreated_topics) offsets = co_await rewind_recreated(self, std::move(offsets));
  if (offsets.empty()) co_return;
  auto call = std::make_shared<Pending<void>>();
  Result<> checked;
  {
    std::lock_guard lock(self->mutex_);
    checked = self->check_commit(offsets);
    if (checked) {
      self->commits_.add(offsets, call);
      self->send_commits();
    }
  }
  co_await std::move(checked);
  co_await Pending<void>::answer(std::move(call));
}

void ConsumerCore::send_commits() {
  const std::vector<PartitionOffset> request = commits_.begin();
  if (request.empty()) return;
  const rd_kafka_resp_err_t code =
      rd_kafka_commit_queue(instance_->get(), to_list(request).get(), instance_->queue(), nullptr, nullptr);
  if (code != RD_KAFKA_RESP_ERR_NO_ERROR) commits_.end(to_error(code, "commit"), {});
}

Task<std::vector<PartitionOffset>> ConsumerCore::committed(std::shared_ptr<ConsumerCore> self,
                                                           std::vector<TopicPartition> partitions) {
  // The request cannot be cancelled, so it must end by the caller's deadline.
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(time_left().value_or(kCommittedLimit));
  const auto timeout = std::clamp<std::chrono::milliseconds>(left, std::chrono::milliseconds(1), kCommittedLimit);
  co_return co_await fetch_committed(std::move(self), std::move(partitions), timeout);
}

Task<std::vector<PartitionOffset>> ConsumerCore::fetch_committed(std::shared_ptr<ConsumerCore> self,
                                                                 std::vector<TopicPartition> partitions,
                                                                 std::chrono::milliseconds timeout) {
  std::shared_ptr<Instance> instance;
  {
    std::lock_guard lock(self->mutex_);
    instance = self->instance_;
  }
  if (!instance) co_return closed_error();
  co_return co_await blocking([instance = std::move(instance), partitions = std::move(partitions), timeout]() mutable {
    // Release it here and not on the worker: this may be the last reference.
    const std::shared_ptr<Instance> used = std::move(instance);
    return internal::committed(used->get(), partitions, timeout);
  });
}

void ConsumerCore::begin_close(Goodbye goodbye) {
  {
    std::lock_guard lock(mutex_);
    if (!closing_) close_deadline_ = steady_now() + options_.close_limit;
    closing_ = true;
    if (goodbye == Goodbye::kUnconfirmed) unconfirmed_ = true;
  }
  doorbell_->ring();
}

Task<> ConsumerCore::close(std::shared_ptr<ConsumerCore> self) {
  self->begin_close(Goodbye::kConfirmed);
  co_await shielded(kCloseShield,
                    [](std::shared_ptr<ConsumerCore> core) -> Task<> { co_await core->closed_.wait(); }(self));
}

std::vector<TopicPartition> ConsumerCore::assignment() const {
  std::lock_guard lock(mutex_);
  return partitions_.names();
}

std::vector<PartitionLag> ConsumerCore::lag() const {
  std::lock_guard lock(mutex_);
  return instance_ ? partitions_.lag(*instance_) : std::vector<PartitionLag>();
}

ConsumerStats ConsumerCore::stats() const {
  std::lock_guard lock(mutex_);
  return stats_;
}

// The background task: handles assignments and revocations, delivers commit results, and leaves the group.

Task<> ConsumerCore::start(std::shared_ptr<ConsumerCore> self) {
  co_await check_options(self->options_);
  if (Model* model = current_model()) co_return self->use_model(model->consumer(self->options_));
  const auto version = co_await credentials_version(self->options_.connection);
  auto instance = co_await blocking([self]() -> Result<std::shared_ptr<Instance>> {
    auto made = Instance::make(Instance::Kind::kConsumer, settings_of(self->options_), consumer_events(),
                               self->doorbell_, self->watch_);
    if (!made) return made;
    Result<> subscribed = subscribe((*made)->get(), self->subscription());
    if (!subscribed) return fail(std::move(subscribed));
    return made;
  });
  {
    std::lock_guard lock(self->mutex_);
    self->instance_ = std::move(instance);
  }
  go_named("kafka consumer", serve, self);
  watch_credentials(self->options_.connection, version, {self, &self->closed_}, [self] { return renew(self); });
}

Task<> ConsumerCore::renew(std::shared_ptr<ConsumerCore> self) {
  co_await blocking([self]() -> Result<> {
    auto made = Instance::make(Instance::Kind::kConsumer, settings_of(self->options_), consumer_events(),
                               self->doorbell_, self->watch_);
    if (!made) return fail(std::move(made));
    std::lock_guard lock(self->mutex_);
    if (!self->closing_) self->successor_.swap(*made);
    self->doorbell_->ring();
    return {};
  });
}

bool ConsumerCore::advance_renewal() {
  std::lock_guard lock(mutex_);
  if (!successor_ || closing_) return false;
  const Clock::time_point now = steady_now();
  if (renewal_deadline_ == Clock::time_point::max()) {
    renewal_deadline_ = now + options_.revoke_limit + options_.close_limit;
    // A closing instance cannot read its commits any more, so it gives up its partitions first.
    rejoin_requested_ = true;
  }
  if (partitions_.empty() && !std::exchange(goodbye_said_, true)) {
    renewal_deadline_ = now + kRenewalLeaveTimeout;
    const ErrorPtr error(rd_kafka_consumer_close_queue(instance_->get(), instance_->queue()));
    if (error) return true;
  }
  return rd_kafka_consumer_closed(instance_->get()) != 0 || now >= renewal_deadline_;
}

Task<> ConsumerCore::finish_renewal(std::shared_ptr<ConsumerCore> self) {
  {
    std::lock_guard lock(self->mutex_);
    if (!self->revocation_ && !self->partitions_.empty()) {
      self->partitions_.stop(self->partitions_.names());
      self->add_event(Revoked{self->partitions_.names(), true, ++self->last_revocation_});
    }
  }
  if (self->has_partitions()) co_await finish_revocation(self);
  std::shared_ptr<Instance> retired;
  {
    std::lock_guard lock(self->mutex_);
    retired = std::exchange(self->instance_, std::exchange(self->successor_, nullptr));
    self->commits_.fail_all(Error::unavailable("the credentials changed before the broker acknowledged the commit"));
    self->goodbye_said_ = false;
    self->rejoin_requested_ = false;
    self->renewal_deadline_ = Clock::time_point::max();
    if (rd_kafka_consumer_closed(retired->get()) == 0) retired->skip_goodbye();
  }
  (void)co_await drop(std::move(retired)).result();
  co_await rejoin_group(self);
}

std::vector<std::string> ConsumerCore::subscription() const {
  std::vector<std::string> topics = options_.topics;
  topics.insert(topics.end(), options_.optional_topics.begin(), options_.optional_topics.end());
  return topics;
}

Task<> ConsumerCore::serve(std::shared_ptr<ConsumerCore> self) {
  const auto ended = co_await skerry::internal::at_boundary(serve_until_closed(self));
  // The runtime is stopping. librdkafka still needs responses, and the group should learn that this member leaves.
  if (ended.by_cancellation) {
    self->hurry();
    co_await shielded(kEndLimit, serve_until_closed(self));
  }
  co_await shielded(kEndLimit, end(self));
}

void ConsumerCore::hurry() {
  std::lock_guard lock(mutex_);
  closing_ = true;
  unconfirmed_ = true;
  close_deadline_ = steady_now() + kHastyCloseLimit;
}

Task<> ConsumerCore::end(std::shared_ptr<ConsumerCore> self) {
  // Otherwise librdkafka would wait for the response to a revocation and for the records that it keeps prefetching.
  if (self->has_partitions()) co_await finish_revocation(self);
  std::shared_ptr<Instance> last;
  {
    std::lock_guard lock(self->mutex_);
    self->closing_ = true;
    self->ended_ = true;
    last = std::exchange(self->instance_, nullptr);
    self->commits_.fail_all(Error::unavailable("the consumer was closed before the broker acknowledged the commit"));
    last->set_close_deadline(self->close_deadline_);
    // close_limit has expired, so there is no time for another attempt.
    if (self->goodbye_said_ && rd_kafka_consumer_closed(last->get()) == 0) last->skip_goodbye();
  }
  self->changed_.set();
  (void)co_await drop(std::move(last)).result();
  if (self->successor_) (void)co_await drop(std::move(self->successor_)).result();
  self->closed_.set();
}

bool ConsumerCore::has_partitions() const {
  std::lock_guard lock(mutex_);
  return revocation_.has_value() || !partitions_.empty();
}

Task<> ConsumerCore::serve_until_closed(std::shared_ptr<ConsumerCore> self) {
  skerry::internal::ScopedWatch watch(self->doorbell_->fd());
  for (;;) {
    int taken = 0;
    while (EventPtr event = self->instance_->next_event()) {
      co_await take_event(self, std::move(event));
      if (++taken % kMaxEventsPerTurn == 0) co_await yield();
    }
    if (self->revocation_is_due()) {
      co_await finish_revocation(self);
    } else if (!self->advance_close()) {
      co_return;
    } else if (self->advance_renewal()) {
      co_await shielded(kEndLimit, finish_renewal(self));
    } else if (self->take_rejoin_request()) {
      co_await rejoin_group(self);
    } else {
      // The doorbell may have signalled new records, which the receivers fetch themselves.
      self->wake_receivers();
      co_await self->doorbell_->wait(watch, self->time_to_next_look());
    }
  }
}

Task<> ConsumerCore::take_event(std::shared_ptr<ConsumerCore> self, EventPtr event) {
  switch (rd_kafka_event_type(event.get())) {
    case RD_KAFKA_EVENT_REBALANCE: {
      auto partitions = to_partitions(rd_kafka_event_topic_partition_list(event.get()));
      if (rd_kafka_event_error(event.get()) == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS) {
        co_await take_assignment(self, std::move(partitions));
      } else {
        co_await take_revocation(self, std::move(partitions));
      }
      break;
    }
    case RD_KAFKA_EVENT_OFFSET_COMMIT:
      self->take_commit_answer(event.get());
      break;
    case RD_KAFKA_EVENT_FETCH:
      self->take_stray_records(event.get());
      break;
    case RD_KAFKA_EVENT_ERROR:
      self->take_error(event.get());
      break;
    default:
      break;
  }
}

Task<> ConsumerCore::take_assignment(std::shared_ptr<ConsumerCore> self, std::vector<TopicPartition> partitions) {
  std::vector<std::string> others = self->subscription();
  for (const TopicPartition& partition : partitions) std::erase(others, partition.topic);
  std::uint64_t assignment = 0;
  std::shared_ptr<Instance> instance;
  {
    std::lock_guard lock(self->mutex_);
    instance = self->instance_;
    // Must happen before librdkafka starts fetching, or the first records would go to the consumer's main queue.
    if (!partitions.empty()) self->add_event(Assigned{partitions});
    self->partitions_.add(*instance, partitions);
    assignment = ++self->stats_.assignments;
    if (others.empty()) self->assignment_check_delay_ = kAssignmentCheckDelay;
  }
  if (!others.empty()) go_named("kafka assignment check", check_assignment, self, std::move(others), assignment);
  if (self->options_.detect_recreated_topics && !partitions.empty()) {
    const auto stored = co_await shielded(kEndLimit, fetch_committed(self, partitions, kCommitCheckTimeout)).result();
    std::lock_guard lock(self->mutex_);
    if (stored) self->partitions_.note_initial_commits(*stored);
  }
  Result<> assigned = co_await answer([instance, partitions] { return assign(instance->get(), partitions); }).result();
  if (!assigned) log::error("Kafka partitions could not be assigned", {{"error", assigned.error().to_string()}});
}

Task<> ConsumerCore::check_assignment(std::shared_ptr<ConsumerCore> self, std::vector<std::string> topics,
                                      std::uint64_t assignment) {
  const auto is_current = [&] { return !self->closing_ && self->stats_.assignments == assignment; };
  for (;;) {
    std::chrono::seconds delay{};
    {
      std::lock_guard lock(self->mutex_);
      delay = self->assignment_check_delay_;
    }
    (void)co_await with_timeout(delay, self->closed_.wait()).result();
    std::shared_ptr<Instance> instance;
    {
      std::lock_guard lock(self->mutex_);
      if (!is_current()) co_return;
      instance = self->instance_;
    }
    const auto found = co_await unassigned_topics(std::move(instance), self->options_, topics).result();
    std::lock_guard lock(self->mutex_);
    if (!is_current()) co_return;
    const bool is_complete = found && found->empty();
    self->assignment_check_delay_ = is_complete ? kAssignmentCheckDelay : std::min(2 * delay, kMaxAssignmentCheckDelay);
    if (is_complete) co_return;
    if (!found) continue;
    log::warning("no member of the consumer group has these topics; rebalancing",
                 {{"group", self->options_.group}, {"topics", fmt::format("{}", fmt::join(*found, ", "))}});
    self->rejoin_requested_ = true;
    self->doorbell_->ring();
  }
}

bool ConsumerCore::take_rejoin_request() {
  std::lock_guard lock(mutex_);
  return std::exchange(rejoin_requested_, false) && !closing_ && !goodbye_said_;
}

Task<> ConsumerCore::rejoin_group(std::shared_ptr<ConsumerCore> self) {
  // Only the serving task sets the deadline. The successor joins in place of this instance.
  if (self->renewal_deadline_ != Clock::time_point::max()) {
    (void)co_await answer([self] { rd_kafka_unsubscribe(self->instance_->get()); }).result();
    co_return;
  }
  Result<> joined = co_await answer([self] { return rejoin(self->instance_->get(), self->subscription()); }).result();
  if (!joined) log::error("the consumer group could not be joined again", {{"error", joined.error().to_string()}});
}

Task<> ConsumerCore::take_revocation(std::shared_ptr<ConsumerCore> self, std::vector<TopicPartition> partitions) {
  std::lock_guard lock(self->mutex_);
  const bool lost = rd_kafka_assignment_lost(self->instance_->get()) != 0;
  self->partitions_.stop(partitions);
  self->revocation_ = Revocation{++self->last_revocation_, steady_now() + self->options_.revoke_limit};
  self->revocation_->confirmed = lost || partitions.empty();
  ++(lost ? self->stats_.lost_assignments : self->stats_.revocations);
  if (!partitions.empty()) self->add_event(Revoked{std::move(partitions), lost, self->last_revocation_});
  co_return;
}

bool ConsumerCore::revocation_is_due() {
  std::lock_guard lock(mutex_);
  if (!revocation_) return false;
  if (revocation_->confirmed || unconfirmed_) return true;
  if (steady_now() < revocation_->deadline) return false;
  ++stats_.unconfirmed_revocations;
  log::warning("a revocation of Kafka partitions was not confirmed in time", {{"group", options_.group}});
  return true;
}

Task<> ConsumerCore::finish_revocation(std::shared_ptr<ConsumerCore> self) {
  std::shared_ptr<Instance> instance;
  {
    std::lock_guard lock(self->mutex_);
    self->revocation_.reset();
    instance = self->instance_;
    // Reject commits for these partitions from now on: their next owner may read the committed offsets at any moment.
    self->partitions_.clear(*instance);
  }
  Result<> unassigned = co_await answer([instance] { return unassign(instance->get()); }).result();
  if (!unassigned) log::error("Kafka partitions could not be unassigned", {{"error", unassigned.error().to_string()}});
}

bool ConsumerCore::advance_close() {
  std::lock_guard lock(mutex_);
  if (!closing_) return true;
  if (!goodbye_said_) {
    goodbye_said_ = true;
    const ErrorPtr error(rd_kafka_consumer_close_queue(instance_->get(), instance_->queue()));
    if (error) return false;
  }
  return rd_kafka_consumer_closed(instance_->get()) == 0 && steady_now() < close_deadline_;
}

std::chrono::nanoseconds ConsumerCore::time_to_next_look() const {
  std::lock_guard lock(mutex_);
  Clock::time_point next = steady_now() + options_.stall_limit / kLooksPerStallLimit;
  if (revocation_) next = std::min(next, revocation_->deadline);
  next = std::min(next, closing_ ? close_deadline_ : renewal_deadline_);
  return next - steady_now();
}

void ConsumerCore::wake_receivers() {
  std::lock_guard lock(mutex_);
  changed_.set();
}

void ConsumerCore::add_event(Incoming event) {
  events_.push_back(std::move(event));
  changed_.set();
}

void ConsumerCore::take_stray_records(rd_kafka_op_s* event) {
  std::lock_guard lock(mutex_);
  while (const rd_kafka_message_t* message = rd_kafka_event_message_next(event)) {
    // Left over from before a revocation: the next owner reads it.
    if (!partitions_.contains({rd_kafka_topic_name(message->rkt), message->partition})) continue;
    Record record = to_record(*message);
    partitions_.note_stray(record.where());
    add_event(std::move(record));
  }
}

void ConsumerCore::take_error(rd_kafka_op_s* event) {
  Error error = to_error(rd_kafka_event_error(event), "Kafka consumer", rd_kafka_event_error_string(event));
  const bool login_keeps_failing =
      error.code() == Code::kUnauthenticated && watch_->login_failure_duration() >= options_.authentication_timeout;
  if ((error.code() != Code::kPermissionDenied && !login_keeps_failing) || is_about_optional_topic(error)) return;
  std::lock_guard lock(mutex_);
  if (successor_) return;
  refusal_ = std::move(error);
  changed_.set();
}

void ConsumerCore::take_commit_answer(rd_kafka_op_s* event) {
  std::optional<Error> error;
  CommitQueue::Errors errors;
  if (const auto code = rd_kafka_event_error(event); code != RD_KAFKA_RESP_ERR_NO_ERROR) {
    error = to_error(code, "commit");
  }
  std::lock_guard lock(mutex_);
  const rd_kafka_topic_partition_list_t* list = rd_kafka_event_topic_partition_list(event);
  for (int i = 0; list != nullptr && i < list->cnt; ++i) {
    const rd_kafka_topic_partition_t& entry = list->elems[i];
    TopicPartition partition{entry.topic, entry.partition};
    if (entry.err != RD_KAFKA_RESP_ERR_NO_ERROR) {
      errors.emplace(partition, to_error(entry.err, fmt::format("commit of {}", to_string(partition))));
    } else if (!error) {
      partitions_.note_committed({std::move(partition), entry.offset});
    }
  }
  ++(error || !errors.empty() ? stats_.failed_commits : stats_.commits);
  commits_.end(error, errors);
  if (instance_) send_commits();
}

}  // namespace skerry::kafka::internal
