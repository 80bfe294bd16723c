// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/internal/claim_positions.h"

#include <algorithm>
#include <charconv>
#include <ranges>
#include <set>
#include <span>
#include <utility>

namespace skerry::auth::internal {
namespace {

constexpr std::string_view kPositionsPrefix = "[]";

using PositionChoices = std::span<const std::vector<ClaimPosition>* const>;

bool can_choose(PositionChoices conditions, const ClaimPosition& chosen) {
  if (conditions.empty()) return true;
  return std::ranges::any_of(*conditions.front(), [&](const ClaimPosition& position) {
    ClaimPosition both = chosen;
    for (const auto& entry : position) {
      if (both.insert(entry).first->second != entry.second) return false;
    }
    return can_choose(conditions.subspan(1), both);
  });
}

bool has_claims_below(const Claims& claims, const std::string& array) {
  const auto next = claims.lower_bound(array + '.');
  return next != claims.end() && next->first.starts_with(array + '.');
}

}  // namespace

std::string positions_name(std::string_view claim) { return std::string(kPositionsPrefix).append(claim); }

std::string_view described_claim(std::string_view name) {
  return name.substr(name.starts_with(kPositionsPrefix) ? kPositionsPrefix.size() : 0);
}

void write_positions(Claims& claims, std::string_view claim, const std::vector<ClaimPosition>& positions) {
  std::set<std::string_view> arrays;
  for (const ClaimPosition& position : positions) {
    for (const auto& entry : position) arrays.insert(entry.first);
  }
  if (arrays.empty()) return;
  std::vector<std::string> lines;
  for (const std::string_view array : arrays) {
    std::string& line = lines.emplace_back();
    for (const ClaimPosition& position : positions) {
      if (const auto found = position.find(array); found != position.end()) line += std::to_string(found->second);
      line += ',';
    }
    line.back() = ' ';
    line += array;
  }
  claims[positions_name(claim)] = std::move(lines);
}

std::vector<ClaimPosition> read_positions(const Claims& claims, std::string_view claim) {
  std::vector<ClaimPosition> positions;
  const auto lines = claims.find(positions_name(claim));
  if (lines == claims.end()) return positions;
  for (const std::string_view line : lines->second) {
    const std::size_t space = line.find(' ');
    std::size_t value = 0;
    for (const auto part : std::views::split(line.substr(0, space), ',')) {
      if (value == positions.size()) positions.emplace_back();
      std::size_t index = 0;
      if (std::from_chars(part.data(), part.data() + part.size(), index).ec == std::errc())
        positions[value].emplace(line.substr(space + 1), index);
      ++value;
    }
  }
  return positions;
}

bool meet_in_one_element(const std::vector<std::vector<ClaimPosition>>& conditions) {
  // Searching each array on its own keeps the choices in unrelated arrays from multiplying.
  std::map<std::string_view, std::vector<const std::vector<ClaimPosition>*>> by_array;
  for (const std::vector<ClaimPosition>& positions : conditions) {
    if (positions.empty()) return false;
    std::set<std::string_view> outermost;
    for (const ClaimPosition& position : positions) {
      if (!position.empty()) outermost.insert(position.begin()->first);
    }
    for (const std::string_view array : outermost) by_array[array].push_back(&positions);
  }
  return std::ranges::all_of(by_array, [](const auto& entry) { return can_choose(entry.second, {}); });
}

void merge_claims(Claims& claims, Claims more) {
  std::set<std::string> taken;
  for (const Claims* source : {&claims, &more}) {
    for (const auto& entry : *source) {
      for (const ClaimPosition& position : read_positions(*source, entry.first)) {
        if (!position.empty() && has_claims_below(claims, position.begin()->first))
          taken.insert(position.begin()->first + '.');
      }
    }
  }
  std::erase_if(more, [&](const auto& entry) {
    const std::string_view claim = described_claim(entry.first);
    return std::ranges::any_of(taken, [&](const std::string& array) { return claim.starts_with(array); });
  });
  claims.merge(more);
}

}  // namespace skerry::auth::internal
