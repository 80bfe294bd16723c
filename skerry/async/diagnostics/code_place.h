// SPDX-License-Identifier: Apache-2.0
//
// Resolves a code address to a function and line, for reports. It uses the program's symbols and line tables, which
// release builds include; without them, only the address is shown. Each lookup of new addresses reads them and keeps
// only the results, so look up many addresses at once.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

#include "skerry/async/task_info.h"

namespace skerry::internal {

class SignalWriter;

/// Returns the source location of an address, or an empty one for null. Thread-safe.
CodePlace code_place(const void* code);
/// Like code_place for each address.
std::vector<CodePlace> code_places(std::span<const void* const> codes);
/// Returns an address within the call that returns to `return_address`, or null for null.
const void* call_code(const void* return_address);
/// Returns the call site for a return address.
CodePlace call_place(const void* return_address);

/// Maximum number of stack frames in a report.
inline constexpr std::size_t kMaxStackFrames = 64;

/// Call from a signal handler with its context (sigaction(2), SA_SIGINFO). Stores the interrupted instruction's address
/// followed by the return addresses, and returns their count.
std::size_t capture_interrupted_stack(const void* context, std::span<const void*> into) noexcept;

/// Writes a line for each address: `prefix` and the same text as CodePlace::text. It is for the handler of a crash:
/// only one thread may ever call it, and it leaves the heap alone. An address without a name also gets its file and its
/// offset there, for addr2line.
void write_code_places(SignalWriter& out, std::string_view prefix, std::span<const void* const> codes) noexcept;

}  // namespace skerry::internal
