// SPDX-License-Identifier: Apache-2.0
//
// Explorer plans the schedules of a search, and learns from their runs. A fresh schedule picks some of the users and
// some kinds of faults, and aims at the moments that have met the fewest. Others repeat a run up to a moment that no
// run had reached before, and strike there. A sweep strikes at many moments in one run. Pure.
#pragma once

#include <deque>
#include <functional>
#include <random>

#include "platform/simulator_engine/faults/schedule.h"

namespace skerry::platform::simulator {

/// How often each service has passed each moment.
using Moments = std::map<std::string, std::map<std::string, std::int64_t>>;

/// The first time that a run has passed a moment with a certain trouble behind it.
struct Passage {
  std::string service;
  std::string moment;
  std::int64_t count = 0;
  /// The latest state of trouble in the same trace, or empty.
  std::string after;
  /// How many faults had struck.
  std::int64_t faults = 0;
};

/// What a run has shown.
struct Experience {
  Moments moments = {};
  /// In their order, as are the faults, which are those that have struck, as text.
  std::vector<Passage> firsts = {};
  std::vector<std::string> struck = {};
  /// Only without faults: the moments in the trace of each user.
  std::vector<Moments> of_users = {};
  /// Until the users had finished and their events were handled.
  std::int64_t busy_ms = 0;
};

/// Where faults can strike.
struct Targets {
  std::vector<std::string> services;
  /// The registry, the broker, the gateway, the database and Redis.
  std::vector<std::string> servers;
  std::vector<std::string> released = {};
  /// The services whose instances may be on different machines, and those that read from a replica.
  std::vector<std::string> spread = {};
  std::vector<std::string> with_replica = {};
  /// The sizes of the groups of users. Empty if all must take part.
  std::vector<int> user_groups = {};
};

/// The allowed faults that need no special moment, and that every system can have.
std::vector<FaultKind> general_kinds(const sim::SystemOptions& options);

class Explorer {
 public:
  /// `calm` is of a run without faults.
  Explorer(Targets targets, sim::SystemOptions options, Experience calm);

  /// Unset until learn() has been told more. A plan uses the runs up to a fixed distance before it, so that the search
  /// does not depend on how many are in progress at once.
  std::optional<Schedule> plan(std::uint64_t seed);
  /// Call it for each plan, in their order.
  void learn(Experience experience);

 private:
  struct Lead {
    Passage place;
    /// Its index in parents_.
    std::size_t parent;
    std::int64_t weight;
    std::size_t tries = 0;
  };

  /// Skerry's own tables and topics have many moments, and get a smaller share.
  static bool is_skerrys(std::string_view moment) { return moment.contains("skerry_"); }
  static std::string key_of(const Passage& passage);
  static std::string key_of(const Fault& fault);

  void absorb(Schedule schedule, const Experience& experience);
  std::int64_t up_to(std::int64_t most);
  bool one_in(std::int64_t cases) { return up_to(cases) == 1; }
  template <class T>
  T one_of(const std::vector<T>& choices) {
    return choices[dice_() % choices.size()];
  }
  /// Whether the run without faults has passed it.
  bool is_usual(const std::string& service, const std::string& moment) const;
  bool fits(FaultKind kind, const std::string& service, const std::string& moment) const;
  std::int64_t longest_ms() const;
  std::int64_t long_time() { return longest_ms() + 1 - up_to(longest_ms() / 2); }
  Fault completed(Fault fault);

  Schedule fresh(std::uint64_t seed);
  std::optional<std::set<int>> some_users();
  Moments moments_of(const std::optional<std::set<int>>& users) const;
  void add_releases(Schedule& schedule);
  std::optional<Fault> place(FaultKind kind, const Moments& moments, std::int64_t span_ms);

  /// A fault of each kind at each moment that it fits, those first that have been tried least.
  std::vector<Fault> least_tried(const std::function<bool(FaultKind, const std::string& moment)>& is_wanted);
  void add_call_faults(std::vector<Fault>& faults);
  void add_instance_faults(std::vector<Fault>& faults);
  void add_lasting_faults(std::vector<Fault>& faults);
  void add_wrong_clocks(std::vector<Fault>& faults);
  void add_shortages(std::vector<Fault>& faults);
  Schedule sweep(std::uint64_t seed, bool strikes_instances);
  Schedule next_kinds(std::uint64_t seed);

  Schedule extended();
  std::size_t pick_lead(std::size_t first, std::size_t end);
  Fault fault_at(Lead& lead);

  const Targets targets_;
  const sim::SystemOptions options_;
  const Experience calm_;
  /// Each as often as its weight says.
  std::vector<FaultKind> kinds_;
  // The standard's distributions differ between libraries, so only the engine is used.
  std::mt19937_64 dice_;
  std::size_t planned_ = 0;
  std::deque<Schedule> awaited_;
  std::deque<Experience> arrived_;
  Moments known_;
  std::set<std::string> seen_;
  /// The faults so far, by kind and moment: of the other schedules, and of the sweeps.
  std::map<std::string, int> tried_;
  std::map<std::string, int> swept_;
  /// How many faults next_kinds() has planned.
  std::size_t rotated_ = 0;
  std::vector<Schedule> parents_;
  /// Those of one parent are adjacent, in the order of its run.
  std::vector<Lead> leads_;
};

}  // namespace skerry::platform::simulator
