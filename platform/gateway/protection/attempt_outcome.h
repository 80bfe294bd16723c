// SPDX-License-Identifier: Apache-2.0
//
// How one attempt at an instance ended, for outlier detection and circuit breakers.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "skerry/base/error.h"

namespace skerry::platform::gateway {

struct AttemptOutcome {
  /// A failure that the instance is to blame for, or null if it responded.
  const Error* error = nullptr;
  int status = 0;
  /// The body ended early. Like a status, that may be the request's doing.
  bool broke_off = false;

  bool is_failure(const std::vector<int>& failing_statuses) const {
    return error != nullptr || broke_off || std::ranges::find(failing_statuses, status) != failing_statuses.end();
  }
  std::string to_string() const {
    if (error != nullptr) return error->message();
    return broke_off ? "the response broke off" : fmt::format("status {}", status);
  }
};

}  // namespace skerry::platform::gateway
