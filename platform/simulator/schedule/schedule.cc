// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator/schedule/schedule.h"

#include <algorithm>
#include <array>
#include <optional>
#include <random>

#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::simulator {
namespace {

struct KindEntry {
  std::string_view name;
  /// Its share of the random faults.
  std::size_t weight;
};

// Indexed by FaultKind.
constexpr std::array<KindEntry, 14> kKinds{{{"crash", 4},
                                            {"power-cut", 3},
                                            {"pause", 3},
                                            {"partition", 2},
                                            {"delay", 3},
                                            {"reset", 2},
                                            {"slow-disk", 1},
                                            {"clock-skew", 1},
                                            {"restart", 1},
                                            {"rebalance", 1},
                                            {"duplicate", 2},
                                            {"late-event", 2},
                                            {"release", 0},
                                            {"rollback", 0}}};

constexpr std::int64_t kLongestFaultMs = 86'400'000;

bool strikes_event(FaultKind kind) { return kind == FaultKind::kDuplicate || kind == FaultKind::kLateEvent; }

// The standard's distributions differ between libraries.
class Dice {
 public:
  explicit Dice(std::uint64_t seed) : engine_(seed) {}
  std::int64_t up_to(std::int64_t most) {
    return 1 + static_cast<std::int64_t>(engine_() % static_cast<std::uint64_t>(std::max<std::int64_t>(most, 1)));
  }
  template <class T>
  const T& one_of(const std::vector<T>& choices) {
    return choices[engine_() % choices.size()];
  }

 private:
  std::mt19937_64 engine_;
};

// Each has the number of occurrences as its count.
std::vector<Fault> faults_at_moments(FaultKind kind, const Moments& moments) {
  // Elsewhere, these faults would seldom have an effect.
  std::string_view verb;
  if (strikes_event(kind)) verb = kPublishMoment;
  if (kind == FaultKind::kDelay) verb = "answered";
  if (kind == FaultKind::kRebalance) verb = "received";
  std::vector<Fault> faults;
  for (const auto& [service, counts] : moments) {
    for (const auto& [moment, count] : counts) {
      if (moment.starts_with(verb)) faults.push_back({kind, service, moment, count});
    }
  }
  return faults;
}

std::optional<Fault> place_fault(FaultKind kind, const Targets& targets, std::int64_t span_ms, Dice& dice) {
  std::vector<Fault> places = faults_at_moments(kind, targets.moments);
  // Skerry's own tables and topics have many moments, and get a smaller share.
  if (dice.up_to(2) == 1) std::erase_if(places, [](const Fault& place) { return place.moment.contains("skerry_"); });
  // The users' events may be repeated or late, but their host does not fail.
  std::erase_if(places, [&](const Fault& place) {
    return !strikes_event(kind) && std::ranges::count(targets.services, place.service) == 0;
  });
  if (!places.empty() && (strikes_event(kind) || dice.up_to(3) > 1)) {
    Fault fault = dice.one_of(places);
    fault.count = dice.up_to(fault.count);
    return fault;
  }
  if (strikes_event(kind)) return std::nullopt;
  const bool hits_server = kind != FaultKind::kRestart && kind != FaultKind::kRebalance && dice.up_to(2) == 1;
  return Fault{kind, dice.one_of(hits_server ? targets.servers : targets.services), std::string(kAtTime),
               dice.up_to(span_ms)};
}

void add_releases(Schedule& schedule, const Targets& targets, const sim::SystemOptions& options, Dice& dice) {
  if (options.without_faults.contains(FaultKind::kRelease)) return;
  for (const std::string& service : targets.released) {
    const Fault release{FaultKind::kRelease, service, std::string(kAtTime), dice.up_to(targets.busy_ms),
                        dice.up_to(targets.busy_ms / 2)};
    schedule.faults.push_back(release);
    if (dice.up_to(2) == 1 || options.without_faults.contains(FaultKind::kRollback)) continue;
    // Also during the new version's startup, which is short.
    const std::int64_t window = dice.up_to(4) == 1 ? 100 : targets.busy_ms;
    schedule.faults.push_back(
        {FaultKind::kRollback, service, release.moment, release.count + dice.up_to(window), release.ms});
  }
}

std::optional<Fault> parse_fault(std::string_view text) {
  const auto* const kind = std::ranges::find(kKinds, take_until(text, ':'), &KindEntry::name);
  const std::string service(take_until(text, ':'));
  const std::string moment(take_until(text, ':'));
  const std::optional<std::int64_t> count = parse_number(take_until(text, ':'));
  const std::optional<std::int64_t> ms = parse_number(text);
  if (kind == kKinds.end() || service.empty() || moment.empty() || count.value_or(-1) < 0 || !ms) return std::nullopt;
  Fault fault{static_cast<FaultKind>(kind - kKinds.begin()), service, moment, *count, *ms};
  if (*ms > kLongestFaultMs || *ms < (fault.kind == FaultKind::kClockSkew ? -kLongestFaultMs : 0)) return std::nullopt;
  if (*count > kLongestFaultMs * 365) return std::nullopt;
  if (strikes_event(fault.kind) && !moment.starts_with(kPublishMoment)) return std::nullopt;
  return fault;
}

std::optional<std::set<int>> parse_users(std::string_view text) {
  if (take_until(text, ':') != "users") return std::nullopt;
  std::set<int> users;
  while (!text.empty()) users.insert(parse_number<int>(take_until(text, ':')).value_or(-1));
  return users.empty() || *users.begin() >= 0 ? std::optional(users) : std::nullopt;
}

}  // namespace

