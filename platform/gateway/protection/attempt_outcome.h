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

  bool is_failure(const std::vector<int>& failing_statuses) const {
    return error != nullptr || std::ranges::find(failing_statuses, status) != failing_statuses.end();
  }
  std::string to_string() const { return error != nullptr ? error->message() : fmt::format("status {}", status); }
};

}  // namespace skerry::platform::gateway
