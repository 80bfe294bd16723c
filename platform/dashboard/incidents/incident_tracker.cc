// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/incidents/incident_tracker.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <ranges>
#include <tuple>
#include <utility>

namespace skerry::platform::dashboard {
namespace {

constexpr std::size_t kMaxNamedCauses = 3;
constexpr std::size_t kMaxSlugBytes = 84;
constexpr std::size_t kMaxKnownProblems = 2 * kMaxListedProblems;

/// So many services that begin to fail together are one incident.
constexpr std::size_t kMinCrowd = 5;
constexpr std::string_view kCrowdId = "many-services";
/// An incident that returns within the first multiple of the quiet time needs the second to end.
constexpr int kRelapseTimes = 15;
constexpr int kRelapseQuietTimes = 5;

bool is_listed(const std::vector<std::string>& names, const std::string& name) {
  return std::ranges::find(names, name) != names.end();
}

bool is_follower(const Problem& problem) { return problem.role == Role::kEffect || problem.role == Role::kWaiting; }

// An API group says only what its problem is about.
Origin implied_origin(const Problem& problem) {
  if (problem.role == Role::kShared) return {problem.id, problem.about};
  if (problem.role == Role::kFault && !problem.service.empty())
    return service_origin(problem.service, problem.instance);
  if (is_follower(problem) && !problem.about.empty() && !problem.about.contains('/'))
    return service_origin(problem.about, problem.instance, true);
  return {};
}

// "service-payment", which needs no escaping in a link.
std::string slug_of(const std::string& key) {
  std::string slug;
  for (const char character : key) {
    const bool is_kept = std::isalnum(static_cast<unsigned char>(character)) != 0;
    if (is_kept || (!slug.empty() && !slug.ends_with('-'))) slug += is_kept ? character : '-';
  }
  return slug.substr(0, kMaxSlugBytes);
}

// "20270102-140307-service-payment"
std::string incident_id_of(const std::string& time, const std::string& key) {
  std::string digits = time.substr(0, time.find('.'));
  std::erase_if(digits, [](char character) { return character == '-' || character == ':'; });
  std::ranges::replace(digits, 'T', '-');
  return digits + "-" + slug_of(key);
}

}  // namespace

class IncidentTracker::Look {
 public:
  Look(IncidentTracker& tracker, const Dependencies& dependencies, const IncidentTiming& timing, const Moment& now)
      : tracker_(tracker), all_(tracker.open_), dependencies_(dependencies), timing_(timing), now_(now) {}

  std::vector<Incident> run(std::vector<Problem>& problems, const EvidenceById& evidence) {
    note_sightings(problems, evidence);
    for (Tracked& one : all_) one.extent.is_final = one.extent.is_final || !is_young(one);
    std::vector<const Member*> homeless;
    for (const Member& member : members_) {
      const auto is_home = [&](const Tracked& one) {
        return one.known.contains(member.problem->id) && fits(one, member);
      };
      const auto home = std::ranges::find_if(all_, is_home);
      if (home == all_.end()) homeless.push_back(&member);
      if (home != all_.end()) join(*home, member);
    }
    std::ranges::sort(homeless, {}, [this](const Member* one) { return std::pair(turn_of(*one), one->position); });
    for (const Member* member : homeless) {
      Tracked* home = home_of(*member);
      join(home != nullptr ? *home : found_by(*member), *member);
    }
    gather_crowd();
    std::vector<Incident> current;
    for (auto one = all_.begin(); one != all_.end();) {
      one = settle(*one, current) ? std::next(one) : all_.erase(one);
    }
    std::ranges::sort(current, [](const Incident& one, const Incident& other) {
      return std::tie(one.severity, one.since, one.id) < std::tie(other.severity, other.since, other.id);
    });
    return current;
  }

