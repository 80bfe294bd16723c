// SPDX-License-Identifier: Apache-2.0
//
// A Schedule determines one run: its faults, and a seed for everything else that is random. Most faults strike at a
// moment of a service, such as its second commit to a table. They therefore hit narrow windows, and keep their meaning
// when other faults are removed. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/simulator/system.h"

namespace skerry::platform::simulator {

using sim::FaultKind;

/// The moment of a fault whose `count` is the milliseconds since the run began.
inline constexpr std::string_view kAtTime = "time";
inline constexpr std::string_view kPublishMoment = "publish";
/// The code that passes one of these moments carries out the faults that need it; see KindTraits::verb.
inline constexpr std::string_view kRequestMoment = "request";
inline constexpr std::string_view kRepeatableMoment = "repeatable";
inline constexpr std::string_view kCommittingMoment = "committing";
inline constexpr std::string_view kPointMoment = "point";

struct KindTraits {
  std::string_view name;
  /// Its share of the random faults.
  int weight;
  /// The only moments at which it can strike. Empty: any.
  std::string_view verb = {};
  /// It is over at once, whatever its `ms`.
  bool is_instant = false;
};
/// Indexed by FaultKind.
std::span<const KindTraits> kind_traits();
inline const KindTraits& traits_of(FaultKind kind) { return kind_traits()[static_cast<std::size_t>(kind)]; }
inline bool is_skew(FaultKind kind) { return kind == FaultKind::kClockSkew || kind == FaultKind::kInstanceSkew; }

inline constexpr std::int64_t kLongestFaultMs = 86'400'000;

struct Fault {
  FaultKind kind = FaultKind::kCrash;
  std::string service;
  /// kAtTime, or a moment such as "commit/orders", whose occurrences `count` numbers from 1.
  std::string moment;
  std::int64_t count = 0;
  /// How long it lasts; for a clock, how far it jumps; for a release, how long two versions overlap.
  std::int64_t ms = 0;
  /// The other end of a link that is cut.
  std::string peer = {};
  friend bool operator==(const Fault&, const Fault&) = default;
};

struct Schedule {
  std::uint64_t seed = 0;
  std::vector<Fault> faults = {};
  /// The users who take part, by their position among all. Unset: everybody.
  std::optional<std::set<int>> users = {};
  friend bool operator==(const Schedule&, const Schedule&) = default;
};

inline std::string_view name_of(FaultKind kind) { return traits_of(kind).name; }
/// "commit/orders". It has only characters that need no quotes in a shell.
std::string moment_name(std::string_view verb, std::string_view object);

/// "17,power-cut:payment:commit/charges:2:3000,users:0:4".
std::string to_string(const Schedule& schedule);
std::string to_string(const Fault& fault);
Result<Schedule> parse_schedule(std::string_view text);

}  // namespace skerry::platform::simulator
