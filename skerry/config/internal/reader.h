// SPDX-License-Identifier: Apache-2.0
//
// What the meaning of a service's documents depends on, besides their text.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace skerry::config::internal {

using ReadVariable = std::function<std::optional<std::string>(const std::string&)>;

struct Reader {
  std::string service = {};
  /// In both lists, a later entry overrides an earlier one.
  std::vector<std::string> profiles = {};
  /// The documents that services have in common, as DATA_ID or GROUP/DATA_ID.
  std::vector<std::string> shared = {};
  /// Whether all documents count as marked as Spring's.
  bool is_spring = false;
  ReadVariable environment = [](const std::string&) { return std::optional<std::string>(); };

  /// As in Spring, "default" is active while no other profile is.
  std::vector<std::string> active_profiles() const {
    return profiles.empty() ? std::vector<std::string>(1, "default") : profiles;
  }
};

}  // namespace skerry::config::internal
