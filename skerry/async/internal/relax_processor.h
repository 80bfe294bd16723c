// SPDX-License-Identifier: Apache-2.0
//
// The CPU's pause hint for spin loops. It saves power and leaves more of the core to a sibling hardware thread.
#pragma once

namespace skerry::internal {

inline void relax_processor() noexcept {
#if defined(__x86_64__)
  __builtin_ia32_pause();
#elif defined(__aarch64__)
  asm volatile("isb");
#endif
}

}  // namespace skerry::internal
