// SPDX-License-Identifier: Apache-2.0
//
// The registry may hold a document with settings that mislead: a key without a value or an effect, or a route that
// drops a protection without saying so. A running gateway refuses such a version and keeps the last one. A starting
// gateway has none to keep, so it reads the document in a way that admits no more clients than its text does:
//
// - A key without a value or an effect is dropped. If that key is a protection, its routes are closed.
// - A route that silently drops a protection of `defaults` or of a wider route gets it.
// - What is merely unstated, such as that a route is public, is taken as stated.
#pragma once

#include <boost/json/fwd.hpp>

#include <string>
#include <vector>

#include "platform/gateway/settings.h"

namespace skerry::platform::gateway {

/// Rewrites those settings of the section, and returns a sentence for each. Other mistakes stay. Blocks.
std::vector<std::string> migrate_section(boost::json::value& section, const SettingsSource& source);

}  // namespace skerry::platform::gateway
