// SPDX-License-Identifier: Apache-2.0
//
// The stand-in for an OpenID provider: it publishes its key, with which World::sign_in signs tokens.
#pragma once

#include <string>

#include "skerry/simulator/system.h"

namespace skerry::platform::simulator {

Result<sim::SetUp> identity_provider(const sim::SystemParts::Provider& provider);
/// Call it in a simulated system.
Result<std::string> token_of(const sim::SystemParts::Provider& provider, const auth::Identity& identity,
                             std::string audience);

}  // namespace skerry::platform::simulator
