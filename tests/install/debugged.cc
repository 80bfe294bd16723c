// SPDX-License-Identifier: Apache-2.0
//
// The program in which gdb_test.py prints a task, an error and the awaiters of a running task.
#include <csignal>
#include <utility>

#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/async/task.h"
#include "skerry/async/testing/traced_request.h"

skerry::Task<int> count_orders() { co_return 1; }

skerry::Task<> deep() {
  co_await count_orders();
  std::raise(SIGTRAP);
}

skerry::Task<> middle() { co_await deep(); }

skerry::Task<> handler() {
  const skerry::async_test::TracedRequest request;
  co_await skerry::with_scope([](skerry::Scope& scope) -> skerry::Task<> {
    scope.go(middle);
    co_return;
  });
}

int main() {
  const skerry::Error error = skerry::Error::not_found("no user u9");
  skerry::Task<int> moved = count_orders();
  [[maybe_unused]] const skerry::Task<int> task = std::move(moved);
  std::raise(SIGTRAP);
  skerry::Runtime runtime({.workers = 1});
  return runtime.run(handler) ? 0 : 1;
}
