// SPDX-License-Identifier: Apache-2.0
//
// The id of a folder or an SQLite database is kept inside it, so that it goes along with a move, a copy and a backup,
// and disappears with the data. All calls block.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "platform/backup/files.h"

namespace skerry::platform::backup {

inline constexpr const char* kFolderIdFile = ".skerry-id";

/// False for the names that a folder with no data has too.
bool counts_as_data(std::string_view name);
/// The names of up to 1,000 things in the folder that count as data.
std::vector<std::string> sample_of(const Path& folder);
/// Whether this is a file or a folder that is not empty; nullopt if it cannot be read now, which proves nothing.
std::optional<bool> look_for_data(const Path& path);
/// The same, but what cannot be read counts as data.
bool has_data(const Path& path);

/// Empty if it has none, and nullopt if it cannot be read now.
std::optional<std::string> read_store_id(const Path& path);
/// Returns the id, which is new if it had none. Empty if it cannot be written now.
std::string give_store_id(const Path& path);

}  // namespace skerry::platform::backup
