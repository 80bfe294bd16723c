// SPDX-License-Identifier: Apache-2.0
//
// Decides which sections of a Spring document apply to a reader.
#pragma once

#include <boost/json/value.hpp>

#include "skerry/base/result.h"
#include "skerry/config/internal/reader.h"

namespace skerry::config::internal {

/// Fails for a malformed profile expression, such as "a & b | c".
Result<bool> is_section_active(const boost::json::object& section, const Reader& reader);

/// Fails if the section would make Spring activate a profile that the reader lacks. A reader has chosen its documents
/// by then, so it would miss the settings of that profile.
Result<> check_activations(const boost::json::object& section, const Reader& reader);

}  // namespace skerry::config::internal
