// SPDX-License-Identifier: Apache-2.0
//
// A panic is an exception and indicates a bug, such as closing a channel twice or an index out of range. Operational
// failures are Errors instead. A panic propagates through the awaiting tasks to a boundary: a request handler, an event
// handler or a child of a scope. In a detached task it aborts the process with a report.
#pragma once

#include <exception>
#include <stdexcept>
#include <string>

namespace skerry {

/// The exception that the runtime throws. Handlers may throw any type: every exception that escapes a task is a panic.
class Panic : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

/// Throws Panic(message).
[[noreturn]] void panic(const std::string& message);

/// Returns what() of a std::exception, otherwise the type of the exception. `caught` must not be null.
std::string panic_message(const std::exception_ptr& caught);

/// Describes the origin of a panic that was just caught, one item per line: the task and where it was spawned, the
/// first function that the exception escaped from, and that function's awaiters. Empty if the exception did not escape
/// a task. Call it in the catching task, before awaiting anything else that may panic. The first call reads the
/// program's symbols.
std::string panic_origin(const std::exception_ptr& caught);

}  // namespace skerry