 private:
  void note_sightings(std::vector<Problem>& problems, const EvidenceById& evidence) {
    // A problem that comes and goes, as in a crash loop, lasts all the same.
    std::erase_if(tracker_.sightings_, [&](const auto& one) {
      return now_.steady - one.second.last > (one.second.last == tracker_.looked_at_
                                                  ? std::max<std::chrono::milliseconds>(timing_.notice, kMaxProblemGap)
                                                  : timing_.lasting);
    });
    for (Problem& problem : problems) {
      present_.insert(problem.id);
      if (problem.role == Role::kUnsent) continue;
      Sighting& sighting = tracker_.sightings_.try_emplace(problem.id, now_.steady, now_.steady).first->second;
      sighting.last = now_.steady;
      const auto known = evidence.find(problem.id);
      Member& member = members_.emplace_back(&problem, known == evidence.end() ? Evidence() : known->second,
                                             sighting.first, members_.size());
      if (member.evidence.origin.id.empty()) member.evidence.origin = implied_origin(problem);
      victims_.insert(member.evidence.victims.begin(), member.evidence.victims.end());
    }
  }

  // Whatever may be explained by something else comes after it.
  int turn_of(const Member& member) const {
    const Origin& origin = member.evidence.origin;
    if (member.problem->role == Role::kShared) return 0;
    if (member.problem->role == Role::kWaiting) return member.problem->about.empty() ? 6 : 5;
    if (member.problem->role == Role::kEffect) return 4;
    const bool may_be_victim =
        victims_.contains(origin.service) || (origin.hides_calls && dependencies_.contains(origin.service));
    return !origin.is_weak ? 1 : may_be_victim ? 3 : 2;
  }

  bool is_young(const Tracked& one) const { return !one.is_open() || now_.steady - one.opened_at < timing_.youth(); }

  // A warning and a failure go to different receivers, so an open warning never becomes a failure.
  bool fits(const Tracked& one, const Member& member) const {
    const Evidence& evidence = member.evidence;
    const IncidentExtent& extent = one.extent;
    if (extent.is_final && member.problem->severity != Severity::kWarning &&
        one.incident.severity == Severity::kError) {
      if (extent.share > 0 && evidence.share >= std::max(0.5, 4 * extent.share)) return false;
      const bool is_other_error =
          !evidence.error.empty() && !extent.errors.empty() && !extent.errors.contains(evidence.error);
      if (is_other_error && !one.known.contains(member.problem->id)) return false;
    }
    if (!one.is_open() || member.problem->severity >= one.incident.severity) return true;
    return one.incident.severity != Severity::kWarning && is_young(one);
  }

  static bool explains_as_shared(const Tracked& one, const Member& member) {
    const Origin& origin = member.evidence.origin;
    if (!one.shared || one.shared == Severity::kWarning || origin.is_outside()) return false;
    if (one.shared == Severity::kCritical) return member.problem->role != Role::kNotice || !origin.id.empty();
    return origin.is_weak || is_follower(*member.problem);
  }

  bool needs(const std::string& service, const Origin& origin) const {
    std::set<std::string> seen{service};
    for (std::vector<std::string> open{service}; !open.empty();) {
      const auto needed = dependencies_.find(open.back());
      open.pop_back();
      if (needed == dependencies_.end()) continue;
      if (needed->second.contains(origin.id)) return true;
      for (const std::string& id : needed->second) {
        std::string name = id.substr(id.find('/') + 1);
        if (id.starts_with("service/") && seen.insert(name).second) open.push_back(std::move(name));
      }
    }
    return false;
  }

  bool explains_as_cause(const Tracked& one, const Member& member) const {
    const Problem& problem = *member.problem;
    const std::string& service = member.evidence.origin.service;
    if (!is_young(one) || one.incident.severity == Severity::kWarning) return false;
    if (problem.role == Role::kWaiting && problem.about.empty()) return true;
    if (!member.evidence.origin.is_weak) return false;
    if (is_listed(one.incident.victims, service)) return true;
    return (problem.role == Role::kWaiting || member.evidence.origin.hides_calls) && needs(service, one.origin);
  }

