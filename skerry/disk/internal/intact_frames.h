// SPDX-License-Identifier: Apache-2.0
//
// Reads past the damage in a segment (skerry/disk/wal_format.h), for logs whose entries do not depend on each other.
#pragma once

#include <string_view>

#include "skerry/disk/wal_format.h"

namespace skerry::disk::internal {

/// Calls `visit` for the entries of every intact frame. Accepts arbitrary bytes.
void visit_intact_frames(std::string_view bytes, const VisitEntry& visit);

}  // namespace skerry::disk::internal
