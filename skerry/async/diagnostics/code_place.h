// SPDX-License-Identifier: Apache-2.0
//
// Resolves a code address to a function and line, for reports. It uses the program's symbols and line tables, which
// release builds include; without them, only the address is shown. The first lookup reads them, which takes longer for
// larger programs.
#pragma once

#include <cstddef>
#include <span>

#include "skerry/async/task_info.h"

namespace skerry::internal {

class SignalWriter;

/// The place of an address; of null an empty one. Any thread.
CodePlace code_place(const void* code);
/// The place of a call that returns to this address.
CodePlace call_place(const void* return_address);

/// How many frames a report shows of a stack.
inline constexpr std::size_t kMaxStackFrames = 64;

/// For a signal handler with the context that it got (sigaction(2), SA_SIGINFO): writes where the thread was
/// interrupted, then the addresses that the functions around return to, and gives how many.
std::size_t capture_interrupted_stack(const void* context, std::span<const void*> into) noexcept;

/// Writes what CodePlace::text gives, from a signal handler.
void write_code_place(SignalWriter& out, const void* code) noexcept;

}  // namespace skerry::internal
