// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/run/fault_injector.h"

#include <algorithm>

#include "skerry/base/ids.h"
#include "skerry/base/internal/clock_jumps.h"
#include "skerry/base/internal/text.h"
#include "skerry/sim/internal/controls.h"

namespace skerry::platform::simulator {
namespace {

constexpr Millis kSlowDiskDelay{500};
constexpr std::uint64_t kMaxFewDescriptors = 3;
constexpr Millis kUsualDiskDelay{1};
constexpr std::size_t kMaxMomentsOfService = 2'000;
constexpr std::size_t kMaxFirstsOfRun = 2'000;

std::string time_text(std::int64_t ms) {
  return ms < 1'000 ? fmt::format("{} ms", ms) : fmt::format("{:.1f} s", static_cast<double>(ms) / 1'000);
}

bool is_release_step(FaultKind kind) { return kind == FaultKind::kRelease || kind == FaultKind::kRollback; }

template <class F>
std::vector<Fault> take_faults(std::vector<Fault>& faults, F is_due) {
  std::vector<Fault> due;
  std::ranges::copy_if(faults, std::back_inserter(due), is_due);
  if (!due.empty()) std::erase_if(faults, is_due);
  return due;
}

}  // namespace

FaultInjector::FaultInjector(Stage& stage, Cluster& cluster, Broker& broker, Databases& databases,
                             std::vector<Fault> faults)
    : stage_(stage), cluster_(cluster), broker_(broker), databases_(databases), waiting_(std::move(faults)) {}

void FaultInjector::note(const Moment& moment, int user) {
  const std::string& service = moment.node->machine->name;
  Experience& experience = stage_.outcome().experience;
  auto& counts = experience.moments[service];
  const std::string name = moment_name(moment.verb, moment.object);
  if (counts.size() == kMaxMomentsOfService && !counts.contains(name)) return;
  const std::int64_t count = ++counts[name];
  note_first(moment, name, count);
  if (const auto index = static_cast<std::size_t>(user); is_calm_ && user >= 0) {
    experience.of_users.resize(std::max(experience.of_users.size(), index + 1));
    ++experience.of_users[index][service][name];
  }
  const auto is_here = [&](const Fault& one) { return one.moment == name && one.service == service; };
  const auto awaited = std::ranges::find_if(waiting_, is_here);
  if (awaited == waiting_.end()) return;
  stage_.outcome().passages[place_of(*awaited)].push_back(user);
  const auto is_due = [&](const Fault& one) { return one.count == count && is_here(one); };
  for (const Fault& fault : take_faults(waiting_, is_due)) strike(fault, *moment.node, &moment);
}

void FaultInjector::note_first(const Moment& moment, const std::string& name, std::int64_t count) {
  const std::string& service = moment.node->machine->name;
  const auto trouble = troubles_.empty() ? troubles_.end() : troubles_.find(moment.trace.to_hex());
  const std::string after = trouble != troubles_.end() ? trouble->second : "";
  Experience& experience = stage_.outcome().experience;
  if (passed_.size() < kMaxFirstsOfRun && passed_.insert(service + " " + name + after).second)
    experience.firsts.push_back({service, name, count, after, std::ssize(experience.struck)});
}

void FaultInjector::tick() {
  const auto is_due = [now = stage_.elapsed_ms()](const Fault& one) {
    return one.moment == kAtTime && one.count <= now;
  };
  for (const Fault& fault : take_faults(waiting_, is_due)) {
    std::vector<Node*> nodes = stage_.machine(fault.service)->nodes;
    if (!is_release_step(fault.kind)) std::erase_if(nodes, [](const Node* node) { return node->runtime == nullptr; });
    if (nodes.empty()) {
      stage_.outcome().missed.insert(place_of(fault));
    } else {
      strike(fault, *nodes[random_below(nodes.size())], nullptr);
    }
  }
}

