// SPDX-License-Identifier: Apache-2.0
//
// Requests arrive on any worker, but the supervisor belongs to one.
#pragma once

#include <utility>

#include "skerry/async/scope.h"

namespace skerry::platform {

/// Runs the task that `make` returns on the worker, and returns its outcome.
template <class T, class Make>
Task<T> on_worker(Worker* worker, Make make) {
  Result<T> outcome;
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go_on(*worker, [&]() -> Task<> { outcome = co_await make().result(); });
    co_return;
  });
  co_return co_await std::move(outcome);
}

}  // namespace skerry::platform
