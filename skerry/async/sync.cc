// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/sync.h"

namespace skerry {

bool Semaphore::AcquireWait::await_ready() noexcept {
  Worker* worker = Worker::current();
  return worker->spend_budget() && semaphore_.take(want(), worker->fiber()->id());
}

std::uint64_t Semaphore::AcquireWait::holder() const {
  std::lock_guard lock(semaphore_.mutex());
  return semaphore_.taken_by_;
}

bool Semaphore::take(std::size_t count, std::uint64_t task) {
  std::lock_guard lock(mutex());
  if (first() != nullptr || !try_take(count)) return false;
  taken_by_ = task;
  return true;
}

void Semaphore::release(std::size_t count) {
  std::lock_guard lock(mutex());
  permits_ += count;
  grant();
}

std::size_t Semaphore::available() const {
  std::lock_guard lock(mutex());
  return permits_;
}

bool Semaphore::try_take(std::size_t count) {
  if (permits_ < count) return false;
  permits_ -= count;
  return true;
}

void Semaphore::grant() {
  while (first() != nullptr && try_take(first()->want())) {
    taken_by_ = first()->task();
    wake_first();
  }
}

std::uint64_t Mutex::LockWait::HolderWait::holder() const {
  std::lock_guard lock(mutex_.mutex());
  return mutex_.holder_;
}

bool Mutex::take_shared(const Worker* worker, std::uint64_t task) noexcept {
  std::lock_guard lock(mutex());
  end_favour();
  if (holder_ != 0) return false;
  // The mutex adopts the bias of its internal lock.
  if (!had_favourite_ && mutex().favours(worker)) {
    had_favourite_ = true;
    held_by_favourite_.store(task, std::memory_order_relaxed);
    favourite_.store(worker, std::memory_order_relaxed);
    return true;
  }
  holder_ = task;
  return true;
}

bool Mutex::take_late(const Worker* worker, std::uint64_t task) noexcept {
  {
    std::lock_guard lock(mutex());
    if (held_since_favour_) return true;
  }
  return take_shared(worker, task);
}

void Mutex::unlock_shared() noexcept {
  std::lock_guard lock(mutex());
  end_favour();
  release();
}

void Mutex::unlock_late() noexcept {
  std::lock_guard lock(mutex());
  if (held_since_favour_) release();
}

void Mutex::end_favour() noexcept {
  const Worker* favourite = favourite_.load(std::memory_order_relaxed);
  if (favourite == nullptr) return;
  favourite_.store(nullptr, std::memory_order_relaxed);
  if (favourite != Worker::current()) internal::BiasedLock::synchronize_threads();
  holder_ = held_by_favourite_.load(std::memory_order_acquire);
  held_since_favour_ = holder_ != 0;
}

void Mutex::release() noexcept {
  held_since_favour_ = false;
  holder_ = 0;
  grant();
}

void Mutex::grant() {
  if (first() == nullptr) return;
  const Worker* worker = Worker::current();
  if (worker != nullptr && favourite_.load(std::memory_order_relaxed) == worker &&
      held_by_favourite_.load(std::memory_order_relaxed) == 0) {
    // The waiter is a task on the favoured worker that only had to yield.
    held_by_favourite_.store(first()->task(), std::memory_order_relaxed);
    return wake_first();
  }
  end_favour();
  if (holder_ != 0) return;
  holder_ = first()->task();
  wake_first();
}

void Event::set() {
  std::lock_guard lock(mutex());
  set_ = true;
  grant();
}

void Event::reset() {
  std::lock_guard lock(mutex());
  set_ = false;
}

bool Event::is_set() const {
  std::lock_guard lock(mutex());
  return set_;
}

void Event::grant() {
  while (set_ && first() != nullptr) wake_first();
}

}  // namespace skerry
