// SPDX-License-Identifier: Apache-2.0
//
// Pending<T> is the future result of a librdkafka call. The waiting task, which may be cancelled, shares ownership with
// whoever takes the call's response. Either may finish first.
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
  std::optional<Result<T>> result_;
  Event done_;
};

}  // namespace skerry::kafka::internal
