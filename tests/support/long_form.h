// SPDX-License-Identifier: Apache-2.0
//
// For a test that tries many seeds. Its program needs the label `long`, which LONG_FORM gives it.
#pragma once

#include <cstdint>
#include <cstdlib>

namespace skerry::testing {

/// Returns `all` where SKERRY_LONG_TESTS is set, as in `./dev conformance long`, and otherwise a fifth of it.
inline std::uint64_t seeds_out_of(std::uint64_t all) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no test changes this variable.
  return std::getenv("SKERRY_LONG_TESTS") != nullptr ? all : all / 5;
}

}  // namespace skerry::testing
