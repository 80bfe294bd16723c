// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/run/cluster.h"

#include <algorithm>

#include "platform/simulator_engine/stage/sqlite_disk.h"
#include "skerry/async/go.h"
#include "skerry/async/recover.h"

namespace skerry::platform::simulator {
namespace {

constexpr Millis kRestartDelay{1'000};

}  // namespace

Instance& Cluster::add(Node& node, Program program, bool is_next) {
  instances_.push_back({&node, std::move(program), is_next});
  return instances_.back();
}

Instance& Cluster::instance_of(const Node& node) { return *std::ranges::find(instances_, &node, &Instance::node); }

void Cluster::supervise() {
  std::erase_if(releases_, [this](const auto& one) { return advance(*stage_.machine(one.first), one.second); });
  for (Instance& instance : instances_) {
    if (instance.is_wanted && !instance.launch && steady_now() >= instance.start_at) start(instance);
    if (!instance.is_wanted && instance.launch && !instance.is_stopping) stop(*instance.node, Millis(0));
  }
}

bool Cluster::advance(const Machine& service, const Release& release) {
  std::vector<Instance*> coming;
  std::vector<Instance*> going;
  bool is_steady = true;
  for (const Node* node : service.nodes) {
    Instance& instance = instance_of(*node);
    if (instance.is_next != release.to_next) {
      if (instance.is_wanted) going.push_back(&instance);
    } else if (!instance.is_wanted) {
      coming.push_back(&instance);
    } else {
      is_steady &= instance.is_ready() && steady_now() >= *instance.launch->ready_since + release.overlap;
    }
  }
  if (going.empty()) return true;
  if (is_steady && going.size() > coming.size()) {
    going.back()->is_wanted = false;
  } else if (is_steady) {
    coming.front()->is_wanted = true;
  }
  return false;
}

void Cluster::start(Instance& instance) {
  Node& node = *instance.node;
  stage_.start(node);
  stage_.tell(Weight::kLifecycle, node.name, "started");
  instance.launch = std::make_shared<Launch>();
  stage_.keep(instance.launch);
  Result<> launched;
  try {
    const Stage::Acting acting(&node);
    launched = instance.program(node, *instance.launch);
  } catch (...) {
    launched = fail(Error::internal("panic: {}", panic_message(std::current_exception())));
  }
  if (!launched) stage_.end(kStarts, fmt::format("{} cannot start: {}", node.name, launched.error().message()));
  if (stage_.listeners().on_step) stage_.listeners().on_step(&node);
  go_on(node.runtime->worker(0), "main", &Cluster::run_main, this, &instance);
}

Task<> Cluster::run_main(Instance* instance) {
  const auto outcome = co_await recovered(instance->launch->main()).result();
  Result<> ended;
  if (!outcome) {
    ended = fail(outcome.error());
  } else if (!*outcome) {
    const CaughtPanic& caught = outcome->error();
    stage_.violate(Check::kNoPanic, fmt::format("{}: {} {}", instance->node->name, caught.message, caught.origin));
    ended = fail(caught.error());
  }
  stage_.soon([this, instance, ended] { note_exit(*instance, ended); });
}

void Cluster::note_exit(Instance& instance, const Result<>& ended) {
  const Node& node = *instance.node;
  if (instance.is_stopping) {
    stage_.tell(Weight::kLifecycle, node.name, "stopped");
    return end(instance, true, Millis(0));
  }
  instance.failure = ended ? "it stopped itself" : ended.error().to_string();
  stage_.tell(Weight::kTrouble, node.name, "exited: " + instance.failure);
  // A start may fail for a passing reason, such as a lock that a frozen instance holds.
  if (instance.is_ready()) stage_.violate(Check::kNoExit, node.name + " exited: " + instance.failure);
  stage_.reach(node.machine->name + ": exited by itself");
  end(instance, true, kRestartDelay);
}

void Cluster::end(Instance& instance, bool told, Millis outage) {
  instance.start_at = std::max(instance.start_at, steady_now() + outage);
  if (!instance.launch) return;
  instance.launch = nullptr;
  instance.is_stopping = false;
  stage_.abandon(*instance.node, told);
  reader_.close(*instance.node->machine);
  release_sqlite_locks(*instance.node);
}

void Cluster::kill(Node& node, Millis outage) { end(instance_of(node), true, outage); }

void Cluster::cut_power(Machine& machine, Millis outage) {
  for (const Node* node : machine.nodes) end(instance_of(*node), false, outage);
  reader_.close(machine);
  cut_power_of_disk(machine);
}

void Cluster::stop(Node& node, Millis outage) {
  Instance& instance = instance_of(node);
  if (!instance.launch || !instance.launch->app) return kill(node, outage);
  instance.start_at = std::max(instance.start_at, steady_now() + outage);
  instance.is_stopping = node.is_stopping = true;
  instance.launch->app->stop();
}

std::string Cluster::unsettled() const {
  for (const Instance& instance : instances_) {
    const std::string& name = instance.node->name;
    if (instance.is_stopping || (!instance.is_wanted && instance.launch)) return name + " is still stopping";
    if (!instance.is_wanted || instance.is_ready()) continue;
    return instance.failure.empty() ? name + " has not finished its startup" : name + " exited: " + instance.failure;
  }
  return releases_.empty() ? "" : fmt::format("the release of {} has not ended", releases_.begin()->first);
}

}  // namespace skerry::platform::simulator