  // The cause of an incident may show only after its effect has been sent.
  bool is_explained_by(const Tracked& one, const Member& member) const {
    if (!one.is_open() || !is_young(one) || !one.origin.is_weak) return false;
    if (member.problem->role == Role::kShared) return member.problem->severity != Severity::kWarning;
    return is_listed(member.evidence.victims, one.origin.service) ||
           (one.origin.hides_calls && member.problem->severity != Severity::kWarning &&
            needs(one.origin.service, member.evidence.origin));
  }

  Tracked* home_of(const Member& member) {
    const Origin& origin = member.evidence.origin;
    const auto first = [&](auto condition) -> Tracked* {
      const auto found =
          std::ranges::find_if(all_, [&](const Tracked& one) { return fits(one, member) && condition(one); });
      return found == all_.end() ? nullptr : &*found;
    };
    Tracked* home = first([&](const Tracked& one) { return explains_as_shared(one, member); });
    if (home != nullptr) return home;
    home = first([&](const Tracked& one) {
      return !origin.id.empty() && one.origin.id == origin.id &&
             (one.incident.severity != Severity::kWarning || is_young(one));
    });
    if (home == nullptr) home = first([&](const Tracked& one) { return explains_as_cause(one, member); });
    if (home != nullptr) return home;
    home = first([&](const Tracked& one) { return is_explained_by(one, member); });
    if (home != nullptr) take_origin(*home, member);
    return home;
  }

  void gather_crowd() {
    const auto is_new_failure = [](const Tracked& one) {
      return !one.is_open() && one.origin.id.starts_with("service/") && one.incident.severity != Severity::kWarning;
    };
    auto crowd =
        std::ranges::find_if(all_, [this](const Tracked& one) { return one.origin.id == kCrowdId && is_young(one); });
    if (crowd == all_.end()) {
      if (std::cmp_less(std::ranges::count_if(all_, is_new_failure), kMinCrowd)) return;
      crowd = all_.insert(all_.end(), {.incident = {}, .origin = {std::string(kCrowdId), "something that they share"}});
    }
    for (const Tracked& one : all_) {
      if (!is_new_failure(one)) continue;
      for (const Member* member : one.members) join(*crowd, *member);
    }
    all_.remove_if(is_new_failure);
  }

  static void take_origin(Tracked& one, const Member& member) {
    if (!one.origin.service.empty() && one.origin.id != member.evidence.origin.id)
      one.incident.victims.push_back(one.origin.service);
    one.origin = member.evidence.origin;
    if (member.problem->role == Role::kShared) one.shared = member.problem->severity;
  }

  Tracked& found_by(const Member& member) {
    const Problem& problem = *member.problem;

    Tracked& made = all_.emplace_back();
    made.incident = {.severity = problem.severity};
    made.founder = problem.id;
    take_origin(made, member);
    return made;
  }

  static void join(Tracked& one, const Member& member) {
    const Origin& origin = member.evidence.origin;
    one.members.push_back(&member);
    one.incident.severity = std::min(one.incident.severity, member.problem->severity);
    if (origin.id == one.origin.id && one.origin.is_weak && !origin.is_weak) one.origin = origin;
    if (member.problem->role == Role::kShared && origin.id == one.origin.id) one.shared = member.problem->severity;
    std::vector<std::string> victims = member.evidence.victims;
    if (!origin.service.empty()) victims.push_back(origin.service);
    for (std::string& victim : victims) {
      if (one.incident.victims.size() < kMaxIncidentEntries && !is_listed(one.incident.victims, victim))
        one.incident.victims.push_back(std::move(victim));
    }
    std::erase(one.incident.victims, one.origin.service);
  }

