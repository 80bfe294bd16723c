// SPDX-License-Identifier: Apache-2.0
//
// Which function and line a code address belongs to, for reports. From the program's symbols and line tables, which the
// release build has; without them a place is an address. The first question reads them, which takes time that grows
// with the program. Internal to async/.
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
