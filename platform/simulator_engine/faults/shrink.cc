// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/faults/shrink.h"

#include <algorithm>
#include <span>
#include <utility>

namespace skerry::platform::simulator {
namespace {

// Removing a fault shifts the timing of all that follows, so each smaller set is tried with several seeds.
constexpr std::uint64_t kSeedsPerCandidate = 8;
constexpr std::size_t kMaxFaultsOneByOne = 8;
constexpr std::size_t kMaxParts = 16;
constexpr int kMaxUserTrials = 100;

// Smallest first: no fault, each one alone, and all but one. Many faults lose a half instead, a quarter and so on.
std::vector<std::vector<Fault>> smaller_sets(const std::vector<Fault>& faults) {
  std::vector<std::vector<Fault>> sets(1);
  if (faults.size() > kMaxFaultsOneByOne) {
    for (std::size_t parts = 2; parts <= kMaxParts; parts *= 2) {
      const auto start_of = [&](std::size_t part) { return static_cast<std::ptrdiff_t>(part * faults.size() / parts); };
      for (std::size_t part = 0; part < parts; ++part) {
        if (start_of(part) == start_of(part + 1)) continue;
        std::vector<Fault>& rest = sets.emplace_back(faults);
        rest.erase(rest.begin() + start_of(part), rest.begin() + start_of(part + 1));
      }
    }
    return sets;
  }
  for (std::size_t i = 0; faults.size() > 1 && i < faults.size(); ++i) sets.push_back({faults[i]});
  for (std::size_t i = 0; faults.size() > 2 && i < faults.size(); ++i) {
    std::vector<Fault>& rest = sets.emplace_back(faults);
    rest.erase(rest.begin() + static_cast<std::ptrdiff_t>(i));
  }
  return sets;
}

Schedule without_users(const Failing& failing, const std::vector<int>& present, std::span<const int> leaving) {
  Schedule schedule = failing.schedule;
  schedule.users.emplace(present.begin(), present.end());
  for (const int user : leaving) schedule.users->erase(user);
  for (Fault& fault : schedule.faults) {
    const auto found = failing.passages.find(place_of(fault));
    if (found == failing.passages.end() || fault.count < 1 || fault.count > std::ssize(found->second)) continue;
    const auto earlier = std::span(found->second).first(static_cast<std::size_t>(fault.count - 1));
    fault.count -= std::ranges::count_if(earlier, [&](int user) { return std::ranges::binary_search(leaving, user); });
  }
  return schedule;
}

}  // namespace

Failing shrink_faults(Failing failing, const FirstFailing& first_failing) {
  while (!failing.schedule.faults.empty()) {
    std::vector<Schedule> candidates;
    for (std::uint64_t offset = 0; offset < kSeedsPerCandidate; ++offset) {
      for (auto& faults : smaller_sets(failing.schedule.faults))
        candidates.push_back({failing.schedule.seed + offset, std::move(faults), failing.schedule.users});
    }
    std::optional<Failing> smaller = first_failing(candidates);
    if (!smaller) break;
    failing = *std::move(smaller);
  }
  return failing;
}

Failing shrink_users(Failing failing, int users, const FirstFailing& first_failing) {
  std::vector<int> present;
  for (int user = 0; user < users; ++user) {
    if (!failing.schedule.users || failing.schedule.users->contains(user)) present.push_back(user);
  }
  int trials = 0;
  for (std::size_t group = present.size(); group > 1;) {
    group = (group + 1) / 2;
    for (std::size_t at = 0; at < present.size() && group < present.size() && trials++ < kMaxUserTrials;) {
      const auto leaving = std::span(present).subspan(at, std::min(group, present.size() - at));
      if (std::optional<Failing> smaller = first_failing({without_users(failing, present, leaving)})) {
        failing = *std::move(smaller);
        present.assign(failing.schedule.users->begin(), failing.schedule.users->end());
      } else {
        at += group;
      }
    }
  }
  return failing;
}

}  // namespace skerry::platform::simulator
