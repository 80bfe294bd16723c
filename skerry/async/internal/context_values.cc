// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/context_values.h"

#include "skerry/async/internal/fiber.h"
#include "skerry/async/internal/frame_memory.h"

namespace skerry::internal {
namespace {

constinit thread_local ContextValues* borrowed_values = nullptr;

}  // namespace

SharedValues::SharedValues(Values values) : copies_(new (allocate_frame(sizeof(Copies))) Copies{std::move(values)}) {}

void SharedValues::drop_reference() noexcept {
  // The sole owner can skip the atomic decrement.
  if (copies_->references.load(std::memory_order_acquire) != 1 &&
      copies_->references.fetch_sub(1, std::memory_order_acq_rel) != 1)
    return;
  copies_->~Copies();
  free_frame(copies_, sizeof(Copies));
}

void ContextValue::leave_from_below() {
  ContextValue** link = &owner_->innermost_;
  // The cached snapshots of inner values include this value too.
  for (; *link != this; link = &(*link)->outer_) {
    if (!(*link)->replaces_all_) (*link)->shared_ = SharedValues();
  }
  *link = outer_;
  owner_ = nullptr;
}

std::shared_ptr<const void> ContextValues::share(ValueKind kind) const {
  for (const ContextValue* value = innermost_; value != nullptr; value = value->outer_) {
    if (value->replaces_all_ || !value->shared_.empty()) return value->shared_.share(kind);
    if (value->kind_ == kind) return value->share();
  }
  return inherited_.share(kind);
}

SharedValues ContextValues::share() const {
  if (innermost_ == nullptr) return inherited_;
  if (!innermost_->replaces_all_ && innermost_->shared_.empty()) {
    innermost_->shared_ = SharedValues({share(ValueKind::kTrace), share(ValueKind::kBaggage), share(ValueKind::kCall),
                                        share(ValueKind::kDatabaseQueue)});
  }
  return innermost_->shared_;
}

// Not inlined, so that callers cannot cache a thread-local address across a suspension.
ContextValues& current_values() {
  if (Fiber* fiber = Fiber::current()) return fiber->values;
  if (borrowed_values != nullptr) return *borrowed_values;
  thread_local ContextValues values_of_thread;
  return values_of_thread;
}

BorrowedValues::BorrowedValues(ContextValues& values) : outer_(std::exchange(borrowed_values, &values)) {}

BorrowedValues::~BorrowedValues() { borrowed_values = outer_; }

}  // namespace skerry::internal
