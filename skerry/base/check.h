// SPDX-License-Identifier: Apache-2.0
//
// SKERRY_CHECK is an assertion that is also enabled in release builds. On failure it prints the condition, the source
// location and the message to standard error, then aborts. Use it only for bugs; report invalid input with an Error.
#pragma once

namespace skerry::internal {
[[noreturn]] void check_failed(const char* condition, const char* file, int line, const char* message);
/// Sets the function that prints the current task before a failed check aborts. Thread-safe.
void set_check_context(void (*describe)());
}  // namespace skerry::internal

#define SKERRY_CHECK(condition, message)                                         \
  do {                                                                           \
    if (!(condition)) [[unlikely]]                                               \
      ::skerry::internal::check_failed(#condition, __FILE__, __LINE__, message); \
  } while (false)
