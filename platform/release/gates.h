// SPDX-License-Identifier: Apache-2.0
//
// The checks that an operator adds to a release: a smoke test, and conditions in PromQL.
#pragma once

#include <chrono>
#include <filesystem>
#include <string>

#include "platform/release/rollout_context.h"

namespace skerry::platform::release {

/// Where the smoke test stays during the service's rollout.
std::filesystem::path smoke_test_path(const std::filesystem::path& data, const std::string& service);
/// Moves the staged file there. INVALID_ARGUMENT if this machine cannot run it. Blocks.
Result<> keep_smoke_test(const std::filesystem::path& data, const std::string& service, const std::string& staged);

/// Runs it in the environment of `plan`, against the instance at `address`. DEADLINE_EXCEEDED after the timeout.
Task<SideRunResult> run_smoke_test(RolloutContext* context, LaunchPlan plan, std::string address,
                                   std::chrono::milliseconds timeout);

/// Whether the expression returns a series now. `$version` in it stands for `version`. INVALID_ARGUMENT if it is no
/// PromQL, or could never be false.
Task<bool> condition_holds(const RolloutContext* context, std::string expression, std::string version);

}  // namespace skerry::platform::release
