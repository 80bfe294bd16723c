// SPDX-License-Identifier: Apache-2.0
//
// The global and static variables of this program's C++ code, from its symbol table.
#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <string_view>

namespace skerry::internal {

/// Calls `take` with the mangled name and the memory of each. A stripped program has none. Blocks.
void for_each_variable(const std::function<void(std::string_view, std::span<const std::byte>)>& take);

}  // namespace skerry::internal