  bool is_due(const Member& member) const {
    const Problem& problem = *member.problem;
    const bool is_urgent = problem.role != Role::kNotice || problem.severity != Severity::kWarning;
    const auto seen_for = now_.steady - member.first_seen;
    if (member.evidence.is_stale || (!is_urgent && seen_for < timing_.notice)) return false;
    return member.evidence.lasts.value_or(seen_for >= timing_.lasting);
  }

  // What is left behind, such as dead letters, and what has another origin get an incident of their own in the end.
  static bool holds(const Tracked& one, const Member& member) {
    const Problem& problem = *member.problem;
    // Once the users' requests work again, a compensation that has not run since says nothing.
    if (member.evidence.is_stale && problem.id != one.incident.problems.front().id) return false;
    if (one.incident.severity == Severity::kWarning) return true;
    if (is_follower(problem) || one.origin.id == kCrowdId) return problem.severity != Severity::kWarning;
    // An error that the message did not name gets its own once the others have gone.
    const std::set<std::string>& told = one.extent.told_errors;
    if (!member.evidence.error.empty() && !told.empty() && !told.contains(member.evidence.error)) return false;
    return (problem.id == one.founder || member.evidence.origin.id == one.origin.id) &&
           (problem.severity != Severity::kWarning || problem.role == Role::kFault);
  }

  static void describe(Tracked& one) {
    std::vector<const Member*> members = one.members;
    Incident& incident = one.incident;
    std::ranges::sort(members, {}, [](const Member* member) {
      return std::tuple(member->problem->severity == Severity::kWarning, member->evidence.distance,
                        member->problem->severity, member->problem->id);
    });
    const Problem& suffered = *members.front()->problem;
    incident.title = suffered.title;
    incident.problems.clear();
    for (const Member* member : members) {
      if (incident.problems.size() < kMaxIncidentEntries) incident.problems.push_back(*member->problem);
      if (!one.is_open() && (incident.since.empty() || member->problem->since < incident.since))
        incident.since = member->problem->since;
    }
    // What the origin's state says comes first, then what most traces say, and then the effects.
    const bool is_crowd = one.origin.id == kCrowdId;
    std::erase_if(members,
                  [&](const Member* member) { return !is_crowd && member->evidence.origin.id != one.origin.id; });
    std::ranges::sort(members, {}, [](const Member* member) {
      return std::tuple(is_follower(*member->problem), member->evidence.traces > 0, ~member->evidence.traces,
                        member->position);
    });
    incident.origin = one.origin.name;
    incident.origin_id = one.origin.id;
    incident.service = one.origin.service;
    if (members.empty()) return;
    std::vector<std::string> causes;
    std::set<std::string> beginnings;
    for (const Member* member : members) {
      const Problem& problem = *member->problem;
      std::string cause = problem.cause;
      if (&problem != &suffered && member->evidence.traces == 0)
        cause = cause.empty() ? problem.title : fmt::format("{}: {}", problem.title, cause);
      if (causes.size() < kMaxNamedCauses && !cause.empty() &&
          beginnings.insert(cause.substr(0, cause.find_first_of("0123456789"))).second)
        causes.push_back(std::move(cause));
    }
    incident.cause = fmt::format("{}", fmt::join(causes, "\n"));
    const auto traced = std::ranges::find_if(members, [](const Member* member) { return member->evidence.traces > 0; });
    if (traced != members.end()) incident.trace_id = (*traced)->evidence.trace_id;
    incident.is_wait = traced != members.end() && (*traced)->evidence.is_wait;
    incident.doubt = members.front()->evidence.doubt;
    if (is_crowd) {
      std::set<std::string> origins;
      for (const Member* member : members) {
        if (!is_follower(*member->problem)) origins.insert(member->evidence.origin.id);
      }
      incident.title = fmt::format("{} services fail at once, as in: {}", origins.size(), suffered.title);
      incident.doubt = "no trace shows what they have in common";
    }
    if (incident.doubt.empty() && is_follower(*members.front()->problem) && !one.origin.id.empty() &&
        incident.severity != Severity::kWarning)
      incident.doubt = fmt::format("no trace shows why, so the cause may lie outside {}", one.origin.name);
  }

