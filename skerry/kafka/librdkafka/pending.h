// SPDX-License-Identifier: Apache-2.0
//
// Pending<T> is the future result of a librdkafka call. The waiting task, which may be cancelled, shares ownership with
// librdkafka, which holds it through the call's opaque pointer. Either may finish first.
//
//   auto pending = std::make_shared<Pending<int>>();
//   start_call(..., pending->lend(pending));          // opaque pointer of the call
//   int answer = co_await pending->answer(pending);
//   ... where the answer arrives: Pending<int>::take_back(opaque)->complete(answer);
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "skerry/async/sync.h"
#include "skerry/async/task.h"

namespace skerry::kafka::internal {

template <class T>
class Pending {
 public:
  /// Returns an opaque pointer for librdkafka, which must later be passed to take_back.
  static void* lend(const std::shared_ptr<Pending>& pending) {
    pending->lent_ = pending;
    return pending.get();
  }
  static std::shared_ptr<Pending> take_back(void* opaque) {
    return std::exchange(static_cast<Pending*>(opaque)->lent_, nullptr);
  }

  /// Call once, from any thread.
  void complete(Result<T> result) {
    result_.emplace(std::move(result));
    done_.set();
  }

  static Task<T> answer(std::shared_ptr<Pending> pending) {
    co_await pending->done_.wait();
    if constexpr (std::is_void_v<T>) {
      co_await std::move(*pending->result_);
    } else {
      co_return co_await std::move(*pending->result_);
    }
  }

 private:
  std::shared_ptr<Pending> lent_;
  std::optional<Result<T>> result_;
  Event done_;
};

}  // namespace skerry::kafka::internal
