// SPDX-License-Identifier: Apache-2.0
//
// The task that serves a producer: takes the delivery reports, and keeps an instance that works.
#include <librdkafka/rdkafka.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/kafka/librdkafka/errors.h"
#include "skerry/kafka/producer/core.h"
#include "skerry/kafka/producer/wire.h"
#include "skerry/telemetry/log.h"

namespace skerry::kafka::internal {
namespace {

// Takes a lock that is held while a topic is looked up. Where the blocking pool refuses the call, it is made here.
template <class F>
Task<> off_the_worker(F change) {
  const Result<> changed = co_await shielded(kEndLimit, blocking(std::ref(change))).result();
  if (!changed) change();
}

}  // namespace

Task<> ProducerCore::serve(std::shared_ptr<ProducerCore> self) {
  // Cleans up after every end of the loop, its cancellation too.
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
    if (std::optional<Error> error = self->instance_ ? self->instance_->fatal_error() : std::nullopt) {
      self->back_off(*error);
      co_await shielded(kEndLimit, retire_instance(self, std::move(*error)));
    } else if (until_open.count() <= 0) {
      co_await shielded(kEndLimit, open_requested_instance(self));
    } else {
      co_await self->doorbell_->wait(watch, std::min(*left, until_open));
    }
  }
}

std::chrono::nanoseconds ProducerCore::time_to_open() const {
  std::lock_guard lock(mutex_);
  return instance_requested_ ? reopen_at_ - steady_now() : std::chrono::nanoseconds::max();
}

void ProducerCore::back_off(const Error& reason) {
  log::error("a Kafka producer failed; a later send opens a new one", {{"error", reason.to_string()}});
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
  });
  if (retired) {
    while (self->take_events(*retired)) co_await yield();
    // librdkafka points to the values in flight until its threads have ended.
    const auto values = std::make_shared<std::list<InFlight>>();
    retired->keep_alive(values);
    co_await drop(std::move(retired)).result();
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
