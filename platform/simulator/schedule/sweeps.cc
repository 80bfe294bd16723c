// SPDX-License-Identifier: Apache-2.0
//
// The Explorer's schedules with many faults, which between them strike every moment with every kind.
#include <algorithm>
#include <tuple>
#include <utility>

#include "platform/simulator/schedule/explorer.h"

namespace skerry::platform::simulator {
namespace {

// The same code may work on several kinds of data, so a sweep strikes at some of the passages of a moment.
constexpr std::int64_t kPassagesPerSweepFault = 3;
constexpr std::int64_t kMaxSweepFaultsAtMoment = 3;
constexpr int kSweepFaultsPerInstanceKind = 2;

bool is_delay(FaultKind kind) {
  return kind == FaultKind::kHold || kind == FaultKind::kSlowCommit || kind == FaultKind::kLateEvent;
}

}  // namespace

std::vector<Fault> Explorer::least_tried(const std::function<bool(FaultKind, const std::string&)>& is_wanted) {
  std::multimap<std::pair<int, std::uint64_t>, Fault> by_tries;
  const bool spares_skerry = !one_in(4);
  // A wrong reaction to one fault does no harm if the next fault stops it.
  const bool spares_recovery = !one_in(4);
  for (const FaultKind kind : std::set(kinds_.begin(), kinds_.end())) {
    for (const auto& [service, counts] : known_) {
      for (const auto& [moment, count] : counts) {
        if (!is_wanted(kind, moment) || !fits(kind, service, moment)) continue;
        if ((spares_skerry && is_skerrys(moment)) || (spares_recovery && !is_usual(service, moment))) continue;
        const Fault fault{kind, service, moment, count};
        by_tries.emplace(std::pair(swept_[key_of(fault)], dice_()), fault);
      }
    }
  }
  std::vector<Fault> faults;
  for (auto& [order, fault] : by_tries) faults.push_back(std::move(fault));
  return faults;
}

// These affect a single call, commit or event, and so hide each other least. A moment gets one kind of failure, and
// may get a delay at its other passages, since a race needs several tries.
void Explorer::add_call_faults(std::vector<Fault>& faults) {
  const auto is_wanted = [](FaultKind kind, const std::string&) { return !traits_of(kind).verb.empty(); };
  std::map<std::pair<std::string, std::string>, std::int64_t> firsts;
  std::set<std::tuple<std::string, std::string, bool>> taken;
  for (Fault fault : least_tried(is_wanted)) {
    if (std::ssize(faults) >= options_.max_sweep_faults) return;
    const std::int64_t passages = fault.count;
    const bool is_extra = passages > 1 && is_delay(fault.kind);
    if (!taken.emplace(fault.service, fault.moment, is_extra).second || (is_extra && one_in(2))) continue;
    ++swept_[key_of(fault)];
    const std::int64_t strikes = std::min(1 + ((passages - 1) / kPassagesPerSweepFault), kMaxSweepFaultsAtMoment);
    const std::int64_t first = ++firsts.try_emplace({fault.service, fault.moment}, up_to(passages)).first->second;
    for (std::int64_t strike = 0; strike < strikes; ++strike) {
      fault.count = 1 + ((first + (strike * passages / strikes)) % passages);
      // Long enough for others to overtake it, and mostly too short for a timeout.
      fault.ms = one_in(3) ? up_to(longest_ms()) : (longest_ms() / 20) + up_to(longest_ms() / 20);
      if (traits_of(fault.kind).is_instant) fault.ms = 0;
      faults.push_back(fault);
    }
  }
}

// A crash cuts work in two, and a long pause makes stale what the code has just learnt.
void Explorer::add_instance_faults(std::vector<Fault>& faults) {
  const auto is_wanted = [](FaultKind kind, const std::string& moment) {
    const bool has_acted = moment.starts_with("commit/") || moment.starts_with("called/");
    return (kind == FaultKind::kCrash && has_acted) ||
           (kind == FaultKind::kPause && (has_acted || moment.starts_with("read/")));
  };
  std::map<std::pair<std::string, FaultKind>, int> taken;
  for (Fault fault : least_tried(is_wanted)) {
    if (++taken[{fault.service, fault.kind}] > kSweepFaultsPerInstanceKind) continue;
    fault.count = up_to(fault.count);
    ++swept_[key_of(fault)];
    fault.ms = fault.kind == FaultKind::kPause ? long_time() : up_to(longest_ms() / 16);
    faults.push_back(std::move(fault));
  }
}

// A wrong clock and a replica that lags stop nothing, so they can be there for most of a run.
void Explorer::add_lasting_faults(std::vector<Fault>& faults) {
  for (const auto& [kind, services] : {std::pair(FaultKind::kInstanceSkew, &targets_.spread),
                                       std::pair(FaultKind::kReplicaLag, &targets_.with_replica)}) {
    for (const std::string& service : *services) {
      if (options_.without_faults.contains(kind) || one_in(2)) continue;
      const std::int64_t sign = is_skew(kind) && one_in(2) ? -1 : 1;
      faults.push_back({kind, service, std::string(kAtTime), up_to(calm_.busy_ms / 8), sign * long_time()});
    }
  }
}

Schedule Explorer::sweep(std::uint64_t seed, bool strikes_instances) {
  std::vector<Fault> faults;
  if (strikes_instances) {
    add_instance_faults(faults);
  } else {
    add_call_faults(faults);
  }
  if (faults.size() < 2) return fresh(seed);
  add_lasting_faults(faults);
  faults.resize(std::min(faults.size(), static_cast<std::size_t>(options_.max_sweep_faults)));
  Schedule schedule{.seed = seed};
  add_releases(schedule);
  schedule.faults.insert(schedule.faults.end(), faults.begin(), faults.end());
  return schedule;
}

// The sweeps leave few runs to chance, which might then miss a whole kind.
Schedule Explorer::next_kinds(std::uint64_t seed) {
  const std::vector<FaultKind> kinds = general_kinds(targets_, options_);
  Schedule schedule{.seed = seed};
  add_releases(schedule);
  for (int count = 0; count < options_.max_faults && !kinds.empty(); ++count) {
    if (const std::optional<Fault> placed = place(kinds[rotated_++ % kinds.size()], calm_.moments, calm_.busy_ms))
      schedule.faults.push_back(completed(*placed));
  }
  return schedule;
}

}  // namespace skerry::platform::simulator
