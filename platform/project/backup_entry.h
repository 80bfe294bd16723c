// SPDX-License-Identifier: Apache-2.0
//
// The section `backup` of the project file: when the running system backs itself up, and what it keeps.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "platform/settings/setting_types.h"

namespace skerry::platform {

struct BackupEntry {
  FilePath directory;
  std::string schedule = "0 0 * * *";
  std::string zone = "UTC";
  std::uint16_t keep = 7;
  std::uint16_t keep_daily = 0;
  std::vector<FilePath> include = {};
  bool partial = false;

  void declare(Fields& fields);
  Result<> validate() const;
  bool operator==(const BackupEntry&) const = default;
};

}  // namespace skerry::platform
