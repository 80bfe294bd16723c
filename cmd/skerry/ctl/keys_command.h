// SPDX-License-Identifier: Apache-2.0
//
// `skerry ctl keys` issues, lists and revokes the API keys in the registry.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "platform/control/targets.h"

namespace skerry::cmd {

enum class KeysAction : std::uint8_t { kIssue, kList, kRevoke };

struct KeysArguments : platform::CtlOptions {
  KeysAction action = KeysAction::kList;
  std::string subject;
  std::vector<std::string> scopes;
  std::vector<std::string> roles;
  /// Zero for a key that does not expire.
  int valid_days = 0;
  std::vector<std::string> ids;
};

/// Appends to `output`, which must outlive the task. An unknown ID is NOT_FOUND, after the others have been revoked.
Task<> run_keys_command(KeysArguments arguments, std::string& output);

}  // namespace skerry::cmd
