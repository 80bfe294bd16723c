// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/internal/database_clock.h"

#include <chrono>

#include "skerry/base/clock.h"
#include "skerry/base/internal/clock_shift.h"
#include "skerry/sql/backend/simulated_servers.h"

namespace skerry::sql::internal {
namespace {

constexpr std::chrono::seconds kSynchronizeInterval{2};

template <class TimePoint>
std::int64_t epoch_ms(TimePoint time) {
  return std::chrono::floor<std::chrono::milliseconds>(time.time_since_epoch()).count();
}

std::int64_t local_ms() {
  SimulatedServers* servers = simulated_servers();
  return epoch_ms(servers != nullptr ? servers->time_of_stand_in().value_or(system_now()) : system_now());
}

}  // namespace

Task<std::int64_t> DatabaseClock::read(Executor& executor) {
  if (executor.engine() == Engine::kSqlite) co_return local_ms();
  const char* query = executor.engine() == Engine::kMysql
                          ? "select timestampdiff(microsecond, '1970-01-01', utc_timestamp(3)) div 1000"
                          : "select (extract(epoch from clock_timestamp()) * 1000)::bigint";
  const auto now = co_await executor.one<std::int64_t>(query);
  co_return now.value_or(0) + skerry::internal::clock_shift().count();
}

Task<std::int64_t> DatabaseClock::synchronize(Executor& executor) {
  const auto asked = steady_now();
  if (executor.engine() != Engine::kSqlite && epoch_ms(asked) >= fresh_until_ms_) {
    const std::int64_t server_ms = co_await read(executor);
    offset_ms_ = server_ms - epoch_ms(skerry::internal::expiry_now());
    // Counted from the request, so that a response that was delayed for long is not reused.
    fresh_until_ms_ = epoch_ms(asked + kSynchronizeInterval);
  }
  co_return now_ms();
}

std::int64_t DatabaseClock::now_ms() const {
  return fresh_until_ms_ == 0 ? local_ms() : epoch_ms(skerry::internal::expiry_now()) + offset_ms_;
}

}  // namespace skerry::sql::internal
