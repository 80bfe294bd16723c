// SPDX-License-Identifier: Apache-2.0
//
// The registry metadata in which a service publishes the REST paths from its google.api.http annotations. The gateway
// derives routes from these paths.
#pragma once

#include <cstddef>
#include <string_view>

namespace skerry {

/// The key in discovery::Instance::metadata. Its value is a list: "GET /api/users/{user_id}, GET /api/groups/{id}".
inline constexpr std::string_view kRestPathsKey = "rest_paths";
/// Separates the entries of the list.
inline constexpr std::string_view kRestPathsSeparator = ", ";
/// A longer list is not published, because readers of the registry ignore oversized entries.
inline constexpr std::size_t kMaxRestPathsBytes = std::size_t{48} << 10;

}  // namespace skerry
