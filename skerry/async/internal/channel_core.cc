// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/channel_core.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <mutex>

#include "skerry/async/panic.h"
#include "skerry/base/clock.h"
#include "skerry/base/ids.h"

namespace skerry::internal {

Waiter* ChannelCore::claim_first(WaiterQueue& queue) {
  while (Waiter* waiter = queue.first()) {
    queue.remove(*waiter);
    if (waiter->alone) {
      --owners_;
      waiter->fiber->claim();
      return waiter;
    }
    if (waiter->fiber->try_claim()) return waiter;
  }
  return nullptr;
}

bool ChannelCore::leave(Waiter& waiter) {
  lock.lock();
  const bool queued = waiter.queued;
  if (queued) queue_of(waiter).remove(waiter);
  const bool owned = queued || !waiter.alone;
  const bool last = owned && --owners_ == 0;
  lock.unlock();
  if (last) delete this;
  return queued;
}

bool ChannelCore::close() {
  std::lock_guard guard(lock);
  if (closed) return false;
  closed = true;
  while (Waiter* receiver = claim_receiver()) receiver->complete(false);
  while (Waiter* sender = claim_sender()) sender->complete(false);
  return true;
}

bool ChannelCore::is_closed() {
  std::lock_guard guard(lock);
  return closed;
}

bool ChannelCore::is_drained() {
  std::lock_guard guard(lock);
  return closed && buffered() == 0;
}

std::size_t ChannelCore::size() {
  std::lock_guard guard(lock);
  return buffered();
}

void ChannelCore::drop_handle() {
  // The sole handle can skip the atomic decrement.
  if (handles_.load(std::memory_order_acquire) != 1 && handles_.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
  lock.lock();
  const bool last = --owners_ == 0;
  lock.unlock();
  if (last) delete this;
}

constinit MovedFromChannel moved_from_channel;

void used_moved_from_channel() {
  const Fiber* fiber = Fiber::current();
  panic(fmt::format("use of a channel that was moved from, in task \"{}\"", fiber != nullptr ? fiber->name() : "none"));
}

bool ChannelWait::wait(PromiseBase* frame) {
  Fiber* fiber = Worker::current()->fiber();
  if (fiber->cancelled()) {
    fiber->end_in_turn(frame);
    return true;
  }
  waiter_.fiber = fiber;
  waiter_.alone = true;
  fiber->begin_wait(this, frame);
  if (channel_ != nullptr) channel_->enqueue(waiter_);
  return true;
}

bool ChannelWait::cancel() noexcept {
  if (channel_ != nullptr && !channel_->leave(waiter_)) return false;
  waiter_.fiber->claim();
  return true;
}

/// Locks the channels of all cases, each once, in the order of their addresses, so that two selects never deadlock.
class SelectWait::LockAll {
 public:
  explicit LockAll(std::span<SelectCase* const> cases) {
    for (SelectCase* each : cases) {
      if (each->kind() != SelectCase::Kind::kChannel) continue;
      if (ChannelCore* channel = static_cast<ChannelCase*>(each)->channel()) insert(channel);
    }
    for (std::size_t i = 0; i < count_; ++i) channels_[i]->lock.lock();
  }
  ~LockAll() {
    while (count_ > 0) channels_[--count_]->lock.unlock();
  }
  LockAll(const LockAll&) = delete;
  LockAll& operator=(const LockAll&) = delete;

 private:
  void insert(ChannelCore* channel) {
    std::size_t place = count_;
    while (place > 0 && channels_[place - 1] > channel) --place;
    if (place > 0 && channels_[place - 1] == channel) return;
    std::copy_backward(channels_.begin() + place, channels_.begin() + count_, channels_.begin() + count_ + 1);
    channels_[place] = channel;
    ++count_;
  }
  std::array<ChannelCore*, kMaxCases> channels_;
  std::size_t count_ = 0;
};

// Requires all locks. Cases are tried in shuffled order so that each ready case is equally likely.
bool SelectWait::choose_ready() {
  std::array<std::uint8_t, kMaxCases> order;
  for (std::size_t i = 0; i < cases_.size(); ++i) {
    const std::size_t j = i > 0 ? random_below(i + 1) : 0;
    order[i] = order[j];
    order[j] = static_cast<std::uint8_t>(i);
  }
  for (std::size_t i = 0; i < cases_.size(); ++i) {
    SelectCase* each = cases_[order[i]];
    if (each->kind() == SelectCase::Kind::kTimer) {
      if (static_cast<TimerCase*>(each)->until() > steady_now()) continue;
    } else if (each->kind() == SelectCase::Kind::kChannel) {
      auto* channel_case = static_cast<ChannelCase*>(each);
      if (channel_case->channel() == nullptr || !channel_case->try_complete()) continue;
    } else if (each->kind() == SelectCase::Kind::kDefault || !fiber_->cancelled()) {
      continue;
    }
    chosen_ = order[i];
    return true;
  }
  return false;
}

std::optional<std::size_t> SelectWait::find(SelectCase::Kind kind) const {
  const auto found = std::ranges::find(cases_, kind, &SelectCase::kind);
  if (found == cases_.end()) return std::nullopt;
  return found - cases_.begin();
}

bool SelectWait::suspend(PromiseBase* frame) {
  Worker* worker = Worker::current();
  fiber_ = worker->fiber();
  LockAll locks(cases_);
  if (choose_ready()) {
    if (has_default_ || worker->spend_budget()) return false;
    fiber_->go_to_end_of_queue(frame);
    return true;
  }
  if (has_default_) {
    chosen_ = *find(SelectCase::Kind::kDefault);
    return false;
  }
  if (fiber_->cancelled()) {
    fiber_->end_in_turn(frame);
    return true;
  }
  fiber_->begin_wait(this, frame);
  enqueue();
  return true;
}

// Requires all locks. After the first push another worker may see the wait, but blocks on the lock.
void SelectWait::enqueue() {
  for (SelectCase* each : cases_) {
    if (each->kind() == SelectCase::Kind::kTimer) {
      auto* timer_case = static_cast<TimerCase*>(each);
      timer_case->timer.fiber = fiber_;
      timer_case->timer.expired = [](TimerNode* node) {
        auto* timer = static_cast<TimerCase::Timer*>(node);
        if (!timer->fiber->try_claim()) return;
        timer->completed = true;
        timer->fiber->wake();
      };
      fiber_->home()->schedule(timer_case->timer, timer_case->until());
    } else if (each->kind() == SelectCase::Kind::kChannel) {
      auto* channel_case = static_cast<ChannelCase*>(each);
      if (channel_case->channel() == nullptr) continue;
      channel_case->waiter.fiber = fiber_;
      channel_case->channel()->enqueue(channel_case->waiter);
    }
  }
}

// Runs on the home worker after the claim: no more cases can complete, but other threads may still see the waiters.
// Returns the index of the completed case.
std::size_t SelectWait::leave_queues() noexcept {
  std::size_t completed = kMaxCases;
  for (std::size_t i = 0; i < cases_.size(); ++i) {
    if (cases_[i]->kind() == SelectCase::Kind::kTimer) {
      TimerCase::Timer& timer = static_cast<TimerCase*>(cases_[i])->timer;
      fiber_->home()->cancel(timer);
      if (timer.completed) completed = i;
    } else if (cases_[i]->kind() == SelectCase::Kind::kChannel) {
      auto* channel_case = static_cast<ChannelCase*>(cases_[i]);
      if (channel_case->channel() == nullptr) continue;
      channel_case->channel()->leave(channel_case->waiter);
      if (channel_case->waiter.completed) completed = i;
    }
  }
  return completed;
}

std::size_t SelectWait::finish() {
  if (chosen_ == kMaxCases) chosen_ = leave_queues();
  cases_[chosen_]->finish();
  return chosen_;
}

bool SelectWait::cancel() noexcept {
  if (!fiber_->try_claim()) return false;
  leave_queues();
  const auto cancellation = find(SelectCase::Kind::kCancellation);
  if (!cancellation) return true;
  chosen_ = *cancellation;
  fiber_->wake();
  return false;
}

}  // namespace skerry::internal