  void open(Tracked& one) {
    const std::string key = one.incident.key;
    const auto is_taken = [&](const Tracked& other) {
      return other.is_open() && other.incident.key == one.incident.key &&
             (other.incident.severity == Severity::kWarning) == (one.incident.severity == Severity::kWarning);
    };
    for (int number = 2; std::ranges::any_of(all_, is_taken); ++number)
      one.incident.key = fmt::format("{}/{}", key, number);
    const std::string id = incident_id_of(now_.text, one.incident.key);
    one.incident.id = id;
    const auto has_id = [&](const Tracked& other) { return other.is_open() && other.incident.id == one.incident.id; };
    for (int number = 2; std::ranges::any_of(all_, has_id); ++number)
      one.incident.id = fmt::format("{}-{}", id, number);
    one.incident.opened = now_.text;
    one.incident.since = std::min(one.incident.since, now_.text);
    one.incident.alert_service = one.origin.service;
    for (const Member* member : one.members) {
      if (!member->evidence.error.empty() && one.extent.told_errors.size() < kMaxIncidentEntries)
        one.extent.told_errors.insert(member->evidence.error);
    }
    std::erase_if(tracker_.ended_at_,
                  [this](const auto& end) { return now_.steady - end.second > kRelapseTimes * timing_.quiet(); });
    one.is_relapse = tracker_.ended_at_.contains(one.incident.key + "\n" + one.founder);
    one.opened_at = one.held_at = now_.steady;
    one.held_text = now_.text;
  }

  // What cannot be checked has not ended.
  void hold(Tracked& one) {
    std::set<std::string> sources;
    for (const Member* member : one.members) {
      if (one.known.size() < kMaxKnownProblems) one.known.insert(member->problem->id);
      if (holds(one, *member)) sources.insert(member->evidence.source);
      if (one.extent.is_final) continue;
      one.extent.share = std::max(one.extent.share, member->evidence.share);
      if (!member->evidence.error.empty() && one.extent.errors.size() < kMaxIncidentEntries)
        one.extent.errors.insert(member->evidence.error);
    }
    const auto is_founder = [&](const Member* member) { return member->problem->id == one.founder; };
    // A problem that has grown into another incident has not ended either.
    const bool has_grown =
        present_.contains(one.founder) &&
        (one.incident.severity == Severity::kWarning ||
         (std::ranges::none_of(one.members, is_founder) && tracker_.sightings_.contains(one.founder)));
    const auto is_unchecked = [&](const std::string& source) { return present_.contains("unchecked/" + source); };
    if (sources.empty() && !has_grown && std::ranges::none_of(one.sources, is_unchecked)) return;
    if (!sources.empty()) one.sources = std::move(sources);
    one.held_at = now_.steady;
    one.held_text = now_.text;
  }

  /// Returns whether the incident is open afterwards.
  bool settle(Tracked& one, std::vector<Incident>& current) {
    const bool has_news =
        (is_young(one) && one.members.size() > one.incident.problems.size()) || one.origin.name != one.incident.origin;
    // As an incident fades, it keeps the words of its height.
    if (!one.members.empty() && (!one.is_open() || has_news)) describe(one);
    if (!one.is_open()) {
      // A silence names the key. That of dead letters must not cover an outage of their service.
      const bool is_named_by_origin = !one.origin.id.empty() && one.incident.severity != Severity::kWarning;
      one.incident.key = is_named_by_origin ? one.origin.id : one.founder;
      one.incident.id = slug_of(one.incident.key);
      if (timing_.opens && std::ranges::any_of(one.members, [this](const Member* member) { return is_due(*member); }))
        open(one);
    }
    if (one.is_open()) hold(one);
    if (one.is_open() &&
        (!timing_.opens || now_.steady - one.held_at >= (one.is_relapse ? kRelapseQuietTimes : 1) * timing_.quiet())) {
      one.incident.until = one.held_text;
      tracker_.ended_at_[one.incident.key + "\n" + one.founder] = now_.steady;
      tracker_.ended_.push_front(std::move(one.incident));
      if (tracker_.ended_.size() > kMaxEndedIncidents) tracker_.ended_.pop_back();
      return false;
    }
    if (!one.members.empty() && (one.is_open() || !one.origin.id.empty() || one.members.size() > 1)) {
      for (const Member* member : one.members) member->problem->incident = one.incident.id;
      // The overview shows the present.
      Tracked present = one;
      describe(present);
      current.push_back(std::move(present.incident));
    }
    one.members.clear();
    return one.is_open();
  }

