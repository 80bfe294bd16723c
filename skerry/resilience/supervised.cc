// SPDX-License-Identifier: Apache-2.0
#include "skerry/resilience/supervised.h"

#include <fmt/format.h>

#include "skerry/async/runtime.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"

namespace skerry::internal {

void Restarts::begin_run() { begun_ = steady_now(); }

Task<> Restarts::after_failure(Error error, std::string origin) {
  if (steady_now() - begun_ >= supervision_.stable_after) {
    restarts_ = 0;
    backoff_.reset();
  }
  if (restarts_++ == supervision_.max_restarts) co_await error;
  const std::chrono::nanoseconds delay = backoff_.next();
  Runtime::current().report(
      fmt::format("supervised task {} failed and will restart in {} ms: {}\n{}", Fiber::current()->name(),
                  std::chrono::duration_cast<std::chrono::milliseconds>(delay).count(), error.to_string(), origin));
  co_await sleep(delay);
}

}  // namespace skerry::internal
