// SPDX-License-Identifier: Apache-2.0
#include "platform/settings/nearest_key.h"

#include <algorithm>
#include <string>
#include <vector>

#include "skerry/base/internal/text.h"

namespace skerry::platform {
namespace {

constexpr std::size_t kMaxGuessedKeyBytes = 64;

std::string letters_of(std::string_view key) {
  std::string letters;
  for (const char c : key) {
    if (c != '_' && c != '-') letters += to_lower(c);
  }
  return letters;
}

/// The restricted Damerau-Levenshtein distance: insertions, deletions, substitutions and adjacent transpositions.
std::size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector<std::size_t> table((a.size() + 1) * (b.size() + 1));
  const auto at = [&](std::size_t i, std::size_t j) -> std::size_t& { return table[(i * (b.size() + 1)) + j]; };
  for (std::size_t i = 0; i <= a.size(); ++i) {
    for (std::size_t j = 0; j <= b.size(); ++j) {
      at(i, j) = i + j;
      if (i == 0 || j == 0) continue;
      at(i, j) = std::min({at(i - 1, j) + 1, at(i, j - 1) + 1, at(i - 1, j - 1) + (a[i - 1] == b[j - 1] ? 0 : 1)});
      const bool is_swap = i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1];
      if (is_swap) at(i, j) = std::min(at(i, j), at(i - 2, j - 2) + 1);
    }
  }
  return table.back();
}

bool has_further_word(std::string_view key, const std::string& rest) {
  return key.starts_with(rest + "_") || key.ends_with("_" + rest);
}

}  // namespace

std::string_view nearest_key(std::string_view written, std::span<const std::string_view> known) {
  if (written.size() > kMaxGuessedKeyBytes) return {};
  const std::string letters = letters_of(written);
  std::string_view nearest;
  std::size_t too_many = letters.size() < 6 ? 2 : 3;
  std::vector<std::string_view> related;
  for (const std::string_view key : known) {
    if (const std::size_t errors = edit_distance(letters, letters_of(key)); errors < too_many) {
      too_many = errors;
      nearest = key;
    }
    if (has_further_word(key, std::string(written)) || has_further_word(written, std::string(key))) {
      related.push_back(key);
    }
  }
  return nearest.empty() && related.size() == 1 ? related.front() : nearest;
}

}  // namespace skerry::platform
