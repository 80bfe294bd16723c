// SPDX-License-Identifier: Apache-2.0
//
// Finds the files that a gateway section refers to with file:PATH or ${file:PATH}, such as secrets.
#pragma once

#include <boost/json/value.hpp>

#include <map>
#include <set>
#include <string>

namespace skerry::platform::gateway {

/// Relative paths start at `folder`. Blocks.
std::set<std::string> referenced_files(const boost::json::value& section, const std::string& folder);

/// The values of the section's ${...} references, each with the reference as it is written. Leaves out those that are
/// too short to be secrets. Blocks.
std::map<std::string, std::string> referenced_values(const boost::json::value& section, const std::string& folder);

}  // namespace skerry::platform::gateway
