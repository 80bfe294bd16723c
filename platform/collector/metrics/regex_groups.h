// SPDX-License-Identifier: Apache-2.0
//
// The replacement texts of label_replace and of relabelling.
#pragma once

#include <re2/re2.h>

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

namespace skerry::platform::collector {

/// Replaces $1, ${1}, $name and $$ as Go does: a name without braces is as long as possible. Replaces no more once the
/// result is longer than `max_bytes`.
std::string expand_groups(std::string_view rest, const re2::RE2& regex, std::span<const re2::StringPiece> groups,
                          std::size_t max_bytes);

}  // namespace skerry::platform::collector
