// SPDX-License-Identifier: Apache-2.0
#include "skerry/redis/routing/remedy.h"

#include <utility>

#include "skerry/redis/routing/slots.h"

namespace skerry::redis::internal {

Remedy remedy_for_failure(FailedAttempt attempt, const Error& error) {
  if (error.code() != Code::kUnavailable) return {};
  if (attempt.deployment == Deployment::kStandalone) {
    return {attempt.number == 1 && may_have_run(error) && attempt.is_repeatable ? Repeat::kNow : Repeat::kNever};
  }
  // The node that names an unreachable primary may itself be cut off, and would never name the successor.
  if (attempt.is_still_mapped && !may_have_run(error)) return {Repeat::kLater, Repair::kAskOtherNodes};
  return {may_have_run(error) && !attempt.is_repeatable ? Repeat::kNever : Repeat::kLater, Repair::kRefresh};
}

// The server sends each of these errors instead of running the command.
Remedy remedy_for_refusal(FailedAttempt attempt, const Reply& refusal, const net::HostPort& sender) {
  const std::string_view prefix = refusal.error_prefix();
  if (prefix == "READONLY" || prefix == "MASTERDOWN") {
    // The primary has become a replica. Its host name may point to the new primary by now.
    if (attempt.deployment != Deployment::kStandalone) return {Repeat::kLater, Repair::kReconnect};
    return {attempt.number == 1 ? Repeat::kNow : Repeat::kNever, Repair::kReconnect};
  }
  if (prefix == "LOADING") return {Repeat::kLater};
  if (attempt.deployment != Deployment::kCluster) return {};
  if (prefix == "CLUSTERDOWN") return {Repeat::kLater, Repair::kAskOtherNodes};
  if (prefix == "TRYAGAIN") return {Repeat::kLater};
  if (prefix != "MOVED" && prefix != "ASK") return {};
  std::optional<net::HostPort> target = redirection_target(refusal, sender);
  if (!target) return {Repeat::kLater};
  const Repair repair = prefix == "MOVED" ? Repair::kRefresh : Repair::kNone;
  if (attempt.number % (kMaxPromptRedirections + 1) == 0) return {Repeat::kLater, repair};
  return {.repeat = Repeat::kNow, .repair = repair, .target = std::move(target), .asking = prefix == "ASK"};
}

}  // namespace skerry::redis::internal
