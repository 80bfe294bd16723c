// SPDX-License-Identifier: Apache-2.0
//
// The values that propagate with a task besides its deadline, such as trace, baggage and the call being served. They
// are opaque to the runtime; other modules define the kinds. A value lives in the frame that sets it, so setting one
// costs a few stores. It is copied only when the task spawns another task or its context is captured.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

namespace skerry::internal {

enum class ValueKind : std::uint8_t { kTrace, kBaggage, kCall, kDatabaseQueue, kRequestLabel };
/// The kinds that other tasks inherit, and that find() and share() accept: all but kRequestLabel.
inline constexpr std::size_t kValueKinds = 4;

/// An immutable snapshot of a task's values. Copies of this handle share it, across threads too.
class SharedValues {
 public:
  /// Indexed by kind; null if unset.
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
struct TaskLayout;

/// Returns the current task's values, or the thread's outside a task. Do not hold across a suspension.
ContextValues& current_values();

/// A value that is active in the current task (or thread, outside tasks) from enter() to leave(), shadowing earlier
/// values. Lives in a task frame or on a stack.
class ContextValue {
 public:
  ContextValue(const ContextValue&) = delete;
  ContextValue& operator=(const ContextValue&) = delete;

 protected:
  /// find() returns `value`.
  ContextValue(ValueKind kind, const void* value) : value_(value), kind_(kind) {}
  ~ContextValue() { leave(); }
  /// Call only once.
  void enter() { enter(current_values()); }
  /// Overload for callers that already have the current values.
  void enter(ContextValues& values);
  /// Idempotent.
  void leave();

 private:
  friend class ContextValues;
  friend class ReplacedValues;
  friend struct TaskLayout;
  /// Replaces all earlier values with those in shared_.
  explicit ContextValue(SharedValues values) : shared_(std::move(values)), replaces_all_(true) {}
  /// Returns a copy that may outlive this object, or the value that it already shares.
  virtual std::shared_ptr<const void> share() const = 0;
  void leave_from_below();

  ContextValues* owner_ = nullptr;
  ContextValue* outer_ = nullptr;
  const void* const value_ = nullptr;
  // Lazily created snapshot of this value and all outer ones.
  SharedValues shared_;
  const ValueKind kind_ = ValueKind::kTrace;
  const bool replaces_all_ = false;
};

/// Replaces all of the current task's values for the lifetime of this object.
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

  /// Returns the innermost value of that kind, or null. Valid while the value is active.
  const void* find(ValueKind kind) const;
  /// Like find(), but returns an owning pointer.
  std::shared_ptr<const void> share(ValueKind kind) const;
  /// Returns a snapshot of all values, for another task.
  SharedValues share() const;
  /// Call before the task starts.
  void inherit(const ContextValues& from) {
    if (from.innermost_ != nullptr || !from.inherited_.empty()) inherited_ = from.share();
  }
  /// Takes over the values themselves instead of copies. Call before the task sets any. The other task must leave them
  /// alone until this one has ended.
  void continue_from(const ContextValues& from) {
    innermost_ = from.innermost_;
    inherited_ = from.inherited_;
  }

 private:
  friend class ContextValue;
  friend struct TaskLayout;
  ContextValue* innermost_ = nullptr;
  SharedValues inherited_;
};

inline void ContextValue::enter(ContextValues& values) {
  owner_ = &values;
  outer_ = std::exchange(values.innermost_, this);
}

inline void ContextValue::leave() {
  if (owner_ == nullptr) return;
  // Most values are removed in LIFO order.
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

/// Installs a task's values on a thread that is not running a task, for the lifetime of this object. Used for a
/// blocking call that the task awaits.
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
