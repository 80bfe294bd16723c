// SPDX-License-Identifier: Apache-2.0
//
// A program that has work to do before it listens, such as a migration, has no port to answer probes on. It shows that
// it is alive by printing lines with a mark (docs/reference/supervision.md).
#pragma once

#include <chrono>

namespace skerry::internal {

inline constexpr const char* kStartProgressMark = "skerry_starting";
/// How long such a line vouches for its program.
inline constexpr std::chrono::seconds kStartProgressLifetime{30};

/// In an instance's metadata: the readiness condition because of which it has set its weight to 0.
inline constexpr const char* kNotReadyKey = "skerry-not-ready";

}  // namespace skerry::internal
