// SPDX-License-Identifier: Apache-2.0
//
// A notification leaves the system, so the errors and log lines that it quotes lose their secrets. Pure.
#pragma once

#include <string>
#include <vector>

namespace skerry::platform {

/// Hides the `secrets`, and what looks like one: a login, the query of a URL, the value after a name such as "password"
/// or "Bearer", the keys of well-known providers, and long random words. Replaces control characters other than line
/// feeds.
std::string without_secrets(std::string text, const std::vector<std::string>& secrets = {});

}  // namespace skerry::platform
