// SPDX-License-Identifier: Apache-2.0
//
// System describes your services, what their users do, and the rules that must hold. explore() (explore.h) then runs it
// on many bad days, with crashes, partitions and duplicate events. Link skerry::simulator; the guide is
// docs/build/simulation.md.
//
// Each run is a process of its own. The functions below may capture the test's variables by reference: every run starts
// with the values that prepare() left, and the test itself never sees a change.
//
// A system has at most 240 instances, each on port 8080 of its own host. It is at rest although scheduled events, jobs,
// or tasks with a delay of 100 s or more are still to come. Once all `eventually` rules are true, they are checked
// twice more, and until each of their requests has reached every instance, unless a rule changes a table by other means
// than a GET.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "skerry/simulator/world.h"

namespace skerry::sim {

enum class FaultKind : std::uint8_t {
  kCrash,           ///< An instance is killed, and starts again later.
  kPowerCut,        ///< All instances of a service stop, and their disk may lose what was not synced.
  kPause,           ///< An instance freezes.
  kPartition,       ///< An instance reaches nobody, and nobody reaches it.
  kDelay,           ///< An instance's calls and answers arrive late; its events do not.
  kReset,           ///< An instance's connections break.
  kSlowDisk,        ///< Each disk access of an instance takes up to half a second.
  kClockSkew,       ///< The wall clock of a service jumps forwards or backwards.
  kRestart,         ///< An instance stops gracefully, and starts again later.
  kRebalance,       ///< The consumer groups of a service reassign their partitions.
  kDuplicate,       ///< The broker gets an event or a task a second time.
  kLateEvent,       ///< One partition delivers late, so that others overtake it.
  kRelease,         ///< A service is replaced by the version of System::release, one instance at a time.
  kRollback,        ///< That release is taken back.
  kHold,            ///< One request arrives late, even if its caller has left.
  kRepeat,          ///< One request arrives a second time.
  kRefuse,          ///< One request is answered with 503, and has no effect.
  kThrottle,        ///< One request of a service is answered with 429, and has no effect.
  kLostAnswer,      ///< One request has its effect, and is answered with 502.
  kCutLink,         ///< An instance does not reach one other service or server.
  kInstanceSkew,    ///< The wall clock of one instance jumps.
  kPoint,           ///< A fault_point() returns true.
  kConflict,        ///< A database server rolls a transaction back at its commit, and the body runs again.
  kLostCommit,      ///< The outcome of a commit is unknown, and it has failed.
  kUnknownCommit,   ///< The outcome of a commit is unknown, and it has succeeded.
  kSlowCommit,      ///< A commit waits, so that later ones overtake it.
  kReplicaLag,      ///< Database::replica() shows no new commits.
  kFewDescriptors,  ///< The instances of a service can have at most three connections open.
};

/// The checks that need no code.
enum class Check : std::uint8_t {
  kEventsArrive,    ///< Each event that an outbox or the broker accepted reaches all of its subscribers.
  kEventsActOnce,   ///< No handler makes the same change twice for one event or task.
  kNoDeadLetters,   ///< No event or task uses up its attempts.
  kSagasEnd,        ///< No saga stays open or gets stuck.
  kNoTaskLeft,      ///< Each task that was started with go() after startup ends.
  kNoPanic,         ///< No handler throws.
  kNoExit,          ///< No instance exits by itself once it has served.
  kValidSql,        ///< No statement fails for its syntax, or because it does not fit the schema.
  kNoEscape,        ///< No code uses a thread, a system clock or a socket, or writes a real file.
  kUsersSucceed,    ///< Without faults, the services do some work, and some request of the users succeeds.
  kNothingUnknown,  ///< Without faults, no call goes to a host or needs a feature that the simulation lacks.
};

struct SystemOptions {
  /// A skerry.yaml, for its `gateway` section and for the `instances`, `env` and `config` of the simulated services.
  std::string project_file = {};
  /// The gateway's settings as YAML, in place of those of the project file: "routes: [{path_prefix: /, service: a}]".
  std::string gateway = {};
  /// The users of a run start at random moments within this time.
  std::chrono::milliseconds arrival_interval{2'000};
  int max_faults = 6;
  /// How long a fault lasts at most, and how far a clock jumps.
  std::chrono::milliseconds max_fault_time{20'000};
  std::set<FaultKind> without_faults = {};
  std::set<Check> without_checks = {};
  /// Simulated times: for each call of World, for all users to finish, and for the system to come to rest afterwards.
  std::chrono::milliseconds call_timeout{30'000};
  std::chrono::milliseconds workload_timeout{600'000};
  std::chrono::milliseconds settle_timeout{120'000};
  /// For a system that never stops publishing: it is at rest although events, tasks and sagas up to this age are open.
  std::chrono::milliseconds max_lag{0};
  /// The real time after which a run counts as hanging.
  std::chrono::seconds run_timeout{300};
  /// The date at which the system starts, a few seconds before its users. The default is 1 January 2026, in UTC.
  std::optional<std::chrono::system_clock::time_point> start_time = {};
  /// Whether kRepeat also picks calls that HTTP forbids a proxy to repeat: a POST or PATCH without an Idempotency-Key.
  bool repeats_any_call = false;
  /// If max_faults is above 1, some runs are sweeps, which have up to this many faults, at
  /// many places in the code. Zero turns them off.
  int max_sweep_faults = 100;
  /// What an administrator has done on the real PostgreSQL, such as "create role reporting". It runs before the
  /// services start. They log in as the superuser `simulated`.
  std::string postgres_setup = {};
  /// The gateway's public address, such as "https://api.shop.example", for an outside server that calls back.
  std::string gateway_url = {};
  /// If positive, some runs start instances whose wall clocks are up to this far ahead or behind, at most a day. The
  /// clocks are set right before the rules are checked, and the system must come to rest without waiting that long.
  std::chrono::milliseconds max_clock_error{0};
  /// Some runs start instances that are short of file descriptors for a while (FaultKind::kFewDescriptors).
  bool few_descriptors = false;
};

struct SimulatedServiceOptions {
  /// They share one database. The default is that of the project file, or 1.
  std::optional<int> instances = {};
  std::vector<std::string> arguments = {};
  /// The variables that options, flags and getenv() see. The addresses of servers and databases are the simulation's.
  std::map<std::string, std::string> environment = {};
  /// The service's configuration as JSON, in place of the `config` of the project file.
  std::string config = {};
  unsigned workers = 1;
};

/// Does what main() does between creating the Service and run(). It is called at each start of an instance.
using SetUp = std::function<void(Service&)>;

/// What a System has been told.
struct SystemParts {
  struct Program {
    std::string name;
    SetUp set_up;
    SimulatedServiceOptions options;
  };
  using Step = std::function<Task<>(World&)>;

  SystemOptions options;
  std::vector<Program> services = {};
  std::map<std::string, SetUp> releases = {};
  std::vector<Step> preparations = {};
  std::vector<Step> users = {};
  std::vector<std::pair<std::string, std::function<void(World&)>>> always = {};
  std::vector<std::pair<std::string, Step>> eventually = {};
  std::vector<std::pair<std::string, std::function<bool(World&)>>> sometimes = {};
  /// How many users each call of System::users has added.
  std::vector<int> user_groups = {};
  /// Their names are URLs.
  std::vector<Program> outside = {};
  struct Provider {
    std::string issuer;
    std::string algorithm;
  };
  std::vector<Provider> providers = {};
};

/// Only a description: nothing runs, and no mistake is reported, before explore().
class System {
 public:
  explicit System(SystemOptions options = {}) : parts_{std::move(options)} {}

  void service(std::string name, SetUp set_up, SimulatedServiceOptions options = {}) {
    parts_.services.push_back({std::move(name), std::move(set_up), std::move(options)});
  }
  /// Rehearses a release: in each run, `next` replaces the service while users are at work, with both versions side by
  /// side on one database. Half of the runs roll it back at some step. Both versions use the new .proto files. To
  /// rehearse a changed event, give each version its own struct of that name.
  void release(std::string service, SetUp next) { parts_.releases[std::move(service)] = std::move(next); }

  /// Adds a service that stands in for a server outside the system, such as "https://api.pay.example". Its host name
  /// is its name in queries and schedules. It meets faults like any service. An ApiClient that calls it still needs a
  /// key, which you can put into its service's `config`.
  void outside(std::string url, SetUp set_up, SimulatedServiceOptions options = {}) {
    parts_.outside.push_back({std::move(url), std::move(set_up), std::move(options)});
  }
  /// Stands in for the OpenID provider with this issuer URL, whose tokens World::sign_in gives out. If your settings
  /// read roles or scopes from other claims, set those in the identity's `claims`. No token has the type at+jwt.
  void identity_provider(std::string issuer, std::string algorithm = "ES256") {
    parts_.providers.push_back({std::move(issuer), std::move(algorithm)});
  }

  /// Runs once, without faults, when all services are ready. Use it to create data.
  void prepare(std::function<Task<>(World&)> step) { parts_.preparations.push_back(std::move(step)); }
  /// Adds users, numbered from 0, who run concurrently and meet the faults. An error of theirs fails the run.
  void users(int count, const std::function<Task<>(World&, int)>& act) {
    for (int user = 0; user < count; ++user)
      parts_.users.emplace_back([act, user](World& world) { return act(world, user); });
    if (count > 0) parts_.user_groups.push_back(count);
  }

  /// Adds a rule that must hold after every commit. `rule` takes a World&, and uses EXPECT_EQ and the like.
  template <class F>
  void always(std::string name, F rule) {
    static_assert(std::is_void_v<std::invoke_result_t<F&, World&>>, "this rule returns nothing; use EXPECT_TRUE in it");
    parts_.always.emplace_back(std::move(name), std::move(rule));
  }
  /// Adds a rule that must hold once the users and the faults have ended and the system is at rest. It must become true
  /// within `settle_timeout`, and stay true on every instance. It may also return a Task<>, whose error breaks it.
  template <class F>
  void eventually(std::string name, F rule) {
    using R = std::invoke_result_t<F&, World&>;
    static_assert(std::is_void_v<R> || std::is_same_v<R, Task<>>, "a rule returns nothing or Task<>; use EXPECT_TRUE");
    if constexpr (std::is_void_v<R>) {
      parts_.eventually.emplace_back(std::move(name),
                                     [rule = std::move(rule)](World& world) -> Task<> { co_return rule(world); });
    } else {
      parts_.eventually.emplace_back(std::move(name), std::move(rule));
    }
  }

  /// Requires that `happens` returns true in some run. It is asked after every commit, and at the end.
  void sometimes(std::string name, std::function<bool(World&)> happens) {
    parts_.sometimes.emplace_back(std::move(name), std::move(happens));
  }
  /// Requires that some run reaches this state: the text of a World::note, or a state as the report lists it.
  void sometimes(std::string state) { sometimes(std::move(state), nullptr); }

  const SystemParts& parts() const { return parts_; }

 private:
  SystemParts parts_;
};

}  // namespace skerry::sim