Instant FaultInjector::calm_at() const {
  Instant calm = calm_at_;
  for (const Fault& fault : waiting_) {
    if (fault.moment == kAtTime)
      calm = std::max(calm, steady_now() + Millis(std::max<std::int64_t>(fault.count - stage_.elapsed_ms(), 1)));
  }
  return calm;
}

void FaultInjector::stop() {
  for (const Fault& fault : std::exchange(waiting_, {})) stage_.outcome().missed.insert(place_of(fault));
  for (const Node& node : stage_.nodes()) node.host->set_date_error(Millis(0));
}

void FaultInjector::strike(const Fault& fault, Node& node, const Moment* moment) {
  const bool is_handed_over = moment != nullptr && moment->taken != nullptr && !traits_of(fault.kind).verb.empty();
  const std::string what = is_handed_over ? hand_over(fault, moment->taken) : apply(fault, node);
  if (what.empty()) {
    stage_.outcome().missed.insert(place_of(fault));
    return;
  }
  stage_.outcome().experience.struck.push_back(to_string(fault));
  calm_at_ = std::max(calm_at_, steady_now() + Millis(traits_of(fault.kind).is_instant ? 0 : fault.ms + 1));
  // Leases and timers in a database go by the wall clock. They wait out a small jump, but never one of hours.
  const Millis longest_wait = std::max<Millis>(stage_.options().max_fault_time, skerry::internal::kMinClockJump);
  if (is_skew(fault.kind)) allowance_ += std::min(std::chrono::abs(Millis(fault.ms)), longest_wait);
  // A release pauses after each instance, and the machine has the nodes of both versions.
  if (is_release_step(fault.kind)) allowance_ += Millis(fault.ms) * std::ssize(node.machine->nodes) / 2;
  stage_.tell(Weight::kFault, is_release_step(fault.kind) ? fault.service : node.name,
              moment != nullptr ? fmt::format("{}, {} {}", what, moment->phrase, moment->object) : what,
              moment != nullptr ? moment->trace : telemetry::TraceId());
  stage_.reach(fmt::format("{}{}", kFaultState, name_of(fault.kind)));
}

std::string FaultInjector::hand_over(const Fault& fault, std::optional<Fault>* taken) {
  if (taken->has_value()) return "";
  *taken = fault;
  const std::string lasting = time_text(fault.ms);
  const std::map<FaultKind, std::string> texts{
      {FaultKind::kHold, "had a request held back for " + lasting},
      {FaultKind::kRepeat, fmt::format("had a request repeated {} later", lasting)},
      {FaultKind::kRefuse, "had a request refused with 503"},
      {FaultKind::kThrottle, "had a request throttled"},
      {FaultKind::kLostAnswer, "had its answer replaced by 502"},
      {FaultKind::kPoint, "took its rare path"},
      {FaultKind::kConflict, "had a transaction rolled back for a conflict"},
      {FaultKind::kLostCommit, "lost its database connection and its commit"},
      {FaultKind::kUnknownCommit, "lost its database connection, but not its commit"},
      {FaultKind::kSlowCommit, "had a commit delayed for " + lasting}};
  return texts.at(fault.kind);
}

