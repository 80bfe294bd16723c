// SPDX-License-Identifier: Apache-2.0
//
// The top-level keys of the project file, for a server that rereads only its own section.
#pragma once

#include <array>
#include <string_view>

namespace skerry::platform {

inline constexpr std::array<std::string_view, 11> kProjectSections = {
    "platform",         "gateway", "services", "telemetry",  "triggers", "policies",
    "service_defaults", "backup",  "env_file", "kubernetes", "edition"};
/// Keys with this prefix are the user's own, such as for YAML anchors.
inline constexpr std::string_view kFreeSectionPrefix = "x-";

}  // namespace skerry::platform
