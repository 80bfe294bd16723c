// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/wait_group.h"

#include "skerry/async/panic.h"

namespace skerry {

void WaitGroup::add(std::int64_t delta) {
  std::lock_guard lock(mutex());
  if (count_ + delta < 0) panic("negative WaitGroup counter");
  count_ += delta;
  grant();
}

bool WaitGroup::try_take(std::size_t) { return count_ == 0; }

void WaitGroup::grant() {
  while (count_ == 0 && first() != nullptr) wake_first();
}

}  // namespace skerry
