// SPDX-License-Identifier: Apache-2.0
//
// Locates the dashboard's built web UI relative to a program, for DashboardOptions::page_directory.
#pragma once

#include <filesystem>

namespace skerry::platform::dashboard {

/// Returns share/skerry/dashboard next to the bin/ directory of an installed `program`, or the source tree's web/dist
/// for a program in build/PRESET/bin/. If the UI has not been built, returns its expected location. Blocks on file I/O.
std::filesystem::path find_page(const std::filesystem::path& program);

}  // namespace skerry::platform::dashboard
