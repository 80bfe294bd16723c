// SPDX-License-Identifier: Apache-2.0
//
// relax_processor: for the body of a loop that looks at the same place until another thread writes there. Saves power,
// and leaves more of the core to the thread that shares it. Internal to async/.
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
