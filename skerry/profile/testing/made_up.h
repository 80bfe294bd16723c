// SPDX-License-Identifier: Apache-2.0
//
// Profiles for tests, written and read as lines of text.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "skerry/base/internal/text.h"
#include "skerry/profile/internal/profile.h"
#include "skerry/profile/internal/profile_kind.h"

namespace skerry::profile::fixtures {

/// Amounts by stack, as in "GET /a|main;outer;inner". The route and its bar are optional.
using Stacks = std::map<std::string, double>;

/// Each function is in src/NAME.cc, at the line that is its depth. Each count is 1.
inline Profile made_up(const Stacks& stacks, const ProfileKind& kind = kCpuKind) {
  Profile profile(kind.types());
  for (const auto& [text, amount] : stacks) {
    std::string_view rest = text;
    Profile::Stack stack{.route = profile.text_id(rest.contains('|') ? take_until(rest, '|') : ""), .frames = {}};
    while (!rest.empty()) {
      const std::string name(take_until(rest, ';'));
      stack.frames.insert(stack.frames.begin(),
                          profile.frame_id(name, "src/" + name + ".cc", std::ssize(stack.frames) + 1));
    }
    profile.add(std::move(stack), {1, amount});
  }
  return profile;
}

inline Stacks stacks_of(const Profile& profile, std::size_t column = 1) {
  Stacks stacks;
  for (const auto& [stack, values] : profile.samples()) {
    std::string text;
    for (const Profile::FrameId id : stack.frames) {
      text.insert(0, profile.texts()[profile.frames()[id].function] + (text.empty() ? "" : ";"));
    }
    stacks[stack.route != 0 ? profile.texts()[stack.route] + "|" + text : text] += values[column];
  }
  return stacks;
}

}  // namespace skerry::profile::fixtures
