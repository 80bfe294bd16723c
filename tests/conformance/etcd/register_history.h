// SPDX-License-Identifier: Apache-2.0
//
// A linearizability checker for one register, using the search of Wing and Gong: is there a sequential order in which
// each operation takes effect between its start and its end, and returns what the client saw? An operation without a
// response may have taken effect at any time after its start, or never.
//
//   std::vector<RegisterOperation> history = {{.begin = 1, .end = 4, .writes = 7}, {.begin = 5, .end = 6, .sees = 7}};
//   EXPECT_TRUE(is_linearizable(history));
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <unordered_set>
#include <vector>

namespace skerry::conformance {

/// End time of an operation that got no response.
inline constexpr std::int64_t kNeverAnswered = std::numeric_limits<std::int64_t>::max();

/// Values are numbers that no two writes share; 0 is a register that was never written or was deleted.
struct RegisterOperation {
  std::int64_t begin = 0;
  std::int64_t end = kNeverAnswered;
  /// The observed value: the result of a read, or the operand of a successful comparison.
  std::optional<int> sees = {};
  /// The operand of a failed comparison: a value the register did not hold.
  std::optional<int> misses = {};
  std::optional<int> writes = {};
};

namespace internal {

class RegisterSearch {
 public:
  explicit RegisterSearch(std::vector<RegisterOperation> history) : history_(std::move(history)) {
    std::ranges::sort(history_, {}, &RegisterOperation::begin);
    done_.assign(history_.size(), '0');
  }

  /// Searches for a full linearization, given the operations placed so far and their resulting value. Memory and time
  /// are bounded by the number of overlapping operations.
  bool run(int value) {
    const auto open = [&](std::size_t i) { return done_[i] == '0'; };
    std::int64_t earliest_end = kNeverAnswered;
    for (std::size_t i = first_; i < history_.size(); ++i)
      if (open(i)) earliest_end = std::min(earliest_end, history_[i].end);
    if (earliest_end == kNeverAnswered) return true;
    if (!seen_.insert(done_ + std::to_string(value)).second) return false;
    const std::size_t first = first_;
    for (std::size_t i = first; i < history_.size() && history_[i].begin <= earliest_end; ++i) {
      const RegisterOperation& next = history_[i];
      if (!open(i) || (next.sees && *next.sees != value) || (next.misses && *next.misses == value)) continue;
      done_[i] = '1';
      while (first_ < done_.size() && done_[first_] == '1') ++first_;
      if (run(next.writes.value_or(value))) return true;
      done_[i] = '0';
      first_ = first;
    }
    return false;
  }

 private:
  std::vector<RegisterOperation> history_;
  std::string done_;       // '1' for each linearized operation
  std::size_t first_ = 0;  // all earlier operations are linearized
  std::unordered_set<std::string> seen_;
};

}  // namespace internal

inline bool is_linearizable(std::vector<RegisterOperation> history) {
  return internal::RegisterSearch(std::move(history)).run(0);
}

}  // namespace skerry::conformance
