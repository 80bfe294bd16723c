// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/internal/repeated_check.h"

#include <utility>

namespace skerry::discovery {

Task<> check_repeatedly(RepeatedCheck check, std::function<Task<>()> probe,
                        std::function<Task<>(Result<>)> on_verdict) {
  CheckTally tally;
  co_await skerry::internal::run_periodically(check.rounds, [&]() -> Task<> {
    Result<> probed = co_await probe().result();
    if (!tally.decides(check.is_healthy, probed.has_value(), check.thresholds)) co_return;
    check.is_healthy = probed.has_value();
    co_await on_verdict(std::move(probed));
  });
}

}  // namespace skerry::discovery
