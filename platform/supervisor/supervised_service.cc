// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/supervised_service.h"

#include <algorithm>
#include <filesystem>
#include <limits>
#include <utility>

#include "platform/dashboard/api_group.h"
#include "platform/supervisor/dev_settings.h"
#include "platform/supervisor/program_marks.h"
#include "skerry/async/blocking.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/json.h"
#include "skerry/process/internal/due_work.h"

namespace skerry::platform {
namespace {

constexpr std::size_t kMaxKeptExits = 10;
constexpr std::size_t kMaxRecentExits = 1'000;
constexpr std::chrono::minutes kRecentExitsWindow{10};
// Requests for a sleeping service wait meanwhile.
constexpr std::chrono::seconds kJobsQuestionTimeout{5};
constexpr std::chrono::seconds kDueWorkTimeout{2};
// A service stays awake for work that is due within this time and within its idle timeout.
constexpr std::chrono::milliseconds kMinSleepTime = std::chrono::minutes(1);
constexpr std::chrono::minutes kUnknownWorkDelay{1};
constexpr std::chrono::milliseconds kStoppingPollInterval{200};
constexpr std::size_t kUnlimitedCapacity = std::numeric_limits<std::size_t>::max();

void run_instance(Scope& scope, const std::shared_ptr<MonitoredInstance>& instance) {
  scope.go([instance] { return instance->run(); });
}

}  // namespace

SupervisedService::SupervisedService(SupervisorContext& context, const ServiceEntry& entry,
                                     const Supervision& supervision, std::chrono::milliseconds start_timeout)
    : context_(context),
      entry_(entry),
      supervision_(supervision),
      usual_start_timeout_(start_timeout),
      gate_(std::make_shared<gateway::RequestGate>(gateway::RequestGateOptions{.service = entry.name})),
      desired_since_(system_now()) {
  set_up_scaling(std::nullopt);
  if (!entry.scale) gate_->set_capacity(kUnlimitedCapacity);
}

void SupervisedService::hold_first_requests() {
  is_restarting_ = true;
  gate_->set_capacity(0);
}

bool SupervisedService::uses_activator() const {
  return entry_.scale && policy_.min == 0 && entry_.health_check != kNoHealthCheck;
}

void SupervisedService::set_up_scaling(const std::optional<LagEntry>& previous_lag) {
  policy_ = entry_.scale ? entry_.scale->policy() : ScalePolicy();
  start_timeout_ = entry_.scale ? policy_.start_timeout : usual_start_timeout_;
  gate_->set_options({.service = entry_.name,
                      .max_waiting = policy_.max_waiting,
                      .wait_timeout = start_timeout_,
                      .counts_streams = entry_.scale.has_value()});
  if (!entry_.scale) {
    autoscaler_.reset();
    has_autoscaler_.reset();
  } else if (autoscaler_) {
    autoscaler_->set_policy(policy_);
  } else {
    autoscaler_.emplace(policy_, steady_now());
    has_autoscaler_.set();
    // A service that is running sleeps only after it has been seen idle.
    if (!instances_.empty()) (void)autoscaler_->decide(steady_now(), {.is_active = true}, 0);
  }
  if (uses_activator() && !activator_)
    activator_ = std::make_unique<Activator>(context_, gate_, [this] { changed_.set(); });
  const std::optional<LagEntry> lag = entry_.scale ? entry_.scale->lag : std::nullopt;
  if (lag == previous_lag) return;
  lag_watcher_.reset();
  if (lag) lag_watcher_ = std::make_shared<LagWatcher>(*lag, policy_.lag_interval, [this] { gate_->note_demand(); });
  lag_changed_.set();
}

void SupervisedService::adjust(const ServiceEntry& entry, const Supervision& supervision) {
  const ServiceEntry before = std::exchange(entry_, entry);
  supervision_ = supervision;
  changed_.set();
  if (entry.instances != before.instances || entry.scale != before.scale || entry.port != before.port || entry.once ||
      entry.slots > 0)
    pinned_.reset();
  if (entry.scale == before.scale && entry.health_check == before.health_check) return;
  // The requests that wait for the service to wake must go on waiting.
  if (before.scale && !entry.scale) is_restarting_ = true;
  set_up_scaling(before.scale ? before.scale->lag : std::nullopt);
  knows_program_ = false;
  gate_->wanted().set();
}

void SupervisedService::set_plan(LaunchPlan plan) {
  if (is_held_) {
    plan_ = std::move(plan);
  } else {
    next_plan_ = std::move(plan);
    desired_since_ = system_now();
  }
}

Task<> SupervisedService::watch_lag(skerry::kafka::ConnectionOptions broker) {
  while (!shutting_down_.is_set()) {
    lag_changed_.reset();
    if (const std::shared_ptr<LagWatcher> watcher = lag_watcher_) co_await watcher->run(broker, &lag_changed_);
    co_await lag_changed_.wait();
  }
}

Task<> SupervisedService::run(skerry::kafka::ConnectionOptions broker) {
  const Defer announce([this] { ended_.set(); });
  // The activator relays calls for as long as an instance may be serving them.
  Event drained;
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go([this] { return race(keep_scaling(), shutting_down_.wait()); });
    scope.go([this, &broker] { return watch_lag(broker); });
    for (const auto& adopted : instances_) run_instance(scope, adopted);
    for (bool runs_activator = false;;) {
      if (activator_ && !std::exchange(runs_activator, true)) {
        scope.go([this, &drained] { return race(activator_->run(entry_.name), drained.wait()); });
      }
      changed_.reset();
      reconcile(scope);
      context_.changed.set();
      if (shutting_down_.is_set() && instances_.empty()) break;
      co_await changed_.wait();
    }
    if (activator_) co_await activator_->finish();
    drained.set();
  });
}

