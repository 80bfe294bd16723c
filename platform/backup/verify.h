// SPDX-License-Identifier: Apache-2.0
//
// Checks a backup without changing it: each file against its checksum, and each store by opening it.
#pragma once

#include "platform/backup/manifest.h"

namespace skerry::platform::backup {

/// Blocks. The manifest's warnings also name the databases that could not be checked in full.
Result<Manifest> verify_backup(const Path& backup);

/// Checks one file, and copies it unless `copy` is empty.
Result<> verify_file(const Path& backup, const Entry& entry, const Path& copy = {});

}  // namespace skerry::platform::backup
