// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <malloc.h>

#include <cstddef>

namespace skerry::http::testing {

/// What is allocated in this process, by the C library's allocator.
inline std::size_t allocated_bytes() {
#if __GLIBC_PREREQ(2, 33)
  const auto info = ::mallinfo2();
#else
  const auto info = ::mallinfo();
#endif
  return info.uordblks + info.hblkhd;
}

}  // namespace skerry::http::testing
