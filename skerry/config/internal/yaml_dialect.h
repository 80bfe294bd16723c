// SPDX-License-Identifier: Apache-2.0
//
// parse_yaml() for programs that give unquoted scalars another meaning than YAML 1.2 does.
#pragma once

#include <boost/json/fwd.hpp>

#include <string>
#include <string_view>

#include "skerry/base/result.h"

namespace skerry::config::internal {

using SpellScalar = std::string (*)(std::string_view plain);

/// Each unquoted scalar except null becomes the string that `spell` returns. If that is null, YAML 1.2 applies.
Result<boost::json::value> parse_yaml_dialect(std::string_view bytes, SpellScalar spell);

}  // namespace skerry::config::internal
