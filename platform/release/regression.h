// SPDX-License-Identifier: Apache-2.0
//
// Decides whether a new version is worse than the old one. Pure. It is asked twice a second about every operation, so
// it reports only what chance explains in less than one of 10,000 cases.
#pragma once

#include <optional>
#include <string>

#include "platform/release/outcomes.h"
#include "platform/release/release_request.h"

namespace skerry::platform::release {

struct Evidence {
  /// The old version before the rollout, which stands in for operations that it has seen little of since.
  Operations earlier = {};
  Operations old_version = {};
  Operations new_version = {};
};

/// Such as "GET /orders failed 12 of 14 times, against 0 of 130 with the old version".
std::optional<std::string> find_regression(const Evidence& evidence, const Tolerances& tolerances);

}  // namespace skerry::platform::release
