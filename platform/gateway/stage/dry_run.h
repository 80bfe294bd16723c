// SPDX-License-Identifier: Apache-2.0
//
// DryRun, in GatewayOptions::settings, builds the stages only to find mistakes, away from their files and secrets.
#pragma once

#include <set>
#include <string>

namespace skerry::platform::gateway {

struct DryRun {
  /// If true, features load no files. Such a gateway must not serve.
  bool is_on = false;
  /// The entries of `auth` whose settings are not all known.
  std::set<std::string> incomplete_providers = {};
  /// The keys of the section that are left out because they have references.
  std::set<std::string> unknown_keys = {};
};

}  // namespace skerry::platform::gateway
