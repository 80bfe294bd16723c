// SPDX-License-Identifier: Apache-2.0
//
// LastLines keeps the end of a process's output. Of a crash report it keeps the head, with the stack that crashed,
// instead of the list of all tasks that follows it.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "platform/supervisor/service_status.h"

namespace skerry::platform {

class LastLines {
 public:
  /// The head of a crash report comes on top of these.
  static constexpr std::size_t kMaxLines = 30;
  static constexpr std::size_t kMaxCrashLines = 200;
  static constexpr std::size_t kMaxLineBytes = 2'000;

  void add(std::string line);
  /// The latest `count` lines, formatted for reading.
  std::vector<std::string> readable(std::size_t count = kMaxLines + kMaxCrashLines) const;
  /// Set if the output ends with a crash report, or soon after one.
  std::optional<CrashStatus> crash() const;

 private:
  enum class Part : std::uint8_t { kOutput, kCrashHead, kCrashRest };

  std::deque<std::string> lines_;
  Part part_ = Part::kOutput;
  std::vector<std::string> crash_;
  std::size_t lines_after_crash_ = 0;
};

}  // namespace skerry::platform
