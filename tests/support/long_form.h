// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdlib>

namespace skerry {

/// Whether tests repeat themselves at length, as in `./dev conformance long`. Mark their program LONG_FORM in CMake.
inline bool is_long_form() { return std::getenv("SKERRY_LONG_TESTS") != nullptr; }

}  // namespace skerry
