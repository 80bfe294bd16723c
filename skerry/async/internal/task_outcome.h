// SPDX-License-Identifier: Apache-2.0
//
// TaskOutcome stores how a task ended. It resembles std::variant, but its destructor needs no call or jump table, a
// cost that every task would pay.
#pragma once

#include <cstdint>
#include <exception>
#include <memory>
#include <utility>

#include "skerry/base/error.h"

namespace skerry::internal {

/// `Task` owns another frame, which has the value. A `Value` whose construction throws leaves nothing behind.
template <class Value, class Task>
class TaskOutcome {
 public:
  TaskOutcome() noexcept {}
  ~TaskOutcome() { destroy(); }
  TaskOutcome(const TaskOutcome&) = delete;
  TaskOutcome& operator=(const TaskOutcome&) = delete;

  // Each setter replaces the previous contents.
  template <class... Arguments>
  void set_value(Arguments&&... arguments) {
    clear();
    std::construct_at(&value_, std::forward<Arguments>(arguments)...);
    kind_ = Kind::kValue;
  }
  void set_task(Task&& task) noexcept {
    clear();
    std::construct_at(&task_, std::move(task));
    kind_ = Kind::kTask;
  }
  void set_error(Error&& error) noexcept {
    clear();
    std::construct_at(&error_, std::move(error));
    kind_ = Kind::kError;
  }
  void set_panic(std::exception_ptr panic) noexcept {
    clear();
    std::construct_at(&panic_, std::move(panic));
    kind_ = Kind::kPanic;
  }

  // These return null if another alternative is active.
  Value* value() { return kind_ == Kind::kValue ? &value_ : nullptr; }
  Task* task() { return kind_ == Kind::kTask ? &task_ : nullptr; }
  Error* error() { return kind_ == Kind::kError ? &error_ : nullptr; }
  const std::exception_ptr* panic() const { return kind_ == Kind::kPanic ? &panic_ : nullptr; }

 private:
  enum class Kind : std::uint8_t { kNone, kValue, kTask, kError, kPanic };

  void clear() noexcept {
    if (kind_ == Kind::kNone) [[likely]]
      return;
    destroy();
    kind_ = Kind::kNone;
  }
  void destroy() noexcept {
    if (kind_ == Kind::kValue) [[likely]] {
      std::destroy_at(&value_);
    } else if (kind_ == Kind::kTask) {
      std::destroy_at(&task_);
    } else if (kind_ != Kind::kNone) {
      destroy_failure();
    }
  }
  [[gnu::cold]] void destroy_failure() noexcept {
    if (kind_ == Kind::kError) {
      std::destroy_at(&error_);
    } else {
      std::destroy_at(&panic_);
    }
  }

  union {
    Value value_;
    Task task_;
    Error error_;
    std::exception_ptr panic_;
  };
  Kind kind_ = Kind::kNone;
};

}  // namespace skerry::internal
