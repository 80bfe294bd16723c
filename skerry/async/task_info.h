// SPDX-License-Identifier: Apache-2.0
//
// TaskInfo is a snapshot of a live task, for diagnostics. Runtime::tasks() returns one for each task.
//
//   for (const TaskInfo& task : co_await Runtime::current().tasks()) fmt::print("{}", task.text());
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace skerry {

/// A source location in the program.
struct CodePlace {
  /// The name without parameters or template arguments, or the address if there is no symbol. Empty if unknown.
  std::string function;
  /// Empty if the program has no line tables.
  std::string file;
  int line = 0;

  /// "shop::load_user at shop/user.cc:27"
  std::string text() const;
};

struct TaskInfo {
  std::uint64_t id = 0;
  std::string name;
  unsigned worker = 0;
  /// What the task is waiting for; otherwise "running" or "ready".
  std::string state;
  std::chrono::steady_clock::duration age{};
  /// The time since the task last ran.
  std::chrono::steady_clock::duration in_state{};
  /// The id of the task that owns the enclosing scope; 0 for a detached task.
  std::uint64_t parent = 0;
  /// The channel, mutex or other object that the task is waiting on, and the id of the task that holds it. Null and 0
  /// if there is none or it is unknown.
  const void* waits_at = nullptr;
  std::uint64_t holder = 0;
  /// Code addresses, which the functions below resolve.
  const void* spawned_at = nullptr;
  std::vector<const void*> awaiters;

  /// Where the task was spawned.
  CodePlace spawn_place() const;
  /// The waiting function and its awaiters, innermost first. The first call of this or spawn_place() reads the
  /// program's symbols, which can be slow enough to need blocking().
  std::vector<CodePlace> awaiter_places() const;
  /// A multi-line description of the task.
  std::string text() const;
};

/// Concatenates text() of all tasks.
std::string tasks_text(const std::vector<TaskInfo>& tasks);

}  // namespace skerry
