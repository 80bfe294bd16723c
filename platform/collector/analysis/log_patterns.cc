// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/analysis/log_patterns.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace skerry::platform::collector {
namespace {

constexpr std::string_view kVariable = "<*>";
/// "user ann logged in" joins "user bob logged in", but "order was accepted" does not join "order was rejected".
constexpr double kMinSimilarity = 0.7;

void split_words(std::string_view message, std::vector<std::string_view>& words) {
  constexpr std::string_view kSeparators = " \t\r=";
  words.clear();
  message = message.substr(0, std::min(message.find('\n'), kMaxPatternBytes));
  for (std::size_t at = message.find_first_not_of(kSeparators); at != std::string_view::npos;
       at = message.find_first_not_of(kSeparators, at)) {
    const std::string_view word = message.substr(at, message.find_first_of(kSeparators, at) - at);
    words.push_back(std::ranges::any_of(word, [](char c) { return c >= '0' && c <= '9'; }) ? kVariable : word);
    at += word.size();
  }
}

// The share of the constant words that agree. Variables do not count, or two messages with many numbers would always be
// similar. A word that became a variable counts against the pattern, which stops it from widening further and further.
double similarity(const std::vector<std::string>& pattern, const std::vector<std::string_view>& words) {
  double equal = 0;
  double compared = 0;
  bool covered = true;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const bool same = pattern[i] == words[i];
    if (same && words[i] == kVariable) continue;
    ++compared;
    if (same) ++equal;
    covered = covered && (same || pattern[i] == kVariable);
  }
  if (compared == 0) return 1;
  return covered && equal > 0 ? std::max(equal / compared, kMinSimilarity) : equal / compared;
}

}  // namespace

std::optional<std::size_t> LogPatterns::add(int group, std::string_view message) {
  split_words(message, words_);
  std::vector<std::size_t>& candidates = similar_[{group, words_.size()}];
  std::size_t best = 0;
  double best_similarity = 0;
  for (const std::size_t candidate : candidates) {
    const double one = similarity(patterns_[candidate], words_);
    if (one == 1) return candidate;
    if (one <= best_similarity) continue;
    best = candidate;
    best_similarity = one;
  }
  if (best_similarity >= kMinSimilarity) {
    for (std::size_t i = 0; i < words_.size(); ++i) {
      if (patterns_[best][i] != words_[i]) patterns_[best][i] = kVariable;
    }
    return best;
  }
  if (patterns_.size() == kMaxLogPatterns) return std::nullopt;
  patterns_.emplace_back(words_.begin(), words_.end());
  return candidates.emplace_back(patterns_.size() - 1);
}

std::string LogPatterns::text(std::size_t pattern) const { return fmt::to_string(fmt::join(patterns_[pattern], " ")); }

}  // namespace skerry::platform::collector
