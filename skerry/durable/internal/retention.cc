// SPDX-License-Identifier: Apache-2.0
#include "skerry/durable/internal/retention.h"

#include "skerry/base/internal/clock_shift.h"

namespace skerry::durable {

Task<std::int64_t> Retention::horizon(std::int64_t now_ms) {
  const Moment steady = skerry::internal::expiry_now();
  if (!has_begun_) {
    const std::string query = fmt::format("select max({}) from {} where {}", rows_.time, rows_.table, rows_.condition);
    const auto newest_ms = co_await database_.exactly_one<std::optional<std::int64_t>>(query);
    if (newest_ms && *newest_ms < now_ms - keep_.count()) clock_.distrust(*newest_ms, now_ms, steady);
    has_begun_ = true;
  }
  co_return clock_.read(now_ms, steady) - keep_.count();
}

}  // namespace skerry::durable
