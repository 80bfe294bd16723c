// SPDX-License-Identifier: Apache-2.0
//
// A service's `env_file` becomes a Secret of its own. kubectl could fill it, but would keep quotes and comments in the
// values.
#pragma once

#include <string>

#include "platform/deploy/plan.h"

namespace skerry::platform::deploy {

std::string env_secret_name(const Plan& plan, const ServiceEntry& service);

/// Reads the files, and replaces the plan's manifests with these Secrets. Fails with INVALID_ARGUMENT for a variable
/// that the manifests would override, and quotes no value. Blocks.
Result<> plan_env_secrets(Plan& plan);

}  // namespace skerry::platform::deploy
