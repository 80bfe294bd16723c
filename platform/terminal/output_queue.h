// SPDX-License-Identifier: Apache-2.0
//
// OutputQueue holds what the processes of `skerry dev` printed until it is sent to the collector. It joins the lines of
// a crash report, and indented lines such as a stack trace, into one entry. Each process has its own share of the
// queue; beyond it, that process's new lines are dropped and counted.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace skerry::platform {

inline constexpr std::size_t kMaxQueuedOutputBytes = 32 * 1024 * 1024;
inline constexpr std::size_t kMaxQueuedOutputBytesPerProcess = 4 * 1024 * 1024;
/// A longer crash report or stack trace continues in another entry.
inline constexpr std::size_t kMaxOutputEntryBytes = 128 * 1024;

struct OutputSource {
  std::string service;
  std::string instance = {};

  friend auto operator<=>(const OutputSource&, const OutputSource&) = default;
};

/// Thread-safe.
class OutputQueue {
 public:
  using Time = std::chrono::system_clock::time_point;
  struct Entry {
    Time printed_at;
    std::string text;
  };
  using Batch = std::map<OutputSource, std::vector<Entry>>;

  void add(const OutputSource& source, std::string_view line);
  /// Takes about `max_bytes`, from all processes in turn. Unless `even_unfinished`, an entry that may still get further
  /// lines stays for a moment.
  Batch take(std::size_t max_bytes, bool even_unfinished);

  void count_dropped(std::uint64_t entries);
  std::uint64_t dropped() const;

 private:
  struct Share {
    std::deque<Entry> entries;
    std::size_t bytes = 0;
    /// Until then, the last entry may be continued.
    std::chrono::steady_clock::time_point open_until;
  };

  mutable std::mutex mutex_;
  std::map<OutputSource, Share> shares_;
  std::size_t bytes_ = 0;
  std::uint64_t dropped_ = 0;
};

}  // namespace skerry::platform
