// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/faults/explorer.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace skerry::platform::simulator {
namespace {

// How many of the latest plans may be without a result. It grows with the search.
constexpr std::size_t kMinPlansAhead = 4;
constexpr std::size_t kMaxPlansAhead = 256;
constexpr std::size_t kMaxLeads = 20'000;
// A moment that is new; and a known one after new trouble in its own service, or in another.
constexpr std::int64_t kNewMomentWeight = 4'096;
constexpr std::int64_t kOwnTroubleWeight = 512;
constexpr std::int64_t kOtherTroubleWeight = 64;
constexpr int kDrawsPerFault = 3;
// Sweeps find the bugs of a single fault, and so come more often at first.
// C sweeps the calls, commits and events, and I the instances. K takes the general kinds of faults in turn.
constexpr std::size_t kEarlyPlans = 48;
constexpr std::string_view kEarlyTurns = "CICKCIC-";
constexpr std::string_view kLaterTurns = "C-K-I---";
// The same code may work on several kinds of data, so a sweep strikes at some of the passages of a moment.
constexpr std::int64_t kPassagesPerSweepFault = 3;
constexpr std::int64_t kMaxSweepFaultsAtMoment = 3;
constexpr int kSweepFaultsPerInstanceKind = 2;

bool has(const std::vector<std::string>& names, const std::string& name) { return std::ranges::count(names, name) > 0; }

bool is_delay(FaultKind kind) {
  return kind == FaultKind::kHold || kind == FaultKind::kSlowCommit || kind == FaultKind::kLateEvent;
}

// Elsewhere, these faults would seldom have an effect.
std::string_view usual_verb(FaultKind kind) {
  if (kind == FaultKind::kDelay) return "answered";
  if (kind == FaultKind::kRebalance) return "received";
  if (kind == FaultKind::kReplicaLag) return kCommittingMoment;
  return traits_of(kind).verb;
}

}  // namespace

std::vector<FaultKind> general_kinds(const sim::SystemOptions& options) {
  std::vector<FaultKind> kinds;
  for (int index = 0; const KindTraits& traits : kind_traits()) {
    const auto kind = static_cast<FaultKind>(index++);
    const bool needs_more =
        kind == FaultKind::kInstanceSkew || kind == FaultKind::kReplicaLag || kind == FaultKind::kRebalance;
    if (options.max_faults > 0 && !options.without_faults.contains(kind) && !needs_more && traits.verb.empty() &&
        traits.weight > 0)
      kinds.push_back(kind);
  }
  return kinds;
}

// NOLINTNEXTLINE(bugprone-random-generator-seed): each plan seeds it
Explorer::Explorer(Targets targets, sim::SystemOptions options, Experience calm)
    : targets_(std::move(targets)), options_(std::move(options)), calm_(std::move(calm)), known_(calm_.moments) {
  for (const Passage& passage : calm_.firsts) seen_.insert(key_of(passage));
  for (int index = 0; const KindTraits& traits : kind_traits()) {
    const auto kind = static_cast<FaultKind>(index++);
    if (!options_.without_faults.contains(kind))
      kinds_.insert(kinds_.end(), static_cast<std::size_t>(traits.weight), kind);
  }
}

std::string Explorer::key_of(const Passage& passage) {
  return passage.service + " " + passage.moment + " " + passage.after;
}

std::string Explorer::key_of(const Fault& fault) {
  return fmt::format("{} {} {}", name_of(fault.kind), fault.service, fault.moment);
}

std::int64_t Explorer::up_to(std::int64_t most) {
  return 1 + static_cast<std::int64_t>(dice_() % static_cast<std::uint64_t>(std::max<std::int64_t>(most, 1)));
}

void Explorer::learn(Experience experience) { arrived_.push_back(std::move(experience)); }

std::optional<Schedule> Explorer::plan(std::uint64_t seed) {
  while (awaited_.size() >= std::clamp(planned_ / 8, kMinPlansAhead, kMaxPlansAhead)) {
    if (arrived_.empty()) return std::nullopt;
    absorb(std::move(awaited_.front()), arrived_.front());
    awaited_.pop_front();
    arrived_.pop_front();
  }
  ++planned_;
  dice_.seed(seed);
  const bool may_sweep = options_.max_faults > 1 && options_.max_sweep_faults > 0;
  const std::string_view turns = planned_ <= kEarlyPlans ? kEarlyTurns : kLaterTurns;
  const char turn = turns[(planned_ - 1) % turns.size()];
  if (may_sweep && turn == 'K') return awaited_.emplace_back(next_kinds(seed));
  if (may_sweep && turn != '-') return awaited_.emplace_back(sweep(seed, turn == 'I'));
  const bool has_news =
      std::ranges::any_of(leads_, [](const Lead& lead) { return lead.weight == kNewMomentWeight && lead.tries < 2; });
  return awaited_.emplace_back(!leads_.empty() && one_in(has_news ? 2 : 4) ? extended() : fresh(seed));
}

