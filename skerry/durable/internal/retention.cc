// SPDX-License-Identifier: Apache-2.0
#include "skerry/durable/internal/retention.h"

#include <algorithm>

namespace skerry::durable {

std::int64_t expiry_time(skerry::internal::RetentionClock& clock, std::int64_t database_ms) {
  return std::min<std::int64_t>(database_ms, clock.read().time_since_epoch() / std::chrono::milliseconds(1));
}

Task<std::int64_t> Retention::horizon(std::int64_t now_ms) {
  if (!has_begun_) {
    const std::string query = fmt::format("select max({}) from {} where {}", rows_.time, rows_.table, rows_.condition);
    const auto newest_ms = co_await database_.exactly_one<std::optional<std::int64_t>>(query);
    if (newest_ms) clock_.resume(std::chrono::system_clock::time_point(std::chrono::milliseconds(*newest_ms)), keep_);
    has_begun_ = true;
  }
  co_return expiry_time(clock_, now_ms) - keep_.count();
}

}  // namespace skerry::durable
