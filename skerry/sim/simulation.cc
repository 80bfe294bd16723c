// SPDX-License-Identifier: Apache-2.0
#include "skerry/sim/simulation.h"

#include <fmt/core.h>

#include <algorithm>

#include "skerry/base/check.h"
#include "skerry/base/ids.h"

namespace skerry::sim {

Simulation::Simulation(SimulationOptions options)
    : options_(options), timeline_(options.seed), network_(timeline_, options.network) {
  add_host("test", nullptr, {.workers = options_.workers});
}

Simulation::~Simulation() { end_all(); }

Host& Simulation::add_host(std::string name, Host::Program program, HostOptions options) {
  hosts_.push_back(std::make_unique<Host>(timeline_, network_, std::move(name), std::move(program), options));
  hosts_.back()->start();
  return *hosts_.back();
}

void Simulation::end_all() {
  for (const std::unique_ptr<Host>& host : hosts_) host->kill();
}

Result<> Simulation::run_test(const std::function<void(Worker&)>& start) {
  SKERRY_CHECK(test_host().is_up() && !test_ended_, "Simulation::run() can be called only once, with the test host up");
  start(test_host().process_->runtime().worker(0));
  Result<> outcome = run_until([this] { return test_ended_; });
  end_all();
  return outcome;
}

Result<> Simulation::run_until(const std::function<bool()>& is_done) {
  const Timeline::Time limit = timeline_.now() + options_.time_limit;
  Timeline::Time last_move = timeline_.now();
  std::uint64_t steps = 0;
  while (!is_done()) {
    if (step()) {
      if (++steps > kMaxStepsAtOnce) {
        return fail(
            Error::aborted("livelock: tasks keep running and simulated time cannot advance:\n{}", describe_tasks()));
      }
      continue;
    }
    if (!let_time_pass()) {
      return fail(Error::aborted("deadlock: all tasks are waiting, and nothing can wake one:\n{}", describe_tasks()));
    }
    if (timeline_.now() > limit) {
      return fail(Error::deadline_exceeded("the test did not finish within {} simulated hours:\n{}",
                                           options_.time_limit.count(), describe_tasks()));
    }
    if (std::exchange(last_move, timeline_.now()) != timeline_.now()) steps = 0;
  }
  return {};
}

bool Simulation::step() {
  std::size_t sum = 0;
  choices_.clear();
  for (const std::unique_ptr<Host>& host : hosts_) {
    if (host->is_up() && host->disk().crashed()) host->crash();
    std::size_t choices = 0;
    if (host->is_running()) {
      host->plan_blocking_calls();
      choices = host->process_->count_choices();
    }
    choices_.push_back(choices);
    sum += choices;
  }
  if (sum == 0) return false;
  std::size_t choice = random_below(sum);
  timeline_.trace(sum);
  timeline_.trace(choice);
  std::size_t index = 0;
  while (choice >= choices_[index]) choice -= choices_[index++];
  stepped_ = hosts_[index].get();
  hosts_[index]->process_->run(choice, hosts_[index]->clock());
  return true;
}

bool Simulation::let_time_pass() {
  std::optional<Timeline::Time> next = timeline_.next();
  for (const std::unique_ptr<Host>& host : hosts_) {
    if (!host->is_running()) continue;
    const std::optional<Timeline::Time> timer = host->process_->next_timer();
    if (timer && (!next || *timer < *next)) next = timer;
  }
  if (!next) return false;
  timeline_.move_to(std::max(*next, timeline_.now()));
  for (const std::unique_ptr<Host>& host : hosts_) {
    if (host->is_running()) host->process_->advance_timers(host->clock());
  }
  return true;
}

std::string Simulation::describe_tasks() {
  std::string text;
  for (const std::unique_ptr<Host>& host : hosts_) {
    const char* state = !host->is_up() ? " is down" : host->paused_ ? " is paused" : "";
    text += fmt::format("host {}{}\n", host->name(), state);
    if (host->is_up()) text += host->process_->describe_tasks();
  }
  return text;
}

}  // namespace skerry::sim
