// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/promise.h"

#include <utility>

namespace skerry::internal {

std::coroutine_handle<> end_with_error(PromiseBase* promise, Error error, bool by_cancellation) noexcept {
  for (;;) {
    Continuation* continuation = promise->continuation;
    PromiseBase* parent = continuation->parent;
    // Destroys the frame that `promise` lives in, and with it the awaiter that may have called this function.
    continuation->drop_child();
    const Delivery delivery = continuation->delivery();
    const bool looks = delivery != Delivery::kPropagate && !(delivery == Delivery::kResult && by_cancellation);
    if (looks) {
      continuation->deliver(std::move(error), by_cancellation);
      return parent != nullptr ? transfer_to(parent->handle()) : std::noop_coroutine();
    }
    promise = parent;
  }
}

}  // namespace skerry::internal
