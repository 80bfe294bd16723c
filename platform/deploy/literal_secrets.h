// SPDX-License-Identifier: Apache-2.0
//
// Manifests are committed and shown to everyone who may read a namespace, so they hold references but no secrets.
#pragma once

#include <string_view>

#include "platform/deploy/plan.h"

namespace skerry::platform::deploy {

/// Whether the value, apart from its references, has a password in a URL or a list of options, has the form of a
/// well-known kind of secret, or is the whole value of a key or variable whose name ends like that of a secret.
bool is_literal_secret(std::string_view name, std::string_view written);

/// Refuses the first such value that would reach the manifests, unless --not-secret has its name.
Result<> check_no_literal_secrets(const Plan& plan);

}  // namespace skerry::platform::deploy
