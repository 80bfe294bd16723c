// SPDX-License-Identifier: Apache-2.0
//
// Environment variables as a configuration layer. SKERRY_CONFIG_MAX_ITEMS=20 sets the field `max_items`. A double
// underscore selects a nested field: SKERRY_CONFIG_LIMITS__BURST=5 sets `limits.burst`. Strings and enums are taken
// literally; all other values are parsed as JSON (20, true, ["a","b"]).
#pragma once

#include <boost/json/fwd.hpp>

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/config/internal/schema.h"

namespace skerry::config {

/// The prefix of all configuration variables.
inline constexpr std::string_view kEnvironmentPrefix = "SKERRY_CONFIG_";

/// A variable's name and value.
using EnvironmentVariable = std::pair<std::string, std::string>;

/// Returns this process's variables that start with kEnvironmentPrefix, sorted by name. Not safe while another thread
/// modifies the environment.
std::vector<EnvironmentVariable> process_environment();

namespace internal {

/// Builds a JSON object in the shape of `schema`. Variables that match no field are skipped, and their names are added
/// to `unknown`. A value that should be JSON but is not is stored as a string, so that the JSON mapping rejects it with
/// the path of its field.
boost::json::value environment_document(const std::vector<EnvironmentVariable>& variables, const Schema& schema,
                                        std::vector<std::string>& unknown);

}  // namespace internal
}  // namespace skerry::config
