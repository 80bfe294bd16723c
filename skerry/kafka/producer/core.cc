// SPDX-License-Identifier: Apache-2.0
#include "skerry/kafka/producer/core.h"

#include <librdkafka/rdkafka.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/go.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/kafka/librdkafka/credential_watch.h"
#include "skerry/kafka/librdkafka/errors.h"
#include "skerry/kafka/producer/wire.h"
#include "skerry/telemetry/log.h"

namespace skerry::kafka::internal {
namespace {

constexpr std::chrono::hours kProducerCloseShield{1};
constexpr std::chrono::milliseconds kLookUpLimit{1'000};
constexpr std::chrono::milliseconds kMaxLookUpLimit{3'000};
constexpr std::chrono::milliseconds kLookUpPause{100};
// An instance whose credentials the brokers refuse never finishes its records.
constexpr std::chrono::seconds kRenewalDrainTimeout{5};
// A broker forgets a producer when retention has removed its records.
constexpr std::chrono::seconds kKnownProducerTime{5};

// `change` takes a lock that topic lookups hold, so it runs on the blocking pool, or inline if the pool rejects it.
template <class F>
Task<> off_the_worker(F change) {
  const Result<> changed = co_await shielded(kEndLimit, blocking(std::ref(change))).result();
  if (!changed) change();
}

}  // namespace

ProducerCore::Room::~Room() {
  if (records_ > 0) core_.records_.release(records_);
  if (bytes_ > 0) core_.bytes_.release(bytes_);
}

Task<> ProducerCore::Room::take(std::size_t bytes) {
  bool waited = false;
  if (!core_.records_.try_acquire()) {
    waited = true;
    co_await core_.records_.acquire();
  }
  records_ = 1;
  if (!core_.bytes_.try_acquire(bytes)) {
    waited = true;
    co_await core_.bytes_.acquire(bytes);
  }
  bytes_ = bytes;
  if (waited) {
    std::lock_guard lock(core_.mutex_);
    ++core_.stats_.waited;
  }
}

bool ProducerCore::Room::try_take(std::size_t bytes) {
  if (core_.records_.try_acquire()) records_ = 1;
  if (core_.bytes_.try_acquire(bytes)) bytes_ = bytes;
  return records_ > 0 && bytes_ > 0;
}

std::size_t ProducerCore::Room::keep() {
  records_ = 0;
  return std::exchange(bytes_, 0);
}

void ProducerCore::Room::take_back(std::size_t bytes) {
  records_ = 1;
  bytes_ = bytes;
}

ProducerCore::ProducerCore(ProducerOptions options, bool is_gapless)
    : options_(std::move(options)),
      is_gapless_(is_gapless),
      delivery_timeout_(delivery_timeout_of(options_)),
      records_(options_.max_queued_records),
      bytes_(options_.max_queued_bytes) {}

Task<> ProducerCore::start(std::shared_ptr<ProducerCore> self) {
  co_await check_options(self->options_);
  if (Model* model = current_model()) co_return self->use_model(model->producer(self->options_));
  co_await self->doorbell_->status();
  (void)co_await settings_of(self->options_).merged();
  const auto version = co_await credentials_version(self->options_.connection);
  if (!self->options_.open_on_first_use) self->instance_ = co_await open(self);
  self->usable_.set();
  go_named("kafka producer", serve, self);
  watch_credentials(self->options_.connection, version, {self, &self->closed_}, [self] { return renew(self); });
}

Task<> ProducerCore::renew(std::shared_ptr<ProducerCore> self) {
  std::lock_guard lock(self->mutex_);
  if (!self->retire_at_) self->retire_at_ = steady_now() + kRenewalDrainTimeout;
  self->doorbell_->ring();
  co_return;
}

Task<std::shared_ptr<Instance>> ProducerCore::open(std::shared_ptr<ProducerCore> self) {
  co_return co_await blocking([self] {
    const Settings settings = self->is_gapless_ ? gapless_settings_of(self->options_) : settings_of(self->options_);
    return Instance::make(Instance::Kind::kProducer, settings, RD_KAFKA_EVENT_DR, self->doorbell_, self->watch_);
  });
}

Result<> ProducerCore::check(const Record& record) const {
  if (record.topic.empty()) return fail(Error::invalid_argument("a record needs a topic"));
  if (record.partition.value_or(0) < 0) {
    return fail(Error::invalid_argument("invalid partition {} for topic {}: leave it unset to partition by key",
                                        *record.partition, record.topic));
  }
  if (record.size_bytes() > options_.max_record_bytes) {
    return fail(
        Error::resource_exhausted("a record for topic {} has {} bytes, which exceeds the limit of {}: make it smaller, "
                                  "or raise max_record_bytes and the broker's limit",
                                  record.topic, record.size_bytes(), options_.max_record_bytes));
  }
  return {};
}

Task<Delivery> ProducerCore::send(std::shared_ptr<ProducerCore> self, Record record) {
  co_await self->check(record);
  if (auto* model = self->model()) co_return co_await model->send(std::move(record));
  Room room(*self);
  // An empty record also takes queue space.
  co_await room.take(std::max<std::size_t>(record.size_bytes(), 1));
  auto pending = std::make_shared<Pending<Delivery>>();
  for (;;) {
    const HandOver handed_over = co_await [&] {
      const std::shared_lock instance_lock(self->instance_mutex_);
      return self->hand_over(record, room, pending);
    }();
    if (handed_over == HandOver::kAccepted) break;
    co_await self->usable_.wait();
  }
  co_return co_await Pending<Delivery>::answer(std::move(pending));
}

// The broker refuses a batch whose sequence numbers follow a gap, but only if it knows the producer. So the first
// record for a partition goes alone. A run never spans two instances, which have different producer ids.
std::vector<std::shared_ptr<Pending<Delivery>>> ProducerCore::hand_over_run(const TopicPartition& to,
                                                                            std::span<const Record> records) {
  const std::shared_lock instance_lock(instance_mutex_);
  {
    const std::lock_guard lock(mutex_);
    if (steady_now() >= known_until_[to]) records = records.first(1);
  }
  std::vector<std::shared_ptr<Pending<Delivery>>> run;
  for (Record record : records) {
    record.partition = to.partition;
    Room room(*this);
    auto pending = std::make_shared<Pending<Delivery>>();
    if (!check(record) || !room.try_take(record.size_bytes() + 1)) break;
    if (hand_over(record, room, pending) != HandOver::kAccepted) break;
    run.push_back(std::move(pending));
  }
  return run;
}

Task<RunEnd> ProducerCore::send_run(std::shared_ptr<ProducerCore> self, TopicPartition to,
                                    std::span<const Record> records) {
  const auto run = self->hand_over_run(to, records);
  std::size_t acknowledged = 0;
  // The records have no timeout of their own, since one that expired would leave a gap.
  const Defer abandon([&] {
    if (acknowledged < run.size()) self->abandon_instance();
  });
  const auto deadline = steady_now() + self->delivery_timeout_;
  for (; acknowledged < run.size(); ++acknowledged) {
    if (!co_await with_deadline(deadline, Pending<Delivery>::answer(run[acknowledged])).result()) break;
  }
  co_return RunEnd{acknowledged, acknowledged < run.size()};
}

void ProducerCore::abandon_instance() {
  const std::lock_guard lock(mutex_);
  if (!in_flight_.empty()) retire_at_ = steady_now();
  doorbell_->ring();
}

Task<> ProducerCore::prepare(std::shared_ptr<ProducerCore> self, std::string topic) {
  std::shared_ptr<Event> prepared;
  bool is_first = false;
  {
    std::lock_guard lock(self->mutex_);
    std::shared_ptr<Event>& entry = self->prepared_[topic];
    is_first = entry == nullptr;
    if (is_first) entry = std::make_shared<Event>();
    prepared = entry;
  }
  if (!is_first) {
    co_await prepared->wait();
    co_return;
  }
  const Defer at_end([&] { prepared->set(); });
  bool requested = false;
  {
    const std::shared_lock instance_lock(self->instance_mutex_);
    std::lock_guard lock(self->mutex_);
    requested = !self->instance_ && !self->closing_ && self->request_instance().has_value();
  }
  if (requested) co_await self->usable_.wait();
  co_await blocking([self, topic = std::move(topic)] {
    const std::shared_lock lock(self->instance_mutex_);
    if (self->instance_ != nullptr) look_up(self->instance_->get(), topic, kLookUpLimit);
  });
}

// Without an instance there is nothing to learn, since the next one starts afresh.
Task<> ProducerCore::learn_partitions(std::shared_ptr<ProducerCore> self, std::string topic) {
  const auto turn = co_await self->learning_.lock();
  for (auto limit = kLookUpLimit;; limit = std::min(2 * limit, kMaxLookUpLimit)) {
    const bool is_answered = co_await blocking([&] {
      const std::shared_lock lock(self->instance_mutex_);
      return self->instance_ == nullptr || look_up(self->instance_->get(), topic, limit);
    });
    if (is_answered) co_return;
    co_await sleep(kLookUpPause);
  }
}

Task<> ProducerCore::within_delivery_timeout(std::string topic, Task<> wait) const {
  const Result<> ended = co_await with_timeout(delivery_timeout_, std::move(wait)).result();
  if (ended || ended.error().code() != Code::kDeadlineExceeded) co_return co_await ended;
  const Error late = to_error(RD_KAFKA_RESP_ERR__MSG_TIMED_OUT, fmt::format("record to {}", topic));
  co_await watch_->explain(late).with_detail("stored", "no");
}

Result<> ProducerCore::request_instance() {
  // A new producer id cures ABORTED, so sends wait for it.
  if (failure_ && failure_->code() != Code::kAborted && steady_now() < reopen_at_) {
    return fail(Error(*failure_).with_detail("stored", "no"));
  }
  instance_requested_ = true;
  usable_.reset();
  doorbell_->ring();
  return {};
}

Result<ProducerCore::HandOver> ProducerCore::hand_over(Record& record, Room& room,
                                                       const std::shared_ptr<Pending<Delivery>>& pending) {
  std::list<InFlight>::iterator entry;
  {
    std::lock_guard lock(mutex_);
    if (closing_) return fail(Error::failed_precondition("the producer is closed: create a new one"));
    if (!instance_) {
      if (Result<> requested = request_instance(); !requested) return fail(std::move(requested));
      return HandOver::kNoInstance;
    }
    if (retire_at_) {
      usable_.reset();
      return HandOver::kNoInstance;
    }
    entry = in_flight_.insert(in_flight_.end(), {next_ticket_++, 0, std::move(record.value), pending});
    entry->self = entry;
    entry->bytes = room.keep();
  }
  const ErrorPtr error = produce(instance_->get(), record, entry->value, &*entry);
  // The delivery report may already have arrived, so an accepted entry must not be touched from here on.
  if (!error) return HandOver::kAccepted;
  // After a fatal error, the rejection carries the code of the underlying failure, so ask the instance.
  const bool broken = instance_->fatal_error().has_value();
  record.value = std::move(entry->value);
  {
    std::lock_guard lock(mutex_);
    room.take_back(entry->bytes);
    in_flight_.erase(entry);
  }
  if (!broken) return fail(to_error(error, fmt::format("record to {}", record.topic)).with_detail("stored", "no"));
  usable_.reset();
  doorbell_->ring();
  return HandOver::kNoInstance;
}

void ProducerCore::finish(std::list<InFlight>::iterator in_flight, Result<Delivery> result, std::list<InFlight>* keep) {
  std::shared_ptr<Pending<Delivery>> pending;
  std::size_t bytes = 0;
  {
    std::lock_guard lock(mutex_);
    ++(result ? stats_.delivered : stats_.failed);
    pending = std::move(in_flight->pending);
    bytes = in_flight->bytes;
    if (result) reopen_backoff_.reset();
    if (result && is_gapless_) known_until_[result->partition] = steady_now() + kKnownProducerTime;
    if (keep != nullptr) {
      keep->splice(keep->end(), in_flight_, in_flight);
    } else {
      in_flight_.erase(in_flight);
    }
    const std::uint64_t oldest = in_flight_.empty() ? next_ticket_ : in_flight_.front().ticket;
    flushes_.remove_if([&](const Flush& flush) {
      if (flush.below_ticket > oldest) return false;
      flush.done->set();
      return true;
    });
  }
  records_.release();
  bytes_.release(bytes);
  pending->complete(std::move(result));
}

Task<> ProducerCore::flush(std::shared_ptr<ProducerCore> self) {
  auto done = std::make_shared<Event>();
  {
    std::lock_guard lock(self->mutex_);
    if (self->in_flight_.empty()) co_return;
    self->flushes_.push_back({self->next_ticket_, done});
  }
  co_await done->wait();
}

void ProducerCore::begin_close() {
  {
    std::lock_guard lock(mutex_);
    if (!closing_) close_deadline_ = steady_now() + options_.close_limit;
    closing_ = true;
  }
  doorbell_->ring();
}

Task<> ProducerCore::close(std::shared_ptr<ProducerCore> self) {
  self->begin_close();
  co_await shielded(kProducerCloseShield,
                    [](std::shared_ptr<ProducerCore> core) -> Task<> { co_await core->closed_.wait(); }(self));
}

ProducerStats ProducerCore::stats() const {
  std::lock_guard lock(mutex_);
  ProducerStats stats = stats_;
  stats.queued_records = in_flight_.size();
  stats.queued_bytes = options_.max_queued_bytes - bytes_.available();
  return stats;
}

std::optional<std::chrono::nanoseconds> ProducerCore::time_left() const {
  std::lock_guard lock(mutex_);
  if (!closing_) return std::chrono::nanoseconds::max();
  const auto left = close_deadline_ - steady_now();
  if (in_flight_.empty() || left <= left.zero()) return std::nullopt;
  return left;
}

// The background task: processes delivery reports and replaces a failed client instance.

Task<> ProducerCore::serve(std::shared_ptr<ProducerCore> self) {
  // Clean up however the loop ends, including by cancellation.
  co_await skerry::internal::at_boundary(serve_until_closed(self));
  self->begin_close();
  const Error closed = Error::unavailable("the producer was closed before the broker acknowledged the record");
  co_await shielded(kEndLimit, retire_instance(self, with_retry(closed, false)));
  self->closed_.set();
}

Task<> ProducerCore::serve_until_closed(std::shared_ptr<ProducerCore> self) {
  skerry::internal::ScopedWatch watch(self->doorbell_->fd());
  for (;;) {
    while (self->instance_ && self->take_events(*self->instance_)) co_await yield();
    const std::optional<std::chrono::nanoseconds> left = self->time_left();
    if (!left) co_return;
    const std::chrono::nanoseconds until_open = self->time_to_open();
    const std::chrono::nanoseconds until_retired = self->time_to_retire();
    if (std::optional<Error> error = self->instance_ ? self->instance_->fatal_error() : std::nullopt) {
      self->back_off(*error);
      co_await shielded(kEndLimit, retire_instance(self, std::move(*error)));
    } else if (until_retired.count() <= 0) {
      const Error renewed = Error::unavailable("the credentials changed before the broker acknowledged the record");
      co_await shielded(kEndLimit, retire_instance(self, renewed));
    } else if (until_open.count() <= 0) {
      co_await shielded(kEndLimit, open_requested_instance(self));
    } else {
      co_await self->doorbell_->wait(watch, std::min({*left, until_open, until_retired}));
    }
  }
}

std::chrono::nanoseconds ProducerCore::time_to_open() const {
  std::lock_guard lock(mutex_);
  return instance_requested_ ? reopen_at_ - steady_now() : std::chrono::nanoseconds::max();
}

std::chrono::nanoseconds ProducerCore::time_to_retire() const {
  std::lock_guard lock(mutex_);
  if (!retire_at_) return std::chrono::nanoseconds::max();
  return in_flight_.empty() ? std::chrono::nanoseconds::zero() : *retire_at_ - steady_now();
}

void ProducerCore::back_off(const Error& reason) {
  if (is_gapless_) {
    log::warning(
        "cannot send a key's records together, so they go one by one; if the batch was too large, raise the topic's "
        "max.message.bytes",
        {{"error", reason.to_string()}});
  } else {
    log::error("a Kafka producer failed; a later send opens a new one", {{"error", reason.to_string()}});
  }
  std::lock_guard lock(mutex_);
  failure_ = reason;
  instance_requested_ = false;
  reopen_at_ = steady_now() + reopen_backoff_.next();
}

Task<> ProducerCore::open_requested_instance(std::shared_ptr<ProducerCore> self) {
  Result<std::shared_ptr<Instance>> fresh = co_await open(self).result();
  if (fresh) {
    co_await off_the_worker([&] {
      std::scoped_lock lock(self->instance_mutex_, self->mutex_);
      self->instance_ = std::move(*fresh);
      self->instance_requested_ = false;
      if (self->failure_) ++self->stats_.recreated;
    });
  } else {
    self->back_off(fresh.error());
  }
  self->usable_.set();
}

Task<> ProducerCore::retire_instance(std::shared_ptr<ProducerCore> self, Error reason) {
  std::shared_ptr<Instance> retired;
  co_await off_the_worker([&] {
    std::scoped_lock lock(self->instance_mutex_, self->mutex_);
    retired = std::exchange(self->instance_, nullptr);
    if (retired && self->closing_) retired->set_close_deadline(self->close_deadline_);
    self->prepared_.clear();
    self->retire_at_.reset();
  });
  if (retired) {
    while (self->take_events(*retired)) co_await yield();
    // librdkafka points to the values in flight until its threads have ended.
    const auto values = std::make_shared<std::list<InFlight>>();
    retired->keep_alive(values);
    (void)co_await drop(std::move(retired)).result();
    {
      const std::lock_guard lock(self->mutex_);
      self->known_until_.clear();
    }
    self->fail_in_flight(std::move(reason).with_detail("stored", "unknown"), *values);
  }
  self->usable_.set();
}

bool ProducerCore::take_events(Instance& instance) {
  for (int taken = 0; taken < kMaxEventsPerTurn; ++taken) {
    const EventPtr event = instance.next_event();
    if (!event) return false;
    if (rd_kafka_event_type(event.get()) == RD_KAFKA_EVENT_DR) take_reports(instance, event.get());
  }
  return true;
}

void ProducerCore::take_reports(const Instance& instance, rd_kafka_op_s* event) {
  const std::optional<Error> fatal = instance.fatal_error();
  while (const rd_kafka_message_t* message = rd_kafka_event_message_next(event)) {
    Result<Delivery> delivery = to_delivery(*message, fatal);
    if (!delivery) delivery = fail(watch_->explain(delivery.error()));
    finish(static_cast<InFlight*>(message->_private)->self, std::move(delivery));
  }
}

void ProducerCore::fail_in_flight(const Error& error, std::list<InFlight>& keep) {
  for (;;) {
    std::list<InFlight>::iterator oldest;
    {
      std::lock_guard lock(mutex_);
      if (in_flight_.empty()) return;
      oldest = in_flight_.begin();
    }
    finish(oldest, fail(error), &keep);
  }
}

void ProducerCore::break_instance() {
  std::shared_lock lock(instance_mutex_);
  rd_kafka_test_fatal_error(instance_->get(), RD_KAFKA_RESP_ERR_OUT_OF_ORDER_SEQUENCE_NUMBER, "injected by a test");
}

}  // namespace skerry::kafka::internal
