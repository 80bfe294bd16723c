// SPDX-License-Identifier: Apache-2.0
//
// The section `backup` of the project file: when the running system backs itself up, and what it keeps.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/settings/setting_types.h"

namespace skerry::platform {

inline constexpr std::chrono::minutes kResticStallTimeout{2};

/// `backup.restic`. It holds secrets: never print it.
struct ResticEntry {
  Secret repository;
  Secret password = {};
  std::map<std::string, std::string> env = {};
  std::optional<std::uint16_t> keep = {};
  std::optional<std::uint16_t> keep_daily = {};
  std::chrono::milliseconds stall_timeout = kResticStallTimeout;

  void declare(Fields& fields);
  Result<> validate() const;
  bool operator==(const ResticEntry&) const = default;
};

/// Fails with INVALID_ARGUMENT unless this can be an element of `backup.exclude`.
Result<> check_exclusion(std::string_view pattern);

struct BackupEntry {
  FilePath directory;
  std::string schedule = "0 0 * * *";
  std::string zone = "UTC";
  std::uint16_t keep = 7;
  std::uint16_t keep_daily = 0;
  std::vector<FilePath> include = {};
  std::vector<std::string> exclude = {};
  bool partial = false;
  std::optional<ResticEntry> restic = {};

  void declare(Fields& fields);
  Result<> validate() const;
  bool operator==(const BackupEntry&) const = default;
};

}  // namespace skerry::platform
