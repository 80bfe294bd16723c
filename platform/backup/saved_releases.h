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
/// The parts of a released folder; see platform/release/stored_folder.h.
inline constexpr const char* kListingFile = "files.json";
inline constexpr const char* kObjectsFolder = "objects";
inline constexpr const char* kUnpackedFolder = "folders";

/// Whether a path from the data directory is releases/SERVICE/`part`.
bool is_part_of_releases(const Path& name, std::string_view part);
/// Whether it is a file of a released folder. That never changes, and is no database, even if it looks like one.
bool is_released_object(const Path& name);

/// The `target` of a file is its name in kObjectsFolder.
std::string encode_listing(std::vector<Entry> entries);
/// Reads kListingFile in the folder of a release's number.
Result<Manifest> read_listing(const Path& folder);

/// By the ledger's folder, relative to the data directory.
using LedgerTexts = std::map<Path, std::string>;
LedgerTexts read_ledger_texts(const Path& data);

/// Opens the ledgers and their programs, and makes the items read from the returned descriptors. Fails with ABORTED if
/// the ledgers are no longer `expected`.
Result<std::vector<UniqueFd>> pin_releases(const Path& data, const LedgerTexts& expected, Inventory& inventory);

/// Fails with FAILED_PRECONDITION if a restored service would lack the program or a file of its current release.
Result<> check_releases(const Path& backup, const Manifest& manifest);

}  // namespace skerry::platform::backup