std::chrono::milliseconds SupervisedService::drain_timeout() const {
  return supervision_.drain_timeout_behind(context_.gateway_drain_timeout());
}

ServiceGoal SupervisedService::goal() const {
  // Each process knows the number of slots, so that changes only with the plan.
  const std::uint32_t fixed = plan_.entry.slots > 0 ? plan_.entry.slots : entry_.instances;
  return {.planned = autoscaler_ ? autoscaler_->decision().instances : fixed,
          .pinned = pinned_,
          .max_instances = autoscaler_ ? policy_.max : 0,
          .starts_first =
              supervision_.starts_first || ((is_releasing_ || runs_other_version()) && !is_released_in_place(entry_)),
          .is_off = is_stopped_ || shutting_down_.is_set(),
          .is_held = is_held(),
          .awaits_activator = uses_activator() && !activator_->listing().is_registered(),
          .is_restarting = is_restarting_,
          .candidates = candidates_,
          .is_frozen = is_frozen_};
}

ProgramVersion SupervisedService::version() const {
  const auto found = context_.versions.find(entry_.name);
  if (found == context_.versions.end()) return {};
  const std::string program = releasable_program(plan_.entry);
  const bool applies = found->second.replaces == program || (next_plan_ && found->second.former_name == program);
  return applies ? found->second : ProgramVersion();
}

bool SupervisedService::is_candidate(const MonitoredInstance& instance) const {
  return trial_ && instance.version == trial_->number;
}

bool SupervisedService::is_to_be_replaced(const MonitoredInstance& instance) const {
  return instance.is_outdated || (!is_candidate(instance) && instance.version != version().number);
}

// After a rollback to a version that does not start, the other one must go on serving.
bool SupervisedService::runs_other_version() const {
  return std::ranges::any_of(instances_,
                             [this](const auto& one) { return !one->is_outdated && is_to_be_replaced(*one); });
}

std::vector<InstanceFacts> SupervisedService::facts() const {
  std::vector<InstanceFacts> facts;
  for (const auto& instance : instances_) {
    facts.push_back({.number = instance->number(),
                     .is_serving = instance->is_serving(),
                     .was_ready = instance->process().was_ready(),
                     .has_failed_to_start = instance->has_failed_to_start() ||
                                            (instance->process().has_finished() && !instance->is_outdated),
                     .is_outdated = is_to_be_replaced(*instance),
                     .is_retiring = instance->is_retiring(),
                     .is_candidate = is_candidate(*instance)});
  }
  return facts;
}

std::string SupervisedService::desired_reason() const {
  if (is_stopped_) return "stopped on request";
  if (pinned_) return fmt::format("scaled to {} on request", *pinned_);
  if (autoscaler_) return autoscaler_->decision().reason;
  return "set in the project file";
}

SupervisedService::Instances SupervisedService::active() const {
  Instances kept = instances_;
  std::erase_if(kept, [](const auto& instance) { return instance->is_retiring(); });
  return kept;
}

