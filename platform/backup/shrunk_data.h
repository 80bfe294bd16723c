// SPDX-License-Identifier: Apache-2.0
//
// A program's own files have no id, and a database that it has created anew looks healthy. So backups are also compared
// by how much they hold. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "platform/backup/manifest.h"

namespace skerry::platform::backup {

/// Bytes by kind and by a place such as "in services/web". Single files come and go, so they are summed up.
using DataSizes = std::map<std::pair<Kind, std::string>, std::uint64_t>;

DataSizes sizes_of(const Manifest& manifest);
/// Names something of which `later` has less than a quarter, or is empty.
std::string shrunk_data(const DataSizes& earlier, const DataSizes& later);

}  // namespace skerry::platform::backup
