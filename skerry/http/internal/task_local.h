// SPDX-License-Identifier: Apache-2.0
//
// TaskLocal makes a value available to everything that the running task awaits, but not to the tasks that it starts.
// It suits values that are set often and read rarely: setting one only links it into a list per thread, and reading
// searches that list, newest first.
#pragma once

#include <utility>

#include "skerry/async/internal/fiber.h"

namespace skerry::http::internal {

/// Must be a local variable of a task.
template <class T>
class TaskLocal {
 public:
  explicit TaskLocal(T value) : value_(std::move(value)), older_(std::exchange(newest_, this)) {
    if (older_ != nullptr) older_->newer_ = this;
  }
  ~TaskLocal() {
    (newer_ != nullptr ? newer_->older_ : newest_) = older_;
    if (older_ != nullptr) older_->newer_ = newer_;
  }
  TaskLocal(const TaskLocal&) = delete;
  TaskLocal& operator=(const TaskLocal&) = delete;

  /// Returns the running task's innermost value, or null.
  static T* find() {
    const skerry::internal::Fiber* fiber = skerry::internal::Fiber::current();
    for (TaskLocal* local = newest_; local != nullptr; local = local->older_) {
      if (local->fiber_ == fiber) return &local->value_;
    }
    return nullptr;
  }

 private:
  static inline thread_local TaskLocal* newest_ = nullptr;

  T value_;
  const skerry::internal::Fiber* fiber_ = skerry::internal::Fiber::current();
  TaskLocal* older_;
  TaskLocal* newer_ = nullptr;
};

}  // namespace skerry::http::internal