void SupervisedService::reconcile(Scope& scope) {
  std::erase_if(instances_, [](const auto& instance) { return instance->has_ended(); });
  if (std::ranges::any_of(instances_, &MonitoredInstance::is_serving)) wake_failure_.clear();
  const Reconciliation decided = reconcile_instances(goal(), facts());
  // An activator that is no longer used stays listed until an instance serves.
  if (activator_)
    activator_->listing().set_wanted(decided.lists_activator &&
                                     (uses_activator() || activator_->listing().is_registered()));
  for (const std::uint32_t number : decided.retire) {
    retire(**std::ranges::find(instances_, number, &MonitoredInstance::number));
  }
  for (const std::uint32_t number : decided.start) run_instance(scope, add_instance(number, version()));
  for (const std::uint32_t number : decided.start_candidates) run_instance(scope, add_instance(number, *trial_));
  if (decided.repeats) changed_.set();
  is_restarting_ = decided.is_restarting;
  direct_requests();
  // Requests that pass may reach instances that were started elsewhere, and fail at once if there is none.
  if (!autoscaler_) gate_->set_capacity(decided.holds_requests ? 0 : kUnlimitedCapacity);
}

void SupervisedService::retire(MonitoredInstance& instance) {
  if (autoscaler_ && instance.has_failed_to_start()) wake_failure_ = instance.status(false).reason;
  instance.retire();
}

std::shared_ptr<MonitoredInstance> SupervisedService::add_instance(std::uint32_t number,
                                                                   const ProgramVersion& version) {
  // A release judges its instances by their work, and a rollback must not wait.
  const auto has_predecessor = [this] {
    return std::ranges::any_of(instances_, [](const auto& one) { return one->is_outdated && one->is_serving(); });
  };
  const auto proving_time = has_predecessor() ? supervision_.min_healthy_time : std::chrono::milliseconds(0);
  auto instance = std::make_shared<MonitoredInstance>(
      context_, in_slot(with_version(plan_, version), number - 1),
      MonitoringOptions{.number = number,
                        .start_timeout = supervision_.start_timeout.value_or(start_timeout_) + proving_time,
                        .supervision = supervision_,
                        .drain_timeout = [this] { return drain_timeout(); },
                        .gate = autoscaler_ || !plan_.registers_itself ? gate_ : nullptr,
                        .activator = activator_.get(),
                        .has_predecessor = has_predecessor,
                        .on_change = [this] { changed_.set(); },
                        .on_exit = [this](ExitStatus exit) { record_exit(std::move(exit)); }});
  instances_.insert(std::ranges::lower_bound(instances_, number, {}, &MonitoredInstance::number), instance);
  instance->version = version.number;
  return instance;
}

// Refused requests keep the service from falling asleep, so nothing else would end such a process.
void SupervisedService::replace_hanging() {
  for (const auto& instance : active()) {
    if (!instance->hangs_at_start()) continue;
    context_.terminal->note(instance->process().options().label, "still not ready; replacing it", Tone::kError);
    retire(*instance);
    changed_.set();
  }
}

void SupervisedService::direct_requests() {
  const Instances running = active();
  const auto serving = std::ranges::find_if(running, &MonitoredInstance::is_serving);
  const bool has_failed = !running.empty() && std::ranges::all_of(running, &MonitoredInstance::has_failed_to_start);
  if (activator_) activator_->set_target(serving == running.end() ? "" : (*serving)->address(), has_failed);
  if (!autoscaler_) return;
  // Clients of the gateway see these messages, so they hold no paths and no output.
  if (is_stopped_) {
    gate_->refuse(entry_.name + " has been stopped", "STOPPED");
  } else if (has_failed && running.front()->process().failure()) {
    gate_->refuse(entry_.name + " keeps exiting before it is ready; see its log", "START_FAILED");
  } else if (has_failed) {
    const std::string& obstacle = running.front()->registration_obstacle();
    gate_->refuse(fmt::format("{} did not become ready within {} ms{}", entry_.name,
                              supervision_.start_timeout.value_or(start_timeout_).count(),
                              obstacle.empty() ? "; see its log" : ", because " + obstacle + "; try again later"),
                  "START_TIMEOUT");
  } else {
    const auto ready = static_cast<std::size_t>(std::ranges::count_if(running, &MonitoredInstance::is_serving));
    gate_->set_capacity(ready * policy_.concurrency);
  }
}