std::string FaultInjector::apply(const Fault& fault, Node& node) {
  const Millis time(fault.ms);
  const std::string lasting = time_text(std::abs(fault.ms));
  switch (fault.kind) {
    case FaultKind::kCrash:
      node.is_doomed = true;
      stage_.soon([this, &node, time] { cluster_.kill(node, time); });
      return "was killed and stayed down for " + lasting;
    case FaultKind::kPowerCut:
      for (Node* each : node.machine->nodes) each->is_doomed = true;
      stage_.soon([this, &node, time] { cluster_.cut_power(*node.machine, time); });
      return "lost power for " + lasting;
    case FaultKind::kPause:
      node.host->pause();
      heal_later("pause " + node.name, time, [&node] { node.host->resume(); });
      return "froze for " + lasting;
    case FaultKind::kPartition:
      cut_off(node, time, true);
      return "was cut off from the network for " + lasting;
    case FaultKind::kDelay:
      cut_off(node, time, false);
      return "had its calls and answers delayed for " + lasting;
    case FaultKind::kReset:
      stage_.soon([this, &node] {
        ++node.resets;
        stage_.network().break_connections(*node.host);
      });
      return "lost its connections";
    case FaultKind::kSlowDisk:
      node.host->set_blocking_delay(kSlowDiskDelay);
      heal_later("disk " + node.name, time, [&node] { node.host->set_blocking_delay(kUsualDiskDelay); });
      return "had a slow disk for " + lasting;
    case FaultKind::kClockSkew:
    case FaultKind::kInstanceSkew:
      for (const Node* each : node.machine->nodes) {
        if (each == &node || fault.kind == FaultKind::kClockSkew) each->host->set_date_error(time);
      }
      return fmt::format("had its clock set {} {}", lasting, fault.ms < 0 ? "back" : "ahead");
    case FaultKind::kRestart:
      stage_.soon([this, &node, time] { cluster_.stop(node, time); });
      return "was asked to stop for " + lasting;
    case FaultKind::kRebalance:
      return broker_.rebalance(*node.machine) ? "had its consumer groups rebalanced" : "";
    case FaultKind::kDuplicate:
      broker_.repeat_last_record(time);
      return fmt::format("had its record repeated {} later", lasting);
    case FaultKind::kLateEvent:
      broker_.hold_last_record(time);
      return fmt::format("had its record delivered {} late", lasting);
    case FaultKind::kRelease:
    case FaultKind::kRollback:
      cluster_.release(*node.machine, fault.kind == FaultKind::kRelease, time);
      return fault.kind == FaultKind::kRelease ? "began the release of its next version" : "was rolled back";
    case FaultKind::kCutLink:
      for (const Node* other : stage_.machine(fault.peer)->nodes) {
        cut(node, *other, time);
        cut(*other, node, time);
      }
      return fmt::format("was cut off from {} for {}", trim_start(fault.peer, "_"), lasting);
    case FaultKind::kReplicaLag:
      if (!node.machine->has_replica) return "";
      databases_.begin_lag(*node.machine);
      heal_later("replica " + node.machine->name, time, [this, &node] { databases_.end_lag(*node.machine); });
      return "had its replica lag for " + lasting;
    case FaultKind::kFewDescriptors:
      return fmt::format("had descriptors for {} connections for {}", limit_descriptors(*node.machine, time), lasting);
    default:
      return "";
  }
}

void FaultInjector::cut(const Node& from, const Node& to, Millis time) {
  stage_.network().cut(*from.host, *to.host);
  heal_later(from.name + " to " + to.name, time, [&from, &to] { sim::Controls::heal(*from.host, *to.host); });
}

void FaultInjector::cut_off(Node& node, Millis time, bool completely) {
  for (const Node& other : stage_.nodes()) {
    if (&other == &node) continue;
    if (completely) cut(other, node, time);
    const std::string& name = other.machine->name;
    if (completely || !name.starts_with('_') || name == kUsers || name == kGateway) cut(node, other, time);
  }
}

std::size_t FaultInjector::limit_descriptors(const Machine& machine, Millis time) {
  const std::size_t limit = random_below(kMaxFewDescriptors + 1);
  for (const Node* node : machine.nodes) {
    sim::Controls::limit_streams(*node->host, limit);
    heal_later("descriptors " + node->name, time, [node] { sim::Controls::limit_streams(*node->host, std::nullopt); });
  }
  return limit;
}

void FaultInjector::heal_later(const std::string& key, Millis time, std::function<void()> heal) {
  ++active_[key];
  stage_.after(time, [this, key, heal = std::move(heal)] {
    if (--active_[key] == 0) heal();
  });
}

}  // namespace skerry::platform::simulator
