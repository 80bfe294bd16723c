// SPDX-License-Identifier: Apache-2.0
//
// Finds what the pods would refuse at their start, as far as that is possible without their secrets.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "platform/deploy/plan.h"

namespace skerry::platform::deploy {

/// Fails with INVALID_ARGUMENT, and quotes no URL. Adds a warning for each credential that the pods seem to lack.
Result<> check_pods_can_start(Plan& plan);

/// The namespace that a kubernetes:// URL watches in the pod's own cluster; nullopt for any other URL.
std::optional<std::string> own_cluster_namespace(const Plan& plan, std::string_view url);

}  // namespace skerry::platform::deploy