Task<> SupervisedService::look_for_jobs() {
  work_due_at_.reset();
  if (policy_.min > 0 || !entry_.command.empty()) co_return;
  const InstanceOptions options = with_version(plan_, version()).instance;
  // An instance that starts reports a reference that cannot be expanded.
  const ProcessOptions program =
      (co_await blocking([&options] { return options.expanded_program(); }).result()).value_or(options.program);
  const Result<ProgramMarks> marks =
      co_await blocking([&program] { return read_program_marks(program.program); }).result();
  if (!marks) co_return context_.terminal->note(entry_.name, marks.error().message(), Tone::kWarning);
  has_jobs_ = marks->has_jobs;
  if (marks->describes_itself) work_due_at_ = steady_now();
  if (!has_jobs_ || !marks->describes_itself || !supervision_.starts_first) co_return;
  // If this fails, the service starts and shows why.
  const auto described = co_await context_.side_runs.describe(program, kJobsQuestionTimeout).result();
  // A job that a start hook adds shows in the answer about due work.
  has_jobs_ = !described || (!described->complete && !work_due_at_) || !described->jobs.empty();
}

// The instances share their database, so one answers for all. Without an answer, work may be due at any time.
Task<> SupervisedService::ask_for_due_work() {
  using skerry::internal::DueWork;
  const Instances running = active();
  if (running.empty()) co_return;
  work_due_at_ = steady_now() + policy_.idle_timeout + kUnknownWorkDelay;
  const auto serving = std::ranges::find_if(running, &MonitoredInstance::is_serving);
  if (serving == running.end()) co_return;
  const auto answer =
      co_await context_.prober.read((*serving)->admin_address(), skerry::internal::kDueWorkPath, kDueWorkTimeout)
          .result();
  const Result<DueWork> work = parse_json<DueWork>(answer.value_or(""));
  if (!work) co_return;
  work_due_at_ = work->due_in_ms ? skerry::internal::deadline_after(std::chrono::milliseconds(*work->due_in_ms))
                                 : std::chrono::steady_clock::time_point::max();
}

// An instance that has gained work while it stopped says so in a file.
Task<std::chrono::steady_clock::time_point> SupervisedService::next_look_for_work() {
  if (!work_due_at_) co_return std::chrono::steady_clock::time_point::max();
  if (!instances_.empty()) co_return std::min(*work_due_at_, steady_now() + kStoppingPollInterval);
  const ProcessOptions& program = plan_.instance.program;
  const auto file = std::filesystem::path(program.working_directory) / variable_in(program.environment, "SKERRY_DATA") /
                    skerry::internal::kUntoldWorkFile;
  const auto take = [&file]() -> Result<bool> {
    std::error_code failed;
    const bool was_there = std::filesystem::remove(file, failed);
    if (failed) return fail(system_error(failed.value(), "cannot remove " + file.string()));
    return was_there;
  };
  const Result<bool> was_left = co_await blocking(take).result();
  if (!was_left) {
    context_.terminal->note(entry_.name, was_left.error().message() + "; waking it to ask for its work",
                            Tone::kWarning);
    work_due_at_ = std::min(*work_due_at_, steady_now() + kUnknownWorkDelay);
  } else if (*was_left) {
    work_due_at_ = steady_now();
  }
  co_return *work_due_at_;
}

Task<> SupervisedService::keep_scaling() {
  for (auto measured_at = steady_now();;) {
    co_await has_autoscaler_.wait();
    if (!std::exchange(knows_program_, true)) co_await look_for_jobs();
    // adjust() may remove the autoscaler whenever this task waits.
    if (!autoscaler_) continue;
    if (autoscaler_->decision().instances == 0 && !pinned_) {
      const auto wake_at = co_await next_look_for_work();
      if (!has_jobs_) (void)co_await with_deadline(wake_at, gate_->wanted().wait()).result();
    } else {
      co_await sleep(autoscaler_->interval());
    }
    const auto now = steady_now();
    ServiceLoad load = co_await measure_load(now - std::exchange(measured_at, now));
    if (work_due_at_ && !load.is_active) co_await ask_for_due_work();
    load.has_due_work = work_due_at_ && *work_due_at_ <= steady_now() + std::min(policy_.idle_timeout, kMinSleepTime);
    if (!autoscaler_) continue;
    const std::uint32_t before = autoscaler_->decision().instances;
    if (load.is_active || load.has_jobs || load.lag.records > 0) replace_hanging();
    if (std::ranges::any_of(instances_, &MonitoredInstance::is_progressing)) load.is_active = true;
    const auto ready = static_cast<std::uint32_t>(std::ranges::count_if(instances_, &MonitoredInstance::is_serving));
    const ScaleDecision& decision = autoscaler_->decide(now, load, ready);
    if (decision.instances == before || pinned_ || is_stopped_) continue;
    desired_since_ = system_now();
    changed_.set();
    context_.terminal->note_change(
        {"scaling", entry_.name}, entry_.name,
        fmt::format("scaling from {} to {}: {}", before, decision.instances, decision.reason));
  }
}

