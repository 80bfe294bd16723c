// SPDX-License-Identifier: Apache-2.0
//
// Reply is the outcome of a step or compensation, as reported by the service that did the work.
//
//   const Reply reply = event.paid() ? Reply::done() : Reply::refused(event.reason());
//   co_await sagas->reply(tx, event.key(), reply);
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "skerry/base/result.h"

namespace skerry::saga {

struct Reply {
  enum class Outcome : std::uint8_t { kDone, kRefused, kFailed };

  Outcome outcome = Outcome::kDone;
  std::string reason = {};

  /// The work took effect, now or earlier.
  static Reply done() { return {}; }
  /// The work was permanently refused for a business reason and had no effect.
  static Reply refused(std::string reason) { return {Outcome::kRefused, std::move(reason)}; }
  /// The work failed without effect and should be retried.
  static Reply failed(std::string reason) { return {Outcome::kFailed, std::move(reason)}; }

  /// Converts the reply for an RPC handler: a refusal becomes FAILED_PRECONDITION and a failure UNAVAILABLE.
  Result<> result() const {
    if (outcome == Outcome::kDone) return {};
    return fail(Error(outcome == Outcome::kRefused ? Code::kFailedPrecondition : Code::kUnavailable, reason));
  }

  friend bool operator==(const Reply&, const Reply&) = default;
};

}  // namespace skerry::saga
