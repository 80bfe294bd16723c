// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/once.h"

namespace skerry {

bool Once::is_done() const {
  std::lock_guard lock(mutex());
  return state_ == State::kDone;
}

void Once::ended(bool succeeded) {
  std::lock_guard lock(mutex());
  state_ = succeeded ? State::kDone : State::kIdle;
  grant();
}

// A caller that acquires the Once before it is done runs the function; only that caller can mark it done.
bool Once::try_take(std::size_t) {
  if (state_ == State::kRunning) return false;
  if (state_ == State::kIdle) state_ = State::kRunning;
  return true;
}

void Once::grant() {
  while (first() != nullptr && try_take(first()->want())) wake_first();
}

}  // namespace skerry