// The instances count the gateway's requests too, but never those that wait.
Task<ServiceLoad> SupervisedService::measure_load(std::chrono::nanoseconds elapsed) {
  ServedRequests served;
  const Instances running = active();
  for (const auto& instance : running) {
    const ServedRequests part = co_await instance->take_served_requests();
    served.count += part.count;
    served.seconds += part.seconds;
    served.is_any_in_flight = served.is_any_in_flight || part.is_any_in_flight;
  }
  // A long request that has just ended was still only one.
  const double direct = std::min(served.count, served.seconds / std::chrono::duration<double>(elapsed).count());
  const gateway::DemandSample demand = gate_->take_sample();
  // The idle timeout does not run while an instance starts.
  const bool is_launching = std::ranges::any_of(running, &MonitoredInstance::is_starting);
  const bool stays_awake = is_launching || is_releasing_ || is_frozen_;
  co_return ServiceLoad{.concurrency = std::max(demand.concurrency, direct),
                        .is_active = demand.is_active || served.count > 0 || served.is_any_in_flight || stays_awake,
                        .lag = lag_watcher_ ? lag_watcher_->lag() : ConsumerLag(),
                        .has_jobs = has_jobs_};
}

void SupervisedService::record_exit(ExitStatus exit) {
  const auto has_failed = [&exit](const auto& one) {
    return one->process().options().label == exit.instance && !one->process().was_ready();
  };
  const auto is_in_the_way = [this](const auto& one) { return one->is_serving() && is_to_be_replaced(*one); };
  const bool is_second_exit = std::ranges::count(exits_, exit.instance, &ExitStatus::instance) == 1;
  if (supervision_.starts_first && is_second_exit && std::ranges::any_of(instances_, has_failed) &&
      std::ranges::any_of(instances_, is_in_the_way)) {
    context_.terminal->note(exit.instance,
                            "the old instance is still running; if the program holds a lock or cannot run twice, set "
                            "restart_order: stop_first",
                            Tone::kWarning);
  }
  ++restarts_;
  exits_.push_front(std::move(exit));
  if (exits_.size() > kMaxKeptExits) exits_.pop_back();
  recent_exits_.push_front(steady_now());
  if (recent_exits_.size() > kMaxRecentExits) recent_exits_.pop_back();
}

void SupervisedService::shut_down() {
  shutting_down_.set();
  lag_changed_.set();
  changed_.set();
}

void SupervisedService::hold(std::string reason) { hold_reason_ = std::move(reason); }

void SupervisedService::release() {
  hold_reason_.clear();
  is_held_ = false;
  if (next_plan_) {
    const bool can_mix = plan_.entry.slots == next_plan_->entry.slots &&
                         plan_.speaks_http1 == next_plan_->speaks_http1 &&
                         plan_.instance.runs_once == next_plan_->instance.runs_once;
    plan_ = *std::exchange(next_plan_, std::nullopt);
    replace_all();
    for (const auto& instance : instances_) {
      if (!can_mix) instance->retire();
    }
  }
  changed_.set();
}

void SupervisedService::command(std::string_view text) {
  context_.terminal->note(entry_.name, text);
  desired_since_ = system_now();
  changed_.set();
}

void SupervisedService::restart(const Result<Environment>& current) {
  if (current) {
    (next_plan_ ? *next_plan_ : plan_).instance.program.environment = *current;
  } else {
    context_.terminal->note(entry_.name, "restarting with the previous secrets: " + current.error().message(),
                            Tone::kWarning);
  }
  replace_all();
}

