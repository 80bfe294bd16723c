// SPDX-License-Identifier: Apache-2.0
//
// Logs the failed sends of an outbox: one line for each topic and cause in an interval, however many keys fail.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "skerry/base/error.h"
#include "skerry/durable/internal/decisions.h"

namespace skerry::events::internal {

class SendFailureLog {
 public:
  /// See OutboxRow for the lane.
  void note(const std::string& lane, std::int64_t position, std::uint32_t failures, const Error& error);

 private:
  /// The end of each interval that is running.
  std::map<std::pair<std::string, Code>, durable::Moment> silent_until_;
};

}  // namespace skerry::events::internal
