// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/condition.h"

#include <utility>

#include "skerry/base/check.h"

namespace skerry {

// Forwards a notification to the next waiter if its recipient can no longer use it.
struct Condition::Notified {
  explicit Notified(Condition& by) : condition(&by) {}
  Notified(const Notified&) = delete;
  Notified& operator=(const Notified&) = delete;
  ~Notified() {
    if (condition != nullptr) condition->notify_one();
  }
  Condition* condition;
};

Task<> Condition::wait(Mutex::Guard& guard) {
  SKERRY_CHECK(guard.holds(), "Condition::wait requires a guard that holds its mutex");
  Mutex& mutex = *guard.mutex_;
  // Owned by this frame, so the mutex is released however the wait ends.
  Mutex::Guard held(std::exchange(guard.mutex_, nullptr));
  co_await NotifyWait(*this, held);
  Notified notified(*this);
  Mutex::Guard again = co_await mutex.lock();
  notified.condition = nullptr;
  guard.mutex_ = std::exchange(again.mutex_, nullptr);
}

void Condition::notify_one() {
  std::lock_guard lock(mutex());
  if (first() != nullptr) wake_first();
}

void Condition::notify_all() {
  std::lock_guard lock(mutex());
  while (first() != nullptr) wake_first();
}

}  // namespace skerry
