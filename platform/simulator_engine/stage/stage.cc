// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/stage/stage.h"

#include <unistd.h>

#include <array>
#include <cstdio>
#include <utility>

#include "skerry/async/internal/blocking_pool.h"
#include "skerry/async/internal/inspection.h"
#include "skerry/base/ids.h"
#include "skerry/base/internal/text.h"
#include "skerry/disk/internal/simulated_disk.h"
#include "skerry/sim/internal/controls.h"
#include "skerry/simulator/fault_point.h"

namespace skerry::platform::simulator {
namespace {

constexpr std::size_t kMaxStatesOfRun = 2'000;
constexpr std::size_t kMaxStoryLineBytes = 240;
constexpr std::size_t kMaxDetailBytes = 16'384;
// Real computation takes time, so a loop that waits for the clock must see it move. One that goes on is a livelock.
constexpr int kStepsPerMillisecond = 5'000;
constexpr int kMaxBusyMilliseconds = 100;

constinit thread_local Stage* this_stage = nullptr;

}  // namespace

std::string_view name_of(Check check) {
  constexpr std::array<std::string_view, 11> kNames{"no acknowledged event is lost",
                                                    "no event takes effect twice",
                                                    "nothing becomes a dead letter",
                                                    "every saga ends",
                                                    "no task is left",
                                                    "no handler panics",
                                                    "no service exits by itself",
                                                    "every statement fits the schema",
                                                    "no code escapes the simulation",
                                                    kValidTest,
                                                    kValidTest};
  return kNames.at(static_cast<std::size_t>(check));
}

std::vector<TaskInfo> tasks_of(const Node& node) {
  std::vector<TaskInfo> tasks;
  for (std::size_t i = 0; node.runtime != nullptr && i < node.runtime->worker_count(); ++i)
    skerry::internal::append_tasks(node.runtime->worker(i), tasks);
  return tasks;
}

bool reaches(const Node& from, const Node& to) {
  return sim::Controls::is_running(*to.host) && !sim::Controls::is_cut(*from.host, *to.host);
}

std::string subject_of(std::string_view service, std::string_view object) {
  return fmt::format("{}/{}", service, lower_case(object));
}

Stage::Acting::Acting(Node* node) : outer_(std::exchange(this_stage->acting_, node)) {}
Stage::Acting::~Acting() { this_stage->acting_ = outer_; }

Stage::Stage(const sim::SystemOptions& options)
    : options_(options), simulation_({.time_limit = std::chrono::days(3650)}), begun_(steady_now()) {
  this_stage = this;
  simulation_.test_host().kill();
  if (options.start_time) sim::Controls::timeline(simulation_).set_date(*options.start_time);
}

Stage* Stage::current() { return this_stage; }

Node* Stage::current_node() {
  if (this_stage == nullptr) return nullptr;
  if (this_stage->acting_) return *this_stage->acting_;
  const Worker* worker = Worker::current();
  const Runtime* runtime = worker != nullptr ? &worker->runtime() : skerry::internal::BlockingPool::runtime_of_thread();
  if (runtime == nullptr) return nullptr;
  const auto found = std::ranges::find(this_stage->nodes_, runtime, &Node::runtime);
  return found != this_stage->nodes_.end() ? &*found : nullptr;
}

Machine* Stage::machine(const std::string& name) {
  const auto found = machines_.find(name);
  return found != machines_.end() ? &found->second : nullptr;
}

Node& Stage::add_node(const std::string& machine, const std::string& name, unsigned workers) {
  Machine& home = machines_[machine];
  home.name = machine;
  // Not the node's name, which a client would find without the registry.
  sim::Host& host = simulation_.add_host(fmt::format("host-{}", nodes_.size()), nullptr, {.workers = workers});
  host.kill();
  nodes_.push_back({name, &home, &host});
  home.nodes.push_back(&nodes_.back());
  return nodes_.back();
}

void Stage::start(Node& node) {
  node.host->start();
  node.runtime = &sim::Controls::runtime(*node.host);
  node.is_doomed = node.is_stopping = false;
}

void Stage::abandon(Node& node, bool told) {
  keep(sim::Controls::abandon(*node.host, told));
  node.runtime = nullptr;
  if (!told) node.silent_end = node.life;
  ++node.life;
}

void Stage::begin(std::uint64_t seed) {
  seed_thread_random(seed);
  begun_ = steady_now();
  outcome_ = {};
}

std::int64_t Stage::elapsed_ms() const { return std::chrono::floor<Millis>(steady_now() - begun_).count(); }

std::chrono::system_clock::time_point Stage::true_time() { return sim::Controls::timeline(simulation_).clock().system; }

void Stage::trace(std::string_view bytes) { sim::Controls::timeline(simulation_).trace(bytes); }

void Stage::after(Millis delay, std::function<void()> what) {
  sim::Controls::timeline(simulation_).after(delay, [this, what = std::move(what)]() mutable {
    soon(std::move(what));
  });
}

bool Stage::run_until(Millis limit, const std::function<bool()>& is_done) {
  const Instant deadline = steady_now() + limit;
  after(limit, [] {});
  const Result<> ran = sim::Controls::run_until(simulation_, [&] {
    if (listeners_.on_step) {
      const auto stepped = std::ranges::find(nodes_, sim::Controls::take_stepped(simulation_), &Node::host);
      listeners_.on_step(stepped != nodes_.end() ? &*stepped : nullptr);
    }
    count_step();
    for (; !pending_.empty(); pending_.pop_front()) {
      pending_.front()();
      if (listeners_.on_step) listeners_.on_step(nullptr);
    }
    return is_done() || steady_now() >= deadline;
  });
  if (!ran) end(kNoCrash, ran.error().message());
  return is_done();
}

void Stage::count_step() {
  if (std::exchange(last_step_, steady_now()) != steady_now()) busy_steps_ = 0;
  if (++busy_steps_ % kStepsPerMillisecond != 0) return;
  if (busy_steps_ == kStepsPerMillisecond * kMaxBusyMilliseconds) {
    std::string text = "These tasks keep running without ever waiting for time to pass:\n";
    for (const Node& node : nodes_) {
      for (const TaskInfo& task : is_telling() ? tasks_of(node) : std::vector<TaskInfo>()) {
        if (task.state == "ready") text += fmt::format("in {}: {}", node.name, task.text());
      }
    }
    end(kNoCrash, text);
  }
  after(Millis(1), [] {});
  sim::Controls::let_time_pass(simulation_);
  last_step_ = steady_now();
}

bool Stage::is_overdue(std::chrono::system_clock::time_point since) const {
  return options_.max_lag.count() <= 0 || since + options_.max_lag < system_now();
}

void Stage::run_for(Millis time) {
  run_until(time, [] { return false; });
}

void Stage::tell(Weight weight, const std::string& node, std::string_view text, const telemetry::TraceId& trace,
                 std::string subject) {
  if (!is_telling()) return;
  const Acting simulator(nullptr);
  if (trace.valid() && trace == quiet_trace_) weight = Weight::kDetail;
  std::string line = telemetry::bounded_text(text, kMaxStoryLineBytes);
  std::ranges::replace(line, '\n', ' ');
  listeners_.on_line(
      {elapsed_ms(), weight, node, std::move(line), trace.valid() ? trace.to_hex() : "", std::move(subject)});
}

void Stage::pass(const Moment& moment) {
  if (listeners_.on_moment) listeners_.on_moment(moment);
}

void Stage::reach(std::string state) {
  if (state.starts_with('_')) state.erase(0, 1);
  if (outcome_.reached.size() < kMaxStatesOfRun) outcome_.reached.insert(std::move(state));
}

void Stage::violate(Check check, std::string_view details) {
  if (checks(check)) end(name_of(check), details);
}

void Stage::end(std::string_view broken, std::string_view details) {
  acting_ = nullptr;
  outcome_.broken = broken;
  outcome_.details = telemetry::bounded_text(details, kMaxDetailBytes);
  outcome_.simulated_ms = elapsed_ms();
  outcome_.trace_hash = static_cast<std::int64_t>(simulation_.trace_hash() >> 16);
  outcome_.remarks = remarks_;
  if (listeners_.before_end) std::exchange(listeners_.before_end, nullptr)(outcome_);
  listeners_.on_end(outcome_);
  std::fflush(nullptr);
  ::_exit(0);
}

}  // namespace skerry::platform::simulator

skerry::disk::Disk* skerry::disk::internal::linked_simulated_disk(const std::string& path) {
  using namespace platform::simulator;
  const Node* node = Stage::current_node();
  return node != nullptr && path.starts_with(kDataDirectory) ? &node->machine->disk : nullptr;
}

bool skerry::internal::linked_fault_point(std::string_view name) {
  using namespace platform::simulator;
  Node* node = Stage::current_node();
  if (node == nullptr) return false;
  std::optional<Fault> fault;
  Stage::current()->pass({node, kPointMoment, name, "at the point", telemetry::current_span().trace_id, &fault});
  return fault.has_value();
}
