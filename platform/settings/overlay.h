// SPDX-License-Identifier: Apache-2.0
//
// Merges an overlay into a project file, by the rules in docs/reference/project-file.md. Pure.
#pragma once

#include <boost/json/value.hpp>

#include <cstddef>
#include <optional>

#include "skerry/base/result.h"

namespace skerry::platform {

/// Both have their scalars as strings. INVALID_ARGUMENT begins with the path of a key in the overlay.
Result<> merge_overlay(boost::json::value& project, const boost::json::value& overlay);

/// Null unless the document has a list of services.
boost::json::array* listed_services(boost::json::value& project);

/// The index of the first of `services` that has the same name as `service`.
std::optional<std::size_t> index_of_namesake(const boost::json::array& services, const boost::json::value& service);

}  // namespace skerry::platform
