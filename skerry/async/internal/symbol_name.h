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

/// Enough for names in real programs; longer ones are truncated.
inline constexpr std::size_t kMaxSymbolName = 512;

/// Writes the name into `buffer` and returns it. Returns an unparsable symbol unchanged.
std::string_view readable_symbol(std::string_view symbol, std::span<char, kMaxSymbolName> buffer);

}  // namespace skerry::internal