void Explorer::absorb(Schedule schedule, const Experience& experience) {
  const std::size_t earlier = leads_.size();
  for (const Passage& passage : experience.firsts) {
    // What a run has shown with all its faults cannot be extended, so a later run may still bring it.
    if (passage.faults >= options_.max_faults || leads_.size() == kMaxLeads) continue;
    const bool is_first =
        !is_usual(passage.service, passage.moment) && seen_.insert(passage.service + " " + passage.moment).second;
    if (!seen_.insert(key_of(passage)).second && !is_first) continue;
    const auto can_strike = [&](FaultKind kind) { return fits(kind, passage.service, passage.moment); };
    if (!std::ranges::any_of(kinds_, can_strike) || (!is_first && is_skerrys(passage.moment))) continue;
    std::int64_t weight = passage.after.starts_with(passage.service + ":") ? kOwnTroubleWeight : kOtherTroubleWeight;
    if (is_first) weight = is_skerrys(passage.moment) ? kOwnTroubleWeight : kNewMomentWeight;
    leads_.push_back({passage, parents_.size(), weight});
  }
  for (const auto& [service, counts] : experience.moments) {
    for (const auto& [moment, count] : counts) known_[service].try_emplace(moment, 1);
  }
  if (leads_.size() == earlier) return;
  std::string text = std::to_string(schedule.seed);
  for (const std::string& fault : experience.struck) text += "," + fault;
  schedule.faults = parse_schedule(text).value().faults;
  parents_.push_back(std::move(schedule));
}

bool Explorer::is_usual(const std::string& service, const std::string& moment) const {
  return calm_.moments.contains(service) && calm_.moments.at(service).contains(moment);
}

bool Explorer::fits(FaultKind kind, const std::string& service, const std::string& moment) const {
  const std::string_view verb = usual_verb(kind);
  if (verb.empty() ? moment.starts_with(kRepeatableMoment) : !moment.starts_with(verb)) return false;
  if (kind == FaultKind::kInstanceSkew) return has(targets_.spread, service);
  if (kind == FaultKind::kReplicaLag) return has(targets_.with_replica, service);
  // The users' events may be repeated or late, but their host does not fail.
  return verb == kPublishMoment || has(targets_.services, service);
}

std::int64_t Explorer::longest_ms() const {
  return std::min<std::int64_t>(options_.max_fault_time.count(), kLongestFaultMs);
}

Fault Explorer::completed(Fault fault) {
  const std::int64_t longest = longest_ms();
  fault.ms = up_to(one_of(std::vector{longest / 64, longest / 8, longest}));
  // These matter once they outlast a timeout or a lease.
  const bool must_be_long = fault.kind == FaultKind::kHold || fault.kind == FaultKind::kPause || is_skew(fault.kind);
  if (must_be_long && one_in(3)) fault.ms = long_time();
  if (is_skew(fault.kind) && one_in(2)) fault.ms = -fault.ms;
  if (traits_of(fault.kind).is_instant && !traits_of(fault.kind).verb.empty()) fault.ms = 0;
  if (fault.kind == FaultKind::kCutLink) {
    std::vector<std::string> peers = targets_.servers;
    std::ranges::copy_if(targets_.services, std::back_inserter(peers),
                         [&](const std::string& other) { return other != fault.service; });
    fault.peer = one_of(peers);
  }
  ++tried_[key_of(fault)];
  return fault;
}

// Neighbours in a group tend to work on the same data, so they stay together.
std::optional<std::set<int>> Explorer::some_users() {
  if (targets_.user_groups.empty() || one_in(2)) return std::nullopt;
  const std::int64_t certain = up_to(std::ssize(targets_.user_groups));
  const bool has_others = one_in(2);
  const bool is_thinned = targets_.user_groups.size() == 1 || one_in(4);
  std::set<int> users;
  int first = 0;
  for (int group = 0; const int size : targets_.user_groups) {
    if (++group == certain || (has_others && one_in(2))) {
      const int count = is_thinned ? std::max(size / 2, std::min(size, 2)) : size;
      const auto from = static_cast<int>(first + up_to(size - count + 1) - 1);
      for (int user = from; user < from + count; ++user) users.insert(user);
    }
    first += size;
  }
  return std::cmp_equal(users.size(), first) ? std::nullopt : std::optional(users);
}

