// SPDX-License-Identifier: Apache-2.0
#include "skerry/kafka/admin/core.h"

#include <librdkafka/rdkafka.h>

#include <algorithm>
#include <bit>
#include <utility>

#include "skerry/async/context.h"
#include "skerry/async/go.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/kafka/librdkafka/credential_watch.h"
#include "skerry/kafka/librdkafka/errors.h"
#include "skerry/telemetry/log.h"

namespace skerry::kafka::internal {
namespace {

constexpr int kMaxAdminTimeoutMs = 3'600'000;
constexpr auto kNoCallDeadline = std::chrono::steady_clock::time_point::max();

// If librdkafka times out such a request while it waits for the coordinator, it uses freed memory once that broker is
// back. So these get its longest timeout, and their instance is replaced when ours has passed.
bool goes_to_coordinator(int operation) {
  return operation == RD_KAFKA_ADMIN_OP_DESCRIBECONSUMERGROUPS || operation == RD_KAFKA_ADMIN_OP_DELETEGROUPS ||
         operation == RD_KAFKA_ADMIN_OP_LISTCONSUMERGROUPOFFSETS ||
         operation == RD_KAFKA_ADMIN_OP_ALTERCONSUMERGROUPOFFSETS;
}

struct OptionsDelete {
  void operator()(rd_kafka_AdminOptions_t* options) const { rd_kafka_AdminOptions_destroy(options); }
};

Settings settings_of(const AdminOptions& options) {
  Settings settings(options.connection);
  // Querying a topic must not create it.
  settings.fix("allow.auto.create.topics", "false");
  return settings;
}

}  // namespace

Task<> AdminCore::start(std::shared_ptr<AdminCore> self) {
  co_await check_range("timeout in ms", self->options_.timeout.count(), 1, kMaxAdminTimeoutMs);
  if (Model* model = current_model()) co_return self->use_model(model->admin(self->options_));
  const auto version = co_await credentials_version(self->options_.connection);
  auto instance = co_await blocking([self] {
    return Instance::make(Instance::Kind::kProducer, settings_of(self->options_), 0, self->doorbell_, self->watch_);
  });
  {
    std::lock_guard lock(self->mutex_);
    self->instance_ = std::move(instance);
  }
  go_named("kafka admin", serve, self);
  watch_credentials(self->options_.connection, version, {self, &self->closed_}, [self] { return renew(self); });
}

Task<> AdminCore::renew(std::shared_ptr<AdminCore> self) {
  const Mutex::Guard guard = co_await self->renewing_.lock();
  co_await make_successor(self, self->group_);
}

Task<> AdminCore::need_group(std::shared_ptr<AdminCore> self, std::string group) {
  {
    const Mutex::Guard guard = co_await self->renewing_.lock();
    // To librdkafka, an empty name means no group.
    if (group.empty()) group = "skerry";
    if (self->group_.empty()) co_await make_successor(self, std::move(group));
  }
  co_await until_renewed(self);
}

Task<> AdminCore::forget_coordinators(std::shared_ptr<AdminCore> self) {
  co_await renew(self);
  co_await until_renewed(self);
}

Task<> AdminCore::make_successor(std::shared_ptr<AdminCore> self, std::string group) {
  co_await blocking([self, group]() -> Result<> {
    Settings settings = settings_of(self->options_);
    if (!group.empty()) settings.set("group.id", group);
    const auto kind = group.empty() ? Instance::Kind::kProducer : Instance::Kind::kConsumer;
    auto made = Instance::make(kind, settings, 0, self->doorbell_, self->watch_);
    if (!made) return fail(std::move(made));
    (*made)->skip_goodbye();  // it never joins
    std::lock_guard lock(self->mutex_);
    if (!self->closing_) self->successor_.swap(*made);
    self->doorbell_->ring();
    return {};
  });
  self->group_ = std::move(group);
}

Task<> AdminCore::until_renewed(std::shared_ptr<AdminCore> self) {
  for (;;) {
    {
      std::lock_guard lock(self->mutex_);
      if (self->closing_ || !self->successor_) co_return;
      self->renewed_.reset();
    }
    co_await self->renewed_.wait();
  }
}

std::shared_ptr<Instance> AdminCore::advance_renewal() {
  std::lock_guard lock(mutex_);
  if (successor_ && !predecessor_) {
    predecessor_ = std::exchange(instance_, std::exchange(successor_, nullptr));
    renewed_.set();
    doorbell_->ring();
  }
  const auto waits = [this](const auto& entry) { return entry.second.instance == predecessor_.get(); };
  return std::ranges::none_of(open_, waits) ? std::exchange(predecessor_, nullptr) : nullptr;
}

Task<> AdminCore::serve(std::shared_ptr<AdminCore> self) {
  co_await skerry::internal::at_boundary(serve_until_closed(self));
  co_await shielded(kEndLimit, end(self));
}

Task<> AdminCore::serve_until_closed(std::shared_ptr<AdminCore> self) {
  skerry::internal::ScopedWatch watch(self->doorbell_->fd());
  while (!self->is_closing()) {
    int taken = 0;
    while (EventPtr event = self->instance_->next_event()) {
      self->take_answer(std::move(event));
      if (++taken % kMaxEventsPerTurn == 0) co_await yield();
    }
    while (EventPtr event = self->predecessor_ ? self->predecessor_->next_event() : nullptr) {
      self->take_answer(std::move(event));
    }
    if (self->expire_calls()) {
      const Result<> renewed = co_await renew(self).result();
      if (!renewed) log::warning("a Kafka admin client cannot be replaced", {{"error", renewed.error().to_string()}});
    }
    if (std::shared_ptr<Instance> retired = self->advance_renewal()) {
      (void)co_await drop(std::move(retired)).result();
      continue;
    }
    co_await self->doorbell_->wait(watch, self->time_to_next_deadline());
  }
}

Task<> AdminCore::end(std::shared_ptr<AdminCore> self) {
  std::shared_ptr<Instance> last;
  {
    std::lock_guard lock(self->mutex_);
    self->closing_ = true;
    last = std::exchange(self->instance_, nullptr);
    self->renewed_.set();
  }
  (void)co_await drop(std::move(last)).result();
  if (self->successor_) (void)co_await drop(std::move(self->successor_)).result();
  if (self->predecessor_) (void)co_await drop(std::move(self->predecessor_)).result();
  for (const auto& [number, call] : std::exchange(self->open_, {})) {
    call.answer->complete(fail(Error::unavailable("the admin client was closed")));
  }
  self->closed_.set();
}

void AdminCore::begin_close() {
  {
    std::lock_guard lock(mutex_);
    closing_ = true;
  }
  doorbell_->ring();
}

Task<> AdminCore::close(std::shared_ptr<AdminCore> self) {
  self->begin_close();
  co_await shielded(kEndLimit, [](std::shared_ptr<AdminCore> core) -> Task<> { co_await core->closed_.wait(); }(self));
}

std::chrono::milliseconds AdminCore::timeout() const {
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(time_left().value_or(options_.timeout));
  return std::clamp(left, std::chrono::milliseconds(1), options_.timeout);
}

bool AdminCore::is_closing() const {
  std::lock_guard lock(mutex_);
  return closing_;
}

Result<std::shared_ptr<Instance>> AdminCore::instance() const {
  std::lock_guard lock(mutex_);
  if (closing_) return fail(Error::failed_precondition("the admin client is closed: create a new one"));
  return instance_;
}

Task<EventPtr> AdminCore::ask(std::shared_ptr<AdminCore> self, int operation, std::string what, Ask ask) {
  if (self->model() != nullptr) co_return Error::unimplemented("a simulated broker cannot {}", what);
  auto answer = std::make_shared<Answer>();
  co_await self->begin(operation, what, ask, answer);
  EventPtr event = co_await Answer::answer(std::move(answer));
  if (const auto code = rd_kafka_event_error(event.get()); code != RD_KAFKA_RESP_ERR_NO_ERROR) {
    co_return self->watch_->explain(to_error(code, what, rd_kafka_event_error_string(event.get())));
  }
  co_return event;
}

Result<> AdminCore::begin(int operation, std::string what, const Ask& ask, const std::shared_ptr<Answer>& answer) {
  std::lock_guard lock(mutex_);
  if (closing_) return fail(Error::failed_precondition("the admin client is closed: create a new one"));
  const std::unique_ptr<rd_kafka_AdminOptions_t, OptionsDelete> options(
      rd_kafka_AdminOptions_new(instance_->get(), static_cast<rd_kafka_admin_op_t>(operation)));
  const int timeout_ms = static_cast<int>(options_.timeout.count());
  const bool has_own_deadline = goes_to_coordinator(operation);
  rd_kafka_AdminOptions_set_request_timeout(options.get(), has_own_deadline ? kMaxAdminTimeoutMs : timeout_ms, nullptr,
                                            0);
  // Makes the broker respond once the change is applied. Operations that lack this option reject it.
  rd_kafka_AdminOptions_set_operation_timeout(options.get(), timeout_ms, nullptr, 0);
  rd_kafka_AdminOptions_set_opaque(options.get(), std::bit_cast<void*>(++last_call_));
  const auto deadline = has_own_deadline ? steady_now() + options_.timeout : kNoCallDeadline;
  open_.emplace(last_call_, Call{answer, std::move(what), instance_.get(), deadline});
  if (has_own_deadline) doorbell_->ring();
  ask({instance_->get(), options.get(), instance_->queue()});
  return {};
}

void AdminCore::take_answer(EventPtr event) {
  const int type = rd_kafka_event_type(event.get());
  if (type == RD_KAFKA_EVENT_ERROR) return;
  std::lock_guard lock(mutex_);
  const auto call = open_.extract(std::bit_cast<std::uintptr_t>(rd_kafka_event_opaque(event.get())));
  if (call) call.mapped().answer->complete(std::move(event));
}

bool AdminCore::expire_calls() {
  std::lock_guard lock(mutex_);
  bool is_in_current = false;
  std::erase_if(open_, [&, now = steady_now()](const auto& entry) {
    const Call& call = entry.second;
    if (call.deadline > now) return false;
    call.answer->complete(fail(watch_->explain(to_error(RD_KAFKA_RESP_ERR__TIMED_OUT, call.what))));
    is_in_current = is_in_current || call.instance == instance_.get();
    return true;
  });
  return is_in_current && !successor_;
}

std::chrono::nanoseconds AdminCore::time_to_next_deadline() const {
  std::lock_guard lock(mutex_);
  auto next = kNoCallDeadline;
  for (const auto& [number, call] : open_) next = std::min(next, call.deadline);
  return next == kNoCallDeadline ? std::chrono::nanoseconds::max() : next - steady_now();
}

}  // namespace skerry::kafka::internal