std::string_view name_of(FaultKind kind) { return kKinds.at(static_cast<std::size_t>(kind)).name; }

std::string moment_name(std::string_view verb, std::string_view object) {
  std::string name = std::string(verb) + '/';
  for (const char c : object) {
    const bool is_letter = to_lower(c) != to_upper(c);
    if (is_letter || std::string_view("0123456789._-/").contains(c)) name += c;
  }
  return name;
}

std::string to_string(const Schedule& schedule) {
  std::string text = std::to_string(schedule.seed);
  for (const Fault& fault : schedule.faults)
    text += fmt::format(",{}:{}:{}:{}:{}", name_of(fault.kind), fault.service, fault.moment, fault.count, fault.ms);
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

Schedule random_schedule(std::uint64_t seed, const Targets& targets, const sim::SystemOptions& options) {
  Dice dice(seed);
  Schedule schedule{seed};
  add_releases(schedule, targets, options, dice);
  std::vector<FaultKind> kinds;
  for (std::size_t i = 0; i < kKinds.size(); ++i) {
    const auto kind = static_cast<FaultKind>(i);
    if (!options.without_faults.contains(kind)) kinds.insert(kinds.end(), kKinds[i].weight, kind);
  }
  if (kinds.empty() || options.max_faults <= 0) return schedule;
  const std::int64_t longest = std::min<std::int64_t>(options.max_fault_time.count(), kLongestFaultMs);
  std::int64_t outage_ms = 0;
  for (std::int64_t left = dice.up_to(options.max_faults); left > 0; --left) {
    const FaultKind kind = dice.one_of(kinds);
    // Some faults strike while the system recovers from the earlier ones.
    const std::int64_t span_ms = targets.busy_ms + (dice.up_to(2) == 1 ? outage_ms : 0);
    std::optional<Fault> fault = place_fault(kind, targets, span_ms, dice);
    if (!fault) continue;
    fault->ms = dice.up_to(dice.one_of(std::vector{longest / 64, longest / 8, longest}));
    outage_ms = std::max(outage_ms, fault->ms);
    if (kind == FaultKind::kClockSkew && dice.up_to(2) == 1) fault->ms = -fault->ms;
    schedule.faults.push_back(*std::move(fault));
  }
  return schedule;
}

}  // namespace skerry::platform::simulator
