// SPDX-License-Identifier: Apache-2.0
//
// How many threads this process can keep busy.
#pragma once

#include <filesystem>
#include <optional>

namespace skerry::internal {

/// The smallest CPU quota of the process's cgroup and those above it, in processors, rounded up. Reads both versions of
/// cgroups, from the files below `root`.
std::optional<unsigned> processor_quota(const std::filesystem::path& root = "/");

/// The processors that the calling thread may run on, or the quota if that is smaller.
unsigned usable_processors();

}  // namespace skerry::internal