Moments Explorer::moments_of(const std::optional<std::set<int>>& users) const {
  if (!users) return known_;
  Moments moments = calm_.moments;
  for (int user = 0; const Moments& own : calm_.of_users) {
    if (users->contains(user++)) continue;
    for (const auto& [service, counts] : own) {
      for (const auto& [moment, count] : counts) {
        moments[service][moment] -= count;
        if (moments[service][moment] <= 0) moments[service].erase(moment);
      }
    }
  }
  return moments;
}

void Explorer::add_releases(Schedule& schedule) {
  if (options_.without_faults.contains(FaultKind::kRelease)) return;
  for (const std::string& service : targets_.released) {
    const Fault release{FaultKind::kRelease, service, std::string(kAtTime), up_to(calm_.busy_ms),
                        up_to(calm_.busy_ms / 2)};
    schedule.faults.push_back(release);
    if (one_in(2) || options_.without_faults.contains(FaultKind::kRollback)) continue;
    // Also during the new version's startup, which is short.
    const std::int64_t window = one_in(4) ? 100 : calm_.busy_ms;
    schedule.faults.push_back(
        {FaultKind::kRollback, service, release.moment, release.count + up_to(window), release.ms});
  }
}

std::optional<Fault> Explorer::place(FaultKind kind, const Moments& moments, std::int64_t span_ms) {
  const bool spares_skerry = !one_in(3);
  std::vector<Fault> places;
  for (const auto& [service, counts] : moments) {
    for (const auto& [moment, count] : counts) {
      if (fits(kind, service, moment) && !(spares_skerry && is_skerrys(moment)))
        places.push_back({kind, service, moment, count});
    }
  }
  const bool needs_moment = !traits_of(kind).verb.empty();
  if (!places.empty() && (needs_moment || !one_in(3))) {
    Fault fault = one_of(places);
    for (int draw = 1; draw < kDrawsPerFault; ++draw) {
      if (Fault other = one_of(places); tried_[key_of(other)] < tried_[key_of(fault)]) fault = std::move(other);
    }
    fault.count = up_to(fault.count);
    return fault;
  }
  const std::vector<std::string>* victims = one_in(2) ? &targets_.servers : &targets_.services;
  if (kind == FaultKind::kRestart || kind == FaultKind::kRebalance || kind == FaultKind::kCutLink)
    victims = &targets_.services;
  if (kind == FaultKind::kInstanceSkew) victims = &targets_.spread;
  if (kind == FaultKind::kReplicaLag) victims = &targets_.with_replica;
  if (needs_moment || victims->empty()) return std::nullopt;
  return Fault{kind, one_of(*victims), std::string(kAtTime), up_to(span_ms)};
}

Schedule Explorer::fresh(std::uint64_t seed) {
  Schedule schedule{.seed = seed, .users = some_users()};
  add_releases(schedule);
  if (kinds_.empty() || options_.max_faults <= 0) return schedule;
  const Moments moments = moments_of(schedule.users);
  std::vector<FaultKind> kinds = kinds_;
  std::int64_t left = up_to(options_.max_faults);
  if (one_in(2)) {
    kinds.clear();
    for (std::int64_t count = up_to(3); count > 0; --count) kinds.push_back(one_of(kinds_));
    left = std::max(left, up_to(options_.max_faults));
  }
  std::int64_t outage_ms = 0;
  for (std::int64_t draws = 8 * left; left > 0 && draws > 0; --draws) {
    // Some faults strike while the system recovers from the earlier ones.
    const std::optional<Fault> placed = place(one_of(kinds), moments, calm_.busy_ms + (one_in(2) ? outage_ms : 0));
    if (!placed) {
      kinds.push_back(one_of(kinds_));
      continue;
    }
    Fault fault = completed(*placed);
    if (!traits_of(fault.kind).is_instant) outage_ms = std::max(outage_ms, fault.ms);
    // Several in a row use up a caller's retries.
    const bool is_series = !traits_of(fault.kind).verb.empty() && one_in(5);
    for (std::int64_t count = is_series ? left : 1; count > 0; --count, --left, ++fault.count)
      schedule.faults.push_back(fault);
  }
  return schedule;
}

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