std::set<std::string> SupervisedService::outdated_released_variables() const {
  std::set<std::string> names;
  if (entry_.once) return names;
  for (const auto& instance : instances_) {
    if (instance->is_outdated || instance->is_retiring()) continue;
    const std::vector<std::string>& own = instance->process().outdated_variables();
    names.insert(own.begin(), own.end());
  }
  return names;
}

void SupervisedService::replace_all() {
  is_restarting_ = is_restarting_ || std::ranges::any_of(instances_, &MonitoredInstance::is_serving);
  for (const auto& instance : instances_) {
    instance->is_outdated = true;
    if (!instance->is_serving()) instance->retire();
  }
  wake_failure_.clear();
  recent_exits_.clear();
  knows_program_ = false;
  if (autoscaler_) gate_->wanted().set();
  changed_.set();
}

void SupervisedService::stop() {
  if (!std::exchange(is_stopped_, true)) command("stopping on request");
}

void SupervisedService::start() {
  if (awaits_release() && !is_stopped_) command("starting on request");
  release();
  resume();
}

void SupervisedService::resume() {
  if (std::exchange(is_stopped_, false)) command("starting on request");
  for (const auto& instance : instances_) {
    if (instance->process().has_finished()) instance->retire();
  }
  wake();
}

void SupervisedService::wake() {
  changed_.set();
  if (!autoscaler_) return;
  // Deciding here lets the response show the instance that is about to start.
  if (autoscaler_->decision().instances == 0) (void)autoscaler_->decide(steady_now(), {.is_active = true}, 0);
  gate_->note_demand();
  gate_->wanted().set();
}

void SupervisedService::set_releasing(bool is_releasing) {
  is_releasing_ = is_releasing;
  if (!is_releasing) trial_.reset();
  wake();
}

void SupervisedService::name_version(const ProgramVersion& version) {
  const std::uint32_t before = this->version().number;
  context_.versions[entry_.name] = version;
  for (const auto& instance : instances_) {
    if (instance->version == before) instance->version = version.number;
  }
}

void SupervisedService::try_version(const ProgramVersion& version, std::uint32_t instances) {
  trial_ = version;
  candidates_ = instances;
  changed_.set();
}

void SupervisedService::switch_version(const ProgramVersion& version) {
  context_.versions[entry_.name] = version;
  candidates_ = 0;
  if (trial_ && trial_->number == version.number) trial_.reset();
  for (const auto& instance : instances_) {
    if (instance->version == version.number) continue;
    is_restarting_ = is_restarting_ || !is_candidate(*instance);
    if (!instance->is_serving()) instance->retire();
  }
  recent_exits_.clear();
  knows_program_ = false;
  changed_.set();
}

void SupervisedService::set_frozen(bool is_frozen) {
  is_frozen_ = is_frozen;
  wake();
}

bool SupervisedService::is_at_rest() const {
  return !std::ranges::any_of(instances_, &MonitoredInstance::is_retiring) &&
         (!autoscaler_ || is_held_ || !is_starting());
}

HandedService SupervisedService::hand_over() const {
  HandedService handed{.name = entry_.name, .is_stopped = is_stopped_, .pinned = pinned_, .restarts = restarts_};
  for (const auto& instance : instances_) {
    if (std::optional<HandedInstance> one = instance->hand_over()) handed.instances.push_back(*std::move(one));
  }
  return handed;
}

void SupervisedService::adopt(const HandedService& handed) {
  is_stopped_ = handed.is_stopped;
  pinned_ = handed.pinned;
  restarts_ = handed.restarts;
  if (!handed.instances.empty()) release();
  for (const HandedInstance& one : handed.instances) {
    const std::shared_ptr<MonitoredInstance> instance = add_instance(one.number, version());
    instance->adopt(one);
    instance->version = one.version;
  }
}

Result<> SupervisedService::scale(std::optional<std::uint32_t> instances) {
  if (instances && (*instances < 1 || *instances > kMaxInstances)) {
    return fail(invalid_field("instances", fmt::format("expected 1 to {}; use stop for none", kMaxInstances)));
  }
  if (instances > 1U && entry_.port != 0) {
    return fail(Error::invalid_argument(
        "{} has the fixed port {}, so only one instance can run; let it listen on $PORT", entry_.name, entry_.port));
  }
  if (instances && entry_.slots > 0)
    return fail(Error::invalid_argument(
        "{} has one instance for each of its `slots`; change that key in the project file", entry_.name));
  if (instances > 1U && entry_.once)
    return fail(Error::invalid_argument("{} runs once, so it has one instance", entry_.name));
  pinned_ = instances;
  is_stopped_ = false;
  gate_->wanted().set();
  command(instances ? fmt::format("scaling to {} on request", *instances) : "scaling as the project file says");
  return {};
}