  IncidentTracker& tracker_;
  std::list<Tracked>& all_;
  const Dependencies& dependencies_;
  const IncidentTiming& timing_;
  const Moment& now_;
  std::list<Member> members_;
  std::set<std::string> present_;
  std::set<std::string> victims_;
};

void IncidentTracker::restore(IncidentRecord record, const IncidentTiming& timing, const Moment& now) {
  for (Incident& incident : record.incidents) {
    if (!incident.opened || incident.problems.empty()) continue;
    if (incident.until) {
      if (ended_.size() < kMaxEndedIncidents) ended_.push_back(std::move(incident));
      continue;
    }
    Tracked& one = open_.emplace_back();
    one.origin = {incident.origin_id, incident.origin, incident.service};
    for (const Problem& problem : incident.problems) {
      one.known.insert(problem.id);
      if (one.founder.empty() || problem.id == incident.key) one.founder = problem.id;
    }
    one.extent = std::move(record.extents[incident.id]);
    // It takes in effects again, because the restart may have brought new ones.
    one.opened_at = now.steady;
    one.held_at = now.steady + timing.quiet();
    one.held_text = now.text;
    one.incident = std::move(incident);
  }
}

std::vector<Incident> IncidentTracker::look(std::vector<Problem>& problems, const EvidenceById& evidence,
                                            const Dependencies& dependencies, const IncidentTiming& timing,
                                            const Moment& now) {
  // Time in which nobody looked, as while the machine was suspended, is no quiet time.
  if (looked_at_ && now.steady - *looked_at_ > timing.quiet()) {
    for (Tracked& one : open_) one.held_at = std::max(one.held_at, now.steady);
  }
  std::vector<Incident> current = Look(*this, dependencies, timing, now).run(problems, evidence);
  looked_at_ = now.steady;
  return current;
}

std::vector<Incident> IncidentTracker::recorded(const std::set<std::string>& ended) const {
  std::vector<Incident> all;
  for (const Tracked& one : open_ | std::views::reverse) all.push_back(one.incident);
  std::ranges::copy_if(ended_, std::back_inserter(all), [&](const Incident& one) { return ended.contains(one.id); });
  return all;
}

std::vector<Incident> IncidentTracker::recorded() const {
  std::vector<Incident> all = recorded({});
  all.insert(all.end(), ended_.begin(), ended_.end());
  return all;
}

IncidentRecord IncidentTracker::record() const {
  IncidentRecord made{recorded()};
  for (const Tracked& one : open_) made.extents[one.incident.id] = one.extent;
  return made;
}

std::string IncidentTracker::outline() const {
  std::string text;
  for (const Tracked& one : open_) {
    text += fmt::format("{} {} {} {}\n", one.incident.id, one.incident.origin, one.incident.problems.size(),
                        one.extent.is_final);
  }
  return text;
}

void IncidentTracker::add_context(const std::string& id, IncidentContext context) {
  const auto found = std::ranges::find(open_, id, [](const Tracked& one) { return one.incident.id; });
  if (found != open_.end()) found->incident.context = std::move(context);
}

}  // namespace skerry::platform::dashboard
