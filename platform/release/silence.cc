// SPDX-License-Identifier: Apache-2.0
#include "platform/release/silence.h"

#include <fmt/format.h>

#include <cmath>

namespace skerry::platform::release {
namespace {

// Delayed tasks and the marker of a transaction look like one record each.
constexpr std::int64_t kMinWaiting = 3;
// Work comes in bursts, so a few pieces set no pace.
constexpr double kMinForPace = 10;
constexpr double kMaxChanceOfSilence = 1e-5;

}  // namespace

std::optional<std::string> Silence::note(Seconds now, double handled, std::optional<std::int64_t> waiting) {
  // A backlog that shrinks has another consumer.
  const bool progresses = handled > handled_.value_or(handled) || (waiting && waiting_ && *waiting < *waiting_);
  // Records that a group has never committed look like a backlog, so that of a quiet topic must grow.
  if ((progresses || !waiting_) && expected_.count < kMinForPace) usual_waiting_ = waiting.value_or(0);
  const bool has_backlog = waiting.value_or(0) - usual_waiting_ >= kMinWaiting;
  handled_ = handled;
  waiting_ = waiting;
  has_progressed_ = has_progressed_ || progresses;
  if (progresses || !has_backlog) silent_since_ = now;
  is_undecided_ = (handled <= 0 && expected_.was_active && now < expected_.patience) ||
                  (has_backlog && !has_progressed_ && now < 2 * expected_.patience);
  if (has_backlog && now - silent_since_ >= expected_.patience) {
    return fmt::format("it has handled no {} for {:.0f} s, although {} are waiting", expected_.name,
                       (now - silent_since_).count(), *waiting);
  }
  if (waiting || handled > 0 || now < expected_.patience || expected_.count < kMinForPace) return std::nullopt;
  // At an unchanged pace, how likely is it that all the work fell into the old version's time?
  if (std::pow(expected_.period / (expected_.period + now), expected_.count) > kMaxChanceOfSilence) return std::nullopt;
  return fmt::format("it has handled no {} in {:.0f} s, against {:.0f} in {:.1f} s with the old version",
                     expected_.name, now.count(), expected_.count, expected_.period.count());
}

}  // namespace skerry::platform::release
