// SPDX-License-Identifier: Apache-2.0
//
// The releases in a backup. A ledger (platform/release/ledger.h) must be from the moment of the databases and the
// registry, and the programs that it lists must be there. All calls block.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "platform/backup/inventory.h"
#include "skerry/disk/posix_disk.h"

namespace skerry::platform::backup {

inline constexpr const char* kReleasesFolder = "releases";
inline constexpr const char* kLedgerFile = "releases.json";

/// By the ledger's folder, relative to the data directory.
using LedgerTexts = std::map<Path, std::string>;
LedgerTexts read_ledger_texts(const Path& data);

/// Opens the ledgers and their programs, and makes the items read from the returned descriptors. Fails with ABORTED if
/// the ledgers are no longer `expected`.
Result<std::vector<UniqueFd>> pin_releases(const Path& data, const LedgerTexts& expected, Inventory& inventory);

/// Fails with FAILED_PRECONDITION if a restored service would lack the program of its current release.
Result<> check_releases(const Path& backup, const Manifest& manifest);

}  // namespace skerry::platform::backup
