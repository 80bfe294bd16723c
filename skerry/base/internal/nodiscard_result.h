// SPDX-License-Identifier: Apache-2.0
//
// Makes the compiler report a dropped Result. An alias cannot be [[nodiscard]], and libstdc++ up to release 15 does not
// mark std::expected. skerry_add_checks() puts this header before each source, and links the instantiation.
#pragma once

#include <version>

#if defined(_GLIBCXX_RELEASE) && _GLIBCXX_RELEASE <= 15 && !defined(_GLIBCXX_EXPECTED)
namespace std _GLIBCXX_VISIBILITY(default) {
template <class T, class E>
class [[nodiscard]] expected;
}
#endif

#include "skerry/base/result.h"

// The specialization for void does not inherit the mark, and GCC has no way to add it.
#if defined(__clang__)
extern template class __attribute__((warn_unused_result)) std::expected<void, skerry::Error>;
#endif
