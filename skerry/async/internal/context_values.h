// SPDX-License-Identifier: Apache-2.0
//
// The values that propagate with a task besides its deadline: trace, baggage and the call being served. They are opaque
// to the runtime; other modules define the kinds. A value lives in the frame that sets it, so setting one costs a few
// stores. It is copied only when the task spawns another task or its context is captured.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

namespace skerry::internal {

enum class ValueKind : std::uint8_t { kTrace, kBaggage, kCall };
inline constexpr std::size_t kValueKinds = 3;

/// Copies of a task's values at one moment, which never change. A handle: who copies it shares them, on any thread.
class SharedValues {
 public:
  /// By kind; null for what the task does not have.
  using Values = std::array<std::shared_ptr<const void>, kValueKinds>;

  /// No values.
  SharedValues() = default;
  explicit SharedValues(Values values);
  SharedValues(const SharedValues& other) noexcept : copies_(other.copies_) {
    if (copies_ != nullptr) copies_->references.fetch_add(1, std::memory_order_relaxed);
  }
  SharedValues(SharedValues&& other) noexcept : copies_(std::exchange(other.copies_, nullptr)) {}
  SharedValues& operator=(SharedValues other) noexcept {
    std::swap(copies_, other.copies_);
    return *this;
  }
  ~SharedValues() {
    if (copies_ != nullptr) drop_reference();
  }

  bool empty() const { return copies_ == nullptr; }
  std::shared_ptr<const void> share(ValueKind kind) const {
    return copies_ != nullptr ? copies_->values[static_cast<std::size_t>(kind)] : nullptr;
  }
  const void* find(ValueKind kind) const {
    return copies_ != nullptr ? copies_->values[static_cast<std::size_t>(kind)].get() : nullptr;
  }

 private:
  struct Copies {
    Values values;
    std::atomic<std::uint32_t> references{1};
  };
  void drop_reference() noexcept;

  Copies* copies_ = nullptr;
};

class ContextValues;

/// The running task's values; on a thread that runs none, those of the thread. Not to be kept over a suspension.
ContextValues& current_values();

/// One value, in force in the running task (or on the thread, outside of tasks) from enter() to leave(), above those
/// that were there before. Lives in a frame of the task or on a stack.
class ContextValue {
 public:
  ContextValue(const ContextValue&) = delete;
  ContextValue& operator=(const ContextValue&) = delete;

 protected:
  /// `value` is what find() gives.
  ContextValue(ValueKind kind, const void* value) : value_(value), kind_(kind) {}
  ~ContextValue() { leave(); }
  /// Once.
  void enter() { enter(current_values()); }
  /// The same for who has asked for the current values already.
  void enter(ContextValues& values);
  /// Idempotent.
  void leave();

 private:
  friend class ContextValues;
  friend class ReplacedValues;
  /// Instead of all that were there before: those in shared_.
  explicit ContextValue(SharedValues values) : shared_(std::move(values)), replaces_all_(true) {}
  /// A copy that may outlive this object, or what this object shares.
  virtual std::shared_ptr<const void> share() const = 0;
  void leave_from_below();

  ContextValues* owner_ = nullptr;
  ContextValue* outer_ = nullptr;
  const void* const value_ = nullptr;
  // Of this value and all below it, once somebody has asked for them.
  SharedValues shared_;
  const ValueKind kind_ = ValueKind::kTrace;
  const bool replaces_all_ = false;
};

/// Puts other values in the place of all that the running task has, for the life of this object.
class ReplacedValues final : ContextValue {
 public:
  explicit ReplacedValues(SharedValues values) : ContextValue(std::move(values)) { enter(); }

 private:
  std::shared_ptr<const void> share() const override { return nullptr; }
};

/// All values of one task.
class ContextValues {
 public:
  ContextValues() = default;
  ContextValues(const ContextValues&) = delete;
  ContextValues& operator=(const ContextValues&) = delete;

  /// The innermost value of that kind, or null. Valid while it is in force.
  const void* find(ValueKind kind) const;
  /// The same to be kept.
  std::shared_ptr<const void> share(ValueKind kind) const;
  /// All of them, for another task.
  SharedValues share() const;
  /// For a task that has not begun.
  void inherit(const ContextValues& from) {
    if (from.innermost_ != nullptr || !from.inherited_.empty()) inherited_ = from.share();
  }

 private:
  friend class ContextValue;
  ContextValue* innermost_ = nullptr;
  SharedValues inherited_;
};

inline void ContextValue::enter(ContextValues& values) {
  owner_ = &values;
  outer_ = std::exchange(values.innermost_, this);
}

inline void ContextValue::leave() {
  if (owner_ == nullptr) return;
  // Most leave in the reverse order of their coming.
  if (owner_->innermost_ != this) [[unlikely]]
    return leave_from_below();
  owner_->innermost_ = outer_;
  owner_ = nullptr;
}

inline const void* ContextValues::find(ValueKind kind) const {
  for (const ContextValue* value = innermost_; value != nullptr; value = value->outer_) {
    if (value->replaces_all_) return value->shared_.find(kind);
    if (value->kind_ == kind) return value->value_;
  }
  return inherited_.find(kind);
}

/// Makes a task's values those of this thread, which runs none, for the life of this object: for a blocking call on
/// which the task waits.
class BorrowedValues {
 public:
  explicit BorrowedValues(ContextValues& values);
  ~BorrowedValues();
  BorrowedValues(const BorrowedValues&) = delete;
  BorrowedValues& operator=(const BorrowedValues&) = delete;

 private:
  ContextValues* const outer_;
};

}  // namespace skerry::internal
