// SPDX-License-Identifier: Apache-2.0
//
// A service's `restart` and `limits` in the project file.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "platform/settings/setting_types.h"
#include "skerry/base/result.h"

namespace skerry::platform {

/// When a process that has exited is started again.
struct RestartRule {
  bool after_success = true;
  /// How often after a failure. Unset: without end.
  std::optional<std::uint32_t> max_retries = {};

  /// Reads "always", "no", "on-failure" or "on-failure:3".
  static Result<RestartRule> parse(std::string_view text);
  bool operator==(const RestartRule&) const = default;
};

/// For each instance, with its children and its sidecar. Zero is no limit.
struct ResourceLimits {
  ByteSize memory = {};
  double cpus = 0;
  /// For each process.
  std::uint32_t open_files = 0;

  void declare(Fields& fields);
  bool operator==(const ResourceLimits&) const = default;
};

}  // namespace skerry::platform
