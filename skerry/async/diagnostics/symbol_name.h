// SPDX-License-Identifier: Apache-2.0
//
// A minimal demangler for the Itanium C++ ABI ("Mangling"): `_ZN6skerry4http5serveERNS0_6ServerE` becomes
// `skerry::http::serve`. It omits template arguments and parameters, and names every lambda "lambda". It does not
// allocate, so crash reports can use it.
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
