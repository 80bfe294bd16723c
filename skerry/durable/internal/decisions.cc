// SPDX-License-Identifier: Apache-2.0
#include "skerry/durable/internal/decisions.h"

#include <algorithm>

#include "skerry/base/check.h"

namespace skerry::durable {
namespace {

constexpr std::chrono::seconds kMinRecoveryTime{5};
constexpr std::chrono::seconds kMaxRecoveryTime{90};

}  // namespace

Lease judge_lease(std::string_view owner, std::int64_t until_ms, std::string_view self, std::int64_t now_ms) {
  SKERRY_CHECK(!self.empty(), "the owner of a lease needs a name");
  if (owner.empty()) return Lease::kFree;
  if (owner == self) return Lease::kOwn;
  return until_ms > now_ms ? Lease::kTaken : Lease::kExpired;
}

std::chrono::milliseconds time_until(std::int64_t due_ms, std::int64_t now_ms, std::chrono::milliseconds most) {
  if (due_ms == kNever) return most;
  return std::min(most, std::chrono::milliseconds(std::max(due_ms, now_ms) - now_ms));
}

Moment round_after(Moment first_round, Moment now) {
  SKERRY_CHECK(first_round <= now, "the steady clock went back");
  return now + kRoundInterval - (now - first_round) % kRoundInterval;
}

void Outage::report(Moment now) {
  if (!delays_replies(now)) first_ = now;
  last_ = now;
}

bool Outage::delays_replies(Moment now) const {
  return first_ &&
         now - last_ < std::clamp<Moment::duration>(2 * (last_ - *first_), kMinRecoveryTime, kMaxRecoveryTime);
}

}  // namespace skerry::durable
