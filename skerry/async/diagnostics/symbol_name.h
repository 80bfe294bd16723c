// SPDX-License-Identifier: Apache-2.0
//
// The readable name in a symbol of the Itanium C++ ABI ("Mangling"): `skerry::http::serve` for
// `_ZN6skerry4http5serveERNS0_6ServerE`. Leaves template arguments and parameters out, and calls every lambda by that
// word. Allocates nothing, so that a crash report may use it. Internal to async/.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

namespace skerry::internal {

/// Enough for the names of real programs; longer ones are cut.
inline constexpr std::size_t kMaxSymbolName = 512;

/// Writes the name into `buffer` and gives what it wrote. A symbol that it cannot read is given as it is.
std::string_view readable_symbol(std::string_view symbol, std::span<char, kMaxSymbolName> buffer);

}  // namespace skerry::internal