bool SupervisedService::is_available() const {
  const auto is_done = [](const auto& instance) { return instance->is_completed() && !instance->is_retiring(); };
  if (!instances_.empty() && std::ranges::all_of(instances_, is_done)) return true;
  if (std::ranges::any_of(instances_, &MonitoredInstance::is_serving)) return true;
  return autoscaler_ && !is_held() && !is_stopped_ && desired() == 0 && goal().can_sleep();
}

bool SupervisedService::is_starting() const {
  const Instances running = active();
  if (desired() == 0) return !goal().can_sleep();
  return running.size() < desired() || std::ranges::any_of(running, &MonitoredInstance::is_starting);
}

ProjectService SupervisedService::status(bool detailed) const {
  ProjectService status{.name = entry_.name,
                        .since = dashboard::format_time(desired_since_),
                        .desired = desired(),
                        .desired_reason = desired_reason(),
                        .restarts = restarts_,
                        .depends_on = entry_.depends_on,
                        .build_failure = build_failure_};
  for (const auto& instance : instances_) {
    status.instances.push_back(instance->status(detailed));
    if (instance->is_completed() && !instance->is_retiring() && status.desired > 0) --status.desired;
    status.ready += instance->is_serving() ? 1 : 0;
    status.changing = status.changing || is_to_be_replaced(*instance) || instance->is_retiring();
  }
  status.changing = status.changing || (next_plan_ && !is_stopped_) || is_starting() || instances_.size() != desired();
  const auto recent = steady_now() - kRecentExitsWindow;
  for (const auto& time : recent_exits_) status.recent_restarts += time > recent ? 1 : 0;
  if (detailed) {
    status.exits.assign(exits_.begin(), exits_.end());
  } else if (!exits_.empty()) {
    status.exits.push_back({exits_.front().time, exits_.front().instance, exits_.front().cause});
  }
  if (!detailed && status.build_failure) status.build_failure->output.clear();
  if (autoscaler_) {
    status.scaling = ScalingStatus{.min = policy_.min,
                                   .max = policy_.max,
                                   .concurrency = policy_.concurrency,
                                   .in_flight = gate_->in_flight(),
                                   .waiting = gate_->waiting(),
                                   .panic = autoscaler_->decision().is_panic,
                                   .pinned = pinned_.has_value()};
  }
  if (lag_watcher_) {
    status.scaling->lag = lag_watcher_->lag().records;
    status.scaling->lag_error = lag_watcher_->error();
  }
  describe(status);
  return status;
}

// A service is in the state of its worst instance.
void SupervisedService::describe(ProjectService& status) const {
  const auto worst = std::ranges::min_element(status.instances, {}, &ProcessStatus::state);
  if (next_plan_ && !is_stopped_ && (worst == status.instances.end() || worst->state > RunState::kWaiting)) {
    status.state = RunState::kWaiting;
    status.reason = "its new version is " + hold_reason_;
  } else if (worst != status.instances.end() && worst->state != RunState::kStopping && !is_stopped_) {
    status.state = worst->state;
    status.since = worst->since;
    if (!worst->reason.empty()) status.reason = worst->name + ": " + worst->reason;
  } else if (is_stopped_ || shutting_down_.is_set()) {
    status.state = instances_.empty() ? RunState::kStopped : RunState::kStopping;
    status.reason = is_stopped_ ? status.desired_reason : "the platform is stopping";
  } else if (is_held()) {
    status.state = RunState::kWaiting;
    status.reason = hold_reason_;
  } else if (status.desired > 0) {
    status.state = RunState::kStarting;
  } else if (wake_failure_.empty()) {
    status.state = RunState::kSleeping;
    status.reason = status.desired_reason;
  } else {
    status.state = RunState::kFailed;
    status.reason = "the last attempt to wake it failed: " + wake_failure_;
  }
}

}  // namespace skerry::platform
