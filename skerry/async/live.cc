// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/live.h"

#include "skerry/async/internal/spare_workers.h"
#include "skerry/async/runtime.h"

namespace skerry::internal {
namespace {

struct LiveOwner {
  void operator()(const void*) {
    std::shared_ptr<const void> last = std::move(value);
    if (!is_replaced || Fiber::current() == nullptr) return;
    if (SpareWorkers* spares = Runtime::current().spare_workers()) spares->drop(std::move(last));
  }

  std::shared_ptr<const void> value;
  bool is_replaced = false;
};

}  // namespace

std::shared_ptr<const void> hold_live_value(std::shared_ptr<const void> value) {
  const void* const address = value.get();
  return {address, LiveOwner{std::move(value)}};
}

void mark_as_replaced(const std::shared_ptr<const void>& held) {
  if (auto* owner = std::get_deleter<LiveOwner>(held)) owner->is_replaced = true;
}

}  // namespace skerry::internal
