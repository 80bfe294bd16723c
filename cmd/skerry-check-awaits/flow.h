// SPDX-License-Identifier: Apache-2.0
//
// Follows the paths through a function's body.
#pragma once

#include "cmd/skerry-check-awaits/syntax.h"

namespace skerry::check_awaits {

/// Whether a path leads past the last of these statements. Where that depends on types, as with `if constexpr` or a
/// switch over all values of an enum, the answer is no.
bool may_reach_end(Nodes statements);

}  // namespace skerry::check_awaits
