// SPDX-License-Identifier: Apache-2.0
//
// The state of an upgrade of skerry itself, as /api/project/upgrade reports it (docs/reference/dashboard-api.md).
#pragma once

#include <cstdint>
#include <string>

#include "skerry/base/json.h"

namespace skerry::platform {

enum class UpgradePhase : std::uint8_t { kNone, kPreparing, kHandingOver, kWaiting, kTakingOver, kDone, kFailed };
BOOST_DESCRIBE_ENUM(UpgradePhase, kNone, kPreparing, kHandingOver, kWaiting, kTakingOver, kDone, kFailed)

struct UpgradeStatus {
  UpgradePhase phase = UpgradePhase::kNone;
  /// The version that answers, and the file that an upgrade runs.
  std::string version = {};
  std::string program = {};
  /// Why it has failed, or what it waits for.
  std::string failure = {};
};
BOOST_DESCRIBE_STRUCT(UpgradeStatus, (), (phase, version, program, failure))

}  // namespace skerry::platform
