// SPDX-License-Identifier: Apache-2.0
//
// Forwarding header: `trim` is in skerry/base/internal/text.h.
#pragma once

#include "skerry/base/internal/text.h"

namespace skerry::telemetry::internal {

using skerry::trim;

}  // namespace skerry::telemetry::internal