// The restart lets an instance take its leases and read its tables by the wrong clock.
void Explorer::add_wrong_clocks(std::vector<Fault>& faults) {
  const std::int64_t most = std::min<std::int64_t>(options_.max_clock_error.count(), kLongestFaultMs);
  if (most <= 0 || options_.without_faults.contains(FaultKind::kClockSkew)) return;
  for (const std::string& service : targets_.services) {
    if (one_in(2)) continue;
    const bool is_alone =
        has(targets_.spread, service) && !options_.without_faults.contains(FaultKind::kInstanceSkew) && one_in(2);
    const std::int64_t at = up_to(calm_.busy_ms / 2), error = most + 1 - up_to(most / 2);
    faults.push_back({is_alone ? FaultKind::kInstanceSkew : FaultKind::kClockSkew, service, std::string(kAtTime), at,
                      one_in(2) ? -error : error});
    if (!options_.without_faults.contains(FaultKind::kRestart))
      faults.push_back({FaultKind::kRestart, service, std::string(kAtTime), at + 1, up_to(longest_ms() / 64)});
  }
}

// The restart lets an instance open all its connections during the shortage.
void Explorer::add_shortages(std::vector<Fault>& faults) {
  if (!options_.few_descriptors || options_.without_faults.contains(FaultKind::kFewDescriptors)) return;
  for (const std::string& service : targets_.services) {
    if (!one_in(3)) continue;
    const std::int64_t at = up_to(calm_.busy_ms / 2);
    faults.push_back({FaultKind::kFewDescriptors, service, std::string(kAtTime), at, long_time()});
    if (!options_.without_faults.contains(FaultKind::kRestart))
      faults.push_back({FaultKind::kRestart, service, std::string(kAtTime), at + 1, up_to(longest_ms() / 64)});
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
  add_wrong_clocks(faults);
  add_shortages(faults);
  faults.resize(std::min(faults.size(), static_cast<std::size_t>(options_.max_sweep_faults)));
  Schedule schedule{.seed = seed};
  add_releases(schedule);
  schedule.faults.insert(schedule.faults.end(), faults.begin(), faults.end());
  return schedule;
}

// The sweeps leave few runs to chance, which might then miss a whole kind.
Schedule Explorer::next_kinds(std::uint64_t seed) {
  const std::vector<FaultKind> kinds = general_kinds(options_);
  Schedule schedule{.seed = seed};
  add_releases(schedule);
  for (int count = 0; count < options_.max_faults && !kinds.empty(); ++count) {
    if (const std::optional<Fault> placed = place(kinds[rotated_++ % kinds.size()], calm_.moments, calm_.busy_ms))
      schedule.faults.push_back(completed(*placed));
  }
  add_wrong_clocks(schedule.faults);
  add_shortages(schedule.faults);
  return schedule;
}

std::size_t Explorer::pick_lead(std::size_t first, std::size_t end) {
  const auto share_of = [this](std::size_t index) {
    const auto tries = static_cast<std::int64_t>(leads_[index].tries + 1);
    return std::max<std::int64_t>(leads_[index].weight / (tries * tries), 1);
  };
  std::int64_t sum = 0;
  for (std::size_t index = first; index < end; ++index) sum += share_of(index);
  for (std::int64_t drawn = up_to(sum);; ++first) {
    drawn -= share_of(first);
    if (drawn <= 0) return first;
  }
}

Fault Explorer::fault_at(Lead& lead) {
  const Passage& at = lead.place;
  std::vector<FaultKind> kinds = kinds_;
  std::erase_if(kinds, [&](FaultKind kind) { return !fits(kind, at.service, at.moment); });
  // First come the faults that are made for this moment, and a crash, which cuts any work in two.
  std::vector<FaultKind> likely = kinds;
  std::erase_if(likely, [](FaultKind kind) { return traits_of(kind).verb.empty() && kind != FaultKind::kCrash; });
  const bool is_early = lead.tries++ == 0 || one_in(2);
  return completed({one_of(is_early && !likely.empty() ? likely : kinds), at.service, at.moment, at.count});
}

// The same seed and faults give the same run, up to the first fault that is added.
Schedule Explorer::extended() {
  std::size_t index = pick_lead(0, leads_.size());
  const std::size_t parent = leads_[index].parent;
  Schedule schedule = parents_[parent];
  schedule.faults.resize(static_cast<std::size_t>(leads_[index].place.faults));
  const auto end =
      static_cast<std::size_t>(std::ranges::upper_bound(leads_, parent, {}, &Lead::parent) - leads_.begin());
  for (;; index = pick_lead(index + 1, end)) {
    schedule.faults.push_back(fault_at(leads_[index]));
    if (index + 1 == end || std::ssize(schedule.faults) >= options_.max_faults || one_in(2)) return schedule;
  }
}

}  // namespace skerry::platform::simulator
