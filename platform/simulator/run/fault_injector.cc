// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator/run/fault_injector.h"

#include <algorithm>

#include "skerry/base/ids.h"
#include "skerry/sim/internal/controls.h"

namespace skerry::platform::simulator {
namespace {

constexpr Millis kSlowDiskDelay{500};
constexpr Millis kUsualDiskDelay{1};
constexpr std::size_t kMaxMomentsOfService = 2'000;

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

FaultInjector::FaultInjector(Stage& stage, Cluster& cluster, Broker& broker, std::vector<Fault> faults)
    : stage_(stage), cluster_(cluster), broker_(broker), waiting_(std::move(faults)) {}

void FaultInjector::note(const Moment& moment, int user) {
  const std::string& service = moment.node->machine->name;
  auto& counts = stage_.outcome().moments[service];
  const std::string name = moment_name(moment.verb, moment.object);
  if (counts.size() == kMaxMomentsOfService && !counts.contains(name)) return;
  const std::int64_t count = ++counts[name];
  const auto is_here = [&](const Fault& one) { return one.moment == name && one.service == service; };
  const auto awaited = std::ranges::find_if(waiting_, is_here);
  if (awaited == waiting_.end()) return;
  stage_.outcome().passages[place_of(*awaited)].push_back(user);
  const auto is_due = [&](const Fault& one) { return one.count == count && is_here(one); };
  for (const Fault& fault : take_faults(waiting_, is_due))
    strike(fault, *moment.node, fmt::format(", {} {}", moment.phrase, moment.object), moment.trace);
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
      strike(fault, *nodes[random_below(nodes.size())], "", {});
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

void FaultInjector::strike(const Fault& fault, Node& node, const std::string& when, const telemetry::TraceId& trace) {
  const std::string what = apply(fault, node);
  if (what.empty()) {
    stage_.outcome().missed.insert(place_of(fault));
    return;
  }
  const bool is_instant = fault.kind == FaultKind::kReset || fault.kind == FaultKind::kRebalance ||
                          fault.kind == FaultKind::kClockSkew || is_release_step(fault.kind);
  calm_at_ = std::max(calm_at_, steady_now() + Millis(is_instant ? 0 : fault.ms + 1));
  // Leases and timers in a database go by the wall clock.
  if (fault.kind == FaultKind::kClockSkew) allowance_ += std::chrono::abs(Millis(fault.ms));
  // A release pauses after each instance, and the machine has the nodes of both versions.
  if (is_release_step(fault.kind)) allowance_ += Millis(fault.ms) * std::ssize(node.machine->nodes) / 2;
  stage_.tell(Weight::kFault, is_release_step(fault.kind) ? fault.service : node.name, what + when, trace);
  stage_.reach(fmt::format("{}{}", kFaultState, name_of(fault.kind)));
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
      stage_.soon([this, &node] { stage_.network().break_connections(*node.host); });
      return "lost its connections";
    case FaultKind::kSlowDisk:
      node.host->set_blocking_delay(kSlowDiskDelay);
      heal_later("disk " + node.name, time, [&node] { node.host->set_blocking_delay(kUsualDiskDelay); });
      return "had a slow disk for " + lasting;
    case FaultKind::kClockSkew:
      for (const Node* each : node.machine->nodes) each->host->set_date_error(time);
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
  }
  std::unreachable();
}

void FaultInjector::cut_off(Node& node, Millis time, bool completely) {
  const auto cut = [&](const sim::Host& from, const sim::Host& to) {
    stage_.network().cut(from, to);
    heal_later(from.name() + " " + to.name(), time, [&from, &to] { sim::Controls::heal(from, to); });
  };
  for (const Node& other : stage_.nodes()) {
    if (&other == &node) continue;
    if (completely) cut(*other.host, *node.host);
    if (completely || (other.machine->name != kBroker && other.machine->name != kRegistry))
      cut(*node.host, *other.host);
  }
}

void FaultInjector::heal_later(const std::string& key, Millis time, std::function<void()> heal) {
  ++active_[key];
  stage_.after(time, [this, key, heal = std::move(heal)] {
    if (--active_[key] == 0) heal();
  });
}

}  // namespace skerry::platform::simulator
