// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/faults/schedule.h"

#include <algorithm>
#include <array>
#include <optional>

#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::simulator {
namespace {

constexpr auto kKinds = std::to_array<KindTraits>({{"crash", 4},
                                                   {"power-cut", 3},
                                                   {"pause", 3},
                                                   {"partition", 2},
                                                   {"delay", 3},
                                                   {"reset", 2, "", true},
                                                   {"slow-disk", 1},
                                                   {"clock-skew", 1, "", true},
                                                   {"restart", 1},
                                                   {"rebalance", 1, "", true},
                                                   {"duplicate", 2, kPublishMoment},
                                                   {"late-event", 2, kPublishMoment},
                                                   {"release", 0, "", true},
                                                   {"rollback", 0, "", true},
                                                   {"hold", 4, kRequestMoment},
                                                   {"repeat", 2, kRepeatableMoment},
                                                   {"refuse", 2, kRequestMoment, true},
                                                   {"throttle", 1, kRequestMoment, true},
                                                   {"lost-answer", 4, kRequestMoment, true},
                                                   {"cut", 2},
                                                   {"instance-skew", 2, "", true},
                                                   {"point", 4, kPointMoment, true},
                                                   {"conflict", 3, kCommittingMoment, true},
                                                   {"lost-commit", 2, kCommittingMoment, true},
                                                   {"unknown-commit", 3, kCommittingMoment, true},
                                                   {"slow-commit", 3, kCommittingMoment},
                                                   {"replica-lag", 3},
                                                   {"few-descriptors", 0}});

std::optional<Fault> parse_fault(std::string_view text) {
  std::string_view peer = take_until(text, ':');
  const auto* const kind = std::ranges::find(kKinds, take_until(peer, '/'), &KindTraits::name);
  const std::string service(take_until(text, ':'));
  const std::string moment(take_until(text, ':'));
  const std::optional<std::int64_t> count = parse_number(take_until(text, ':'));
  const std::optional<std::int64_t> ms = parse_number(text);
  if (kind == kKinds.end() || service.empty() || moment.empty() || count.value_or(-1) < 0 || !ms) return std::nullopt;
  Fault fault{static_cast<FaultKind>(kind - kKinds.begin()), service, moment, *count, *ms, std::string(peer)};
  if (peer.empty() == (fault.kind == FaultKind::kCutLink)) return std::nullopt;
  if (*ms > kLongestFaultMs || *ms < (is_skew(fault.kind) ? -kLongestFaultMs : 0)) return std::nullopt;
  if (*count > kLongestFaultMs * 365) return std::nullopt;
  // A written schedule may repeat any request.
  if (fault.kind == FaultKind::kRepeat && moment.starts_with(kRequestMoment)) return fault;
  return moment.starts_with(kind->verb) ? std::optional(fault) : std::nullopt;
}

std::optional<std::set<int>> parse_users(std::string_view text) {
  if (take_until(text, ':') != "users") return std::nullopt;
  std::set<int> users;
  while (!text.empty()) users.insert(parse_number<int>(take_until(text, ':')).value_or(-1));
  return users.empty() || *users.begin() >= 0 ? std::optional(users) : std::nullopt;
}

}  // namespace

std::span<const KindTraits> kind_traits() { return kKinds; }

std::string moment_name(std::string_view verb, std::string_view object) {
  std::string name = std::string(verb) + '/';
  for (const char c : object) {
    const bool is_letter = to_lower(c) != to_upper(c);
    if (is_letter || std::string_view("0123456789._-/").contains(c)) name += c;
  }
  return name;
}

std::string to_string(const Fault& fault) {
  return fmt::format("{}{}{}:{}:{}:{}:{}", name_of(fault.kind), fault.peer.empty() ? "" : "/", fault.peer,
                     fault.service, fault.moment, fault.count, fault.ms);
}

std::string to_string(const Schedule& schedule) {
  std::string text = std::to_string(schedule.seed);
  for (const Fault& fault : schedule.faults) text += "," + to_string(fault);
  if (!schedule.users) return text;
  text += ",users";
  for (const int user : *schedule.users) text += fmt::format(":{}", user);
  return text;
}

Result<Schedule> parse_schedule(std::string_view text) {
  const std::string_view first = take_until(text, ',');
  const std::optional<std::uint64_t> seed = parse_number<std::uint64_t>(first);
  if (!seed) return fail(Error::invalid_argument("a schedule starts with its seed, a number; got '{}'", first));
  Schedule schedule{*seed};
  while (!text.empty()) {
    const std::string_view part = take_until(text, ',');
    if (std::optional<std::set<int>> users = parse_users(part)) {
      schedule.users = std::move(users);
      continue;
    }
    const std::optional<Fault> fault = parse_fault(part);
    if (!fault) {
      return fail(Error::invalid_argument("expected a fault such as crash:order:commit/orders:1:500, got '{}'", part));
    }
    schedule.faults.push_back(*fault);
  }
  return schedule;
}

}  // namespace skerry::platform::simulator
