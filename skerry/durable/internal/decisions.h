// SPDX-License-Identifier: Apache-2.0
//
// The pure decisions of durable work. Numbers of milliseconds count from 1970 by the database's clock.
#pragma once

#include <chrono>
#include <cstdint>
#include <limits>
#include <optional>
#include <string_view>

namespace skerry::durable {

using Moment = std::chrono::steady_clock::time_point;

/// The due time of no work.
inline constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();

/// An own lease stays kOwn after its end, until somebody else takes it.
enum class Lease : std::uint8_t { kFree, kOwn, kTaken, kExpired };
/// `owner` is empty if the row has none.
Lease judge_lease(std::string_view owner, std::int64_t until_ms, std::string_view self, std::int64_t now_ms);

/// The time until `due_ms`, between zero and `most`.
std::chrono::milliseconds time_until(std::int64_t due_ms, std::int64_t now_ms, std::chrono::milliseconds most);

/// Bookkeeping that can wait is written in rounds, unless kMaxRoundRows rows wait. A round is open for kRoundWindow.
inline constexpr std::chrono::milliseconds kRoundInterval{1'000};
inline constexpr std::chrono::milliseconds kRoundWindow{60};
inline constexpr std::size_t kMaxRoundRows = 250;
/// When the first round after `now` opens.
Moment round_after(Moment first_round, Moment now);

/// An outage of the broker, from reports that come about every second. Replies are late for some time after it, while
/// clients reconnect and groups form again.
class Outage {
 public:
  void report(Moment now);
  bool delays_replies(Moment now) const;

 private:
  std::optional<Moment> first_;
  Moment last_;
};

}  // namespace skerry::durable
