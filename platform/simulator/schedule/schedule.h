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

struct Fault {
  FaultKind kind = FaultKind::kCrash;
  std::string service;
  /// kAtTime, or a moment such as "commit/orders", whose occurrences `count` numbers from 1.
  std::string moment;
  std::int64_t count = 0;
  /// How long it lasts; for a clock, how far it jumps; for a release, how long two versions overlap.
  std::int64_t ms = 0;
  friend bool operator==(const Fault&, const Fault&) = default;
};

struct Schedule {
  std::uint64_t seed = 0;
  std::vector<Fault> faults = {};
  /// The users who take part, by their position among all. Unset: everybody.
  std::optional<std::set<int>> users = {};
  friend bool operator==(const Schedule&, const Schedule&) = default;
};

std::string_view name_of(FaultKind kind);
/// "commit/orders". It has only characters that need no quotes in a shell.
std::string moment_name(std::string_view verb, std::string_view object);

/// "17,power-cut:payment:commit/charges:2:3000,users:0:4".
std::string to_string(const Schedule& schedule);
Result<Schedule> parse_schedule(std::string_view text);

/// How often each service has passed each moment.
using Moments = std::map<std::string, std::map<std::string, std::int64_t>>;

/// Where faults can strike, as a run without faults has shown.
struct Targets {
  std::vector<std::string> services;
  /// The registry, the broker and the gateway.
  std::vector<std::string> servers;
  std::vector<std::string> released;
  Moments moments;
  std::int64_t busy_ms = 0;
  int users = 0;
};

Schedule random_schedule(std::uint64_t seed, const Targets& targets, const sim::SystemOptions& options);

}  // namespace skerry::platform::simulator
