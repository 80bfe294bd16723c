// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/run/running_system.h"

#include <algorithm>
#include <array>

#include "platform/simulator_engine/stage/escapes.h"
#include "platform/simulator_engine/stage/sqlite_disk.h"
#include "platform/simulator_engine/watch/sql_watch.h"
#include "skerry/async/go.h"
#include "skerry/async/recover.h"
#include "skerry/async/sleep.h"
#include "skerry/base/ids.h"
#include "skerry/sim/internal/controls.h"

namespace skerry::platform::simulator {
namespace {

constexpr Millis kTickInterval{20};
// After its start, an instance still registers and joins its groups, and its callers have to learn of it.
constexpr Millis kWarmUpTime{3'000};
constexpr Millis kFirstLookDelay{200};
constexpr Millis kMaxLookDelay{5'000};
// Between the looks at rules that have become true.
constexpr std::array kSteadyDelays{Millis(50), Millis(250)};
// A balancer that picks by a key never shows some instances to a rule.
constexpr int kMaxLooksPerInstance = 12;
constexpr Millis kRedisReconnectTime{1'000};
constexpr const char* kForeignColumnsQuery =
    "select 'select ' || quote(t.name || '.' || c.name || ' is ' || c.type) || ' from \"' || t.name || '\" where \"' "
    "|| "
    "c.name || '\" is null limit 1' from sqlite_master t, pragma_table_info(t.name) c where t.type = 'table' and "
    "(c.type like '%serial%' or c.type like '%auto_increment%')";

constinit thread_local RunningSystem* this_system = nullptr;

}  // namespace

RunningSystem::RunningSystem(Blueprint blueprint)
    : blueprint_(std::move(blueprint)),
      stage_(blueprint_.options),
      broker_(stage_, *cluster_.add(stage_.add_node(kBroker, "broker"), plain_program()).node),
      sql_listeners_{&audit_, &reader_,
                     [this] {
                       evidence_.note_commit();
                       check_always();
                     }},
      database_(cluster_.add(stage_.add_node(kDatabase, "database"), plain_program())),
      users_(cluster_.add(
          stage_.add_node(kUsers, "users"),
          service_program({"simulated-users", [](Service& app) { app.events(); }, {}}, telemetry_, globals_))) {
  this_system = this;
  database_.is_wanted = false;
  for (const std::string& remark : blueprint_.remarks) stage_.remark(remark);
  if (blueprint_.has_redis)
    cluster_.add(stage_.add_node(kRedis, "redis"), plain_program([this] { return redis_->serve(); }));
  cluster_.add(stage_.add_node(kRegistry, "registry"), registry_program());
  if (!blueprint_.gateway.is_null()) {
    Node& gateway = stage_.add_node(kGateway, "gateway");
    if (blueprint_.gateway_url) sim::Controls::stand_in(*gateway.host, blueprint_.gateway_url->host);
    cluster_.add(gateway, gateway_program(blueprint_, telemetry_));
  }
  for (const auto& service : blueprint_.services) {
    add_service(service, false);
    const auto next = blueprint_.releases.find(service.name);
    if (next != blueprint_.releases.end()) add_service({service.name, next->second, service.options}, true);
  }
}

RunningSystem* RunningSystem::current() { return this_system; }

void RunningSystem::add_service(const sim::SystemParts::Program& service, bool is_next) {
  for (int i = 1; i <= *service.options.instances; ++i) {
    const std::string number = *service.options.instances > 1 ? fmt::format("-{}", i) : "";
    Node& node =
        stage_.add_node(service.name, service.name + (is_next ? "-next" : "") + number, service.options.workers);
    sim::SystemParts::Program own = service;
    if (own.options.environment.contains("SKERRY_SLOTS"))
      own.options.environment["SKERRY_SLOT"] = std::to_string(i - 1);
    const auto outside = blueprint_.outside_urls.find(service.name);
    const bool is_outside = outside != blueprint_.outside_urls.end();
    if (is_outside) sim::Controls::stand_in(*node.host, service.name);
    cluster_.add(node, service_program(own, telemetry_, globals_, is_outside ? outside->second.port : 0), is_next);
  }
}

Targets RunningSystem::targets() {
  Targets targets{.servers = {kRegistry, kBroker}, .user_groups = blueprint_.user_groups};
  if (!blueprint_.gateway.is_null()) targets.servers.emplace_back(kGateway);
  if (databases_.is_used()) targets.servers.emplace_back(kDatabase);
  if (redis_) targets.servers.emplace_back(kRedis);
  for (const auto& service : blueprint_.services) {
    const Machine& machine = *stage_.machine(service.name);
    targets.services.push_back(service.name);
    if (machine.has_replica) targets.with_replica.push_back(service.name);
    // Those that share an SQLite file share a clock.
    if (machine.nodes.size() > 1 && (machine.store != Store::kFile || machine.sqlite_files.empty()))
      targets.spread.push_back(service.name);
  }
  for (const auto& [service, next] : blueprint_.releases) targets.released.push_back(service);
  return targets;
}

Result<> RunningSystem::check(const Schedule& schedule) {
  const Targets known = targets();
  const auto users = static_cast<int>(blueprint_.users.size());
  if (schedule.users && schedule.users->lower_bound(users) != schedule.users->end())
    return fail(Error::invalid_argument("this system has only the users 0 to {}", users - 1));
  for (const Fault& fault : schedule.faults) {
    const auto is_in = [&](const auto& names) { return std::ranges::count(names, fault.service) > 0; };
    bool fits = is_in(known.services) || is_in(known.servers);
    if (fault.kind == FaultKind::kDuplicate || fault.kind == FaultKind::kLateEvent) fits |= fault.service == kUsers;
    if (fault.kind == FaultKind::kRelease || fault.kind == FaultKind::kRollback) fits = is_in(known.released);
    if (!fault.peer.empty() && stage_.machine(fault.peer) == nullptr)
      return fail(Error::invalid_argument("this system has no {} to be cut off from", fault.peer));
    if (!fits)
      return fail(Error::invalid_argument("this system can have no {} of {}", name_of(fault.kind), fault.service));
  }
  return {};
}

void RunningSystem::tick() {
  if (faults_) faults_->tick();
  database_.is_wanted = databases_.is_used();
  cluster_.supervise();
  if (PostgresRelay* postgres = databases_.postgres()) postgres->tick();
  if (redis_) redis_->tick();
  if (owes_check_) check_always();
  for (const Instance& instance : cluster_.instances()) {
    if (!faults_ && !instance.failure.empty())
      stage_.end(kStarts, instance.node->name + " exited: " + instance.failure);
  }
  stage_.after(kTickInterval, [this] { tick(); });
}

void RunningSystem::boot() {
  seed_secure_randomness(0);
  use_simulated_sqlite_disk();
  give_nodes_own_variables();
  watch_sqlite(sql_listeners_);
  stage_.listeners().before_end = [this](Outcome& outcome) { conclude(outcome); };
  stage_.listeners().on_step = [this](const Node* node) { globals_.look(node); };
  if (blueprint_.has_redis) redis_.emplace(stage_, *stage_.machine(kRedis)->nodes.front());
  tick();
  settle(false);
  stage_.run_for(kWarmUpTime);
  settle(false);
  for (const auto& step : blueprint_.preparations) {
    start_step(step, "prepare");
    await_steps("prepare", kStarts);
    settle(false);
  }
  audit_.check();
  freeze();
}

void RunningSystem::freeze() {
  if (PostgresRelay* postgres = databases_.postgres()) {
    if (!stage_.run_until(blueprint_.options.settle_timeout, [&] { return postgres->is_quiet(); }))
      stage_.end(kStarts,
                 "A service keeps a transaction open all the time, so the database cannot be copied for the runs.");
    postgres->freeze();
  }
  if (redis_) redis_->freeze();
}

void RunningSystem::thaw() {
  if (PostgresRelay* postgres = databases_.postgres()) postgres->thaw();
  if (!redis_) return;
  redis_->thaw();
  auto on_line = std::exchange(stage_.listeners().on_line, nullptr);
  stage_.run_for(kRedisReconnectTime);
  stage_.listeners().on_line = std::move(on_line);
}

void RunningSystem::conclude(Outcome& outcome) {
  evidence_.conclude(outcome);
  check_dialect(outcome);
  if (outcome.details.contains("role \"") && outcome.details.contains("(SQLSTATE 42704)")) {
    outcome.broken = kValidTest;
    outcome.details += "\nIf an administrator creates that role, do the same in SystemOptions::postgres_setup.";
  }
  if (!outcome.broken.empty() && outcome.experience.struck.empty() && !evidence_.lack().empty())
    outcome.details += "\n" + evidence_.lack();
  outcome.subjects = looks_.subjects_of(outcome.broken);
  if (PostgresRelay* postgres = databases_.postgres()) postgres->stop();
  if (redis_) redis_->stop();
}

void RunningSystem::check_dialect(Outcome& outcome) {
  const bool is_refused =
      (outcome.broken == kStarts || outcome.broken == name_of(Check::kValidSql)) &&
      (outcome.details.contains("syntax error") || outcome.details.contains("no such function") ||
       outcome.details.contains("unrecognized token") || outcome.details.contains("unknown table option"));
  for (const auto& service : blueprint_.services) {
    Machine& machine = *stage_.machine(service.name);
    if (machine.store != Store::kStandIn) continue;
    const std::string advice = fmt::format(
        "{} deploys on MySQL, for which SQLite stands in, so its SQL must also be valid on SQLite. "
        "Write that, or choose by Database::engine().",
        service.name);
    if (is_refused && outcome.details.starts_with(service.name)) {
      outcome.broken = kValidTest;
      outcome.details += "\n" + advice;
    }
    // SQLite takes such a column for one of an unknown type, and leaves it empty.
    const bool is_calm = outcome.experience.struck.empty() && faults_;
    for (const std::string& query :
         is_calm ? reader_.texts(machine, kForeignColumnsQuery, {}) : std::vector<std::string>()) {
      for (const std::string& column : reader_.texts(machine, query, {}))
        outcome.doubt = fmt::format("{}, and has got no value.\n{}", column, advice);
    }
  }
}

void RunningSystem::play(const Schedule& schedule) {
  const sim::SystemOptions& options = blueprint_.options;
  // It costs time at every step.
  if (!stage_.is_telling() && schedule != Schedule()) stage_.listeners().on_step = nullptr;
  thaw();
  evidence_.begin();
  stage_.begin(schedule.seed);
  seed_secure_randomness(random_u64());
  use_simulated_sqlite_disk();
  faults_.emplace(stage_, cluster_, broker_, databases_, schedule.faults);
  stage_.listeners().on_trouble = std::bind_front(&FaultInjector::note_trouble, &*faults_);
  stage_.listeners().on_moment = [this](const Moment& moment) {
    const auto user = std::ranges::find(traces_of_users_, moment.trace);
    const bool is_known = moment.trace.valid() && user != traces_of_users_.end();
    faults_->note(moment, is_known ? static_cast<int>(user - traces_of_users_.begin()) : -1);
  };
  rule_ = kUsersFinish;
  check_always();
  for (int user = 0; const auto& step : blueprint_.users) {
    // Also drawn for those who stay away, so that the others keep their times.
    const Millis delay(random_below(static_cast<std::uint64_t>(options.arrival_interval.count()) + 1));
    if (!schedule.users || schedule.users->contains(user)) start_step(step, "user", user, delay);
    ++user;
  }
  await_steps("user", kUsersFinish);
  settle(false);
  evidence_.end_users();
  if (!have_users_acted_ && !schedule.users) stage_.remark("The users did nothing.");
  stage_.outcome().experience.busy_ms = stage_.elapsed_ms();
  stage_.listeners().on_moment = [this](const Moment& moment) { looks_.note(moment); };
  faults_->stop();
  await_begun_jobs(stage_, reader_, targets().services);
  // Younger work may stay open, so that of the users has to age.
  if (options.max_lag.count() > 0) stage_.run_for(options.max_lag);
  settle(true);
  check_sometimes();
  stop_services();
  stage_.end();
}

void RunningSystem::start_step(const sim::SystemParts::Step& step, const char* name, int user, Millis delay) {
  ++steps_running_;
  go_on(users_.node->runtime->worker(0), name, &RunningSystem::run_step, this, step,
        user < 0 ? name : fmt::format("{} {}", name, user), user, delay);
}

void RunningSystem::await_steps(const char* name, std::string_view rule) {
  const Millis limit = blueprint_.options.arrival_interval + blueprint_.options.workload_timeout;
  if (stage_.run_until(limit, [this] { return steps_running_ == 0; })) return;
  stage_.end(rule, "These tasks are still at work after workload_timeout:\n" + describe_tasks(*users_.node, name));
}

Task<> RunningSystem::run_step(sim::SystemParts::Step step, std::string name, int user, Millis delay) {
  co_await sleep(delay);
  const telemetry::AttachTelemetry attached(world_.app().telemetry());
  // All that one user does, retries included, is one trace.
  const telemetry::Span span = telemetry::Span::start(name);
  if (user >= 0) traces_of_users_[static_cast<std::size_t>(user)] = span.context().trace_id;
  if (unmet_) {
    stage_.leave_out_of_story(span.context().trace_id);
    looks_.follow(span.context().trace_id);
  }
  const Instant begun = steady_now();
  const auto ended = co_await recovered(step(world_)).result();
  have_users_acted_ |= user >= 0 && steady_now() > begun;
  if (!ended || !*ended) note_failed_expectation((ended ? ended->error().error() : ended.error()).to_string());
  --steps_running_;
}

void RunningSystem::note_failed_expectation(const std::string& text) {
  const Node* node = Stage::current_node();
  if (unmet_ && node == users_.node) {
    if (unmet_->empty()) unmet_ = text;
    return;
  }
  if (node != nullptr) stage_.tell(Weight::kFailure, node->name, "met the failure", telemetry::current_span().trace_id);
  stage_.end(rule_, text);
}

void RunningSystem::check_always() {
  if (!faults_) return;
  owes_check_ = false;
  const std::string looking = looks_.rule();
  for (const auto& [name, rule] : blueprint_.always) {
    const std::string outer = std::exchange(rule_, name);
    looks_.begin(name);
    try {
      rule(world_);
    } catch (const TableIsLocked&) {
      owes_check_ = true;
      stage_.remark(fmt::format("After some commits, the rule \"{}\" had to wait for a service's lock.", name));
    } catch (...) {
      stage_.end(name, "The rule threw an exception: " + panic_message(std::current_exception()));
    }
    rule_ = outer;
  }
  looks_.begin(looking);
  check_sometimes();
}

void RunningSystem::check_sometimes() {
  const std::string looking = looks_.rule();
  for (const auto& [name, happens] : blueprint_.sometimes) {
    if (!happens) continue;
    std::string state = std::string(kNoteState) + name;
    looks_.begin(name);
    try {
      if (!stage_.outcome().reached.contains(state) && happens(world_)) stage_.reach(std::move(state));
    } catch (const TableIsLocked&) {
      owes_check_ = true;
    }
  }
  looks_.begin(looking);
}

std::optional<OpenWork> RunningSystem::find_broken_rule(bool only_unsure) {
  for (const auto& [name, rule] : blueprint_.eventually) {
    if (only_unsure && looks_.has_met_all(name, cluster_)) continue;
    unmet_.emplace();
    looks_.begin(name);
    start_step(rule, "rule");
    await_steps("rule", name);
    looks_.begin("");
    if (std::string unmet = *std::exchange(unmet_, std::nullopt); !unmet.empty())
      return OpenWork{name, std::move(unmet)};
  }
  return std::nullopt;
}

std::optional<OpenWork> RunningSystem::find_unsteady_rule() {
  looks_.start_over();
  std::optional<OpenWork> open = find_broken_rule();
  if (open || blueprint_.eventually.empty()) return open;
  if (const std::string acting = looks_.acting_rule(); !acting.empty()) {
    stage_.remark(fmt::format("The rule \"{}\" may change data, so nothing shows that the rules stay true.", acting));
    return std::nullopt;
  }
  for (const Millis delay : kSteadyDelays) {
    if (!open) stage_.run_for(delay);
    if (!open) open = find_broken_rule();
  }
  int most = 1;
  for (const auto& service : blueprint_.services) most = std::max(most, *service.options.instances);
  for (int look = 0; !open && look < most * kMaxLooksPerInstance; ++look) open = find_broken_rule(true);
  if (open)
    open->details +=
        "\nThe rule had been true just before. Look for an instance with stale data, or for data that keeps changing.";
  return open;
}

void RunningSystem::settle(bool with_rules) {
  Instant calm = steady_now();
  for (;;) {
    const Millis waited = std::chrono::floor<Millis>(steady_now() - calm);
    stage_.run_for(std::clamp(waited / 4, kFirstLookDelay, kMaxLookDelay));
    if (faults_) calm = std::max(calm, faults_->calm_at());
    if (steady_now() < calm) continue;
    std::optional<OpenWork> open = find_open_work(stage_, cluster_, broker_, reader_);
    if (!open && with_rules) {
      audit_.check();
      open = find_unsteady_rule();
    }
    if (!open) return;
    const Millis allowance = faults_ ? faults_->allowance() : Millis(0);
    if (steady_now() >= calm + allowance + blueprint_.options.settle_timeout)
      stage_.end(faults_ ? open->check : kStarts, open->details + describe_slow_tasks(stage_, cluster_));
  }
}

void RunningSystem::stop_services() {
  std::vector<const Instance*> stopping;
  for (Instance& instance : cluster_.instances()) {
    if (instance.node->machine->name.starts_with('_')) continue;
    instance.is_wanted = false;
    stopping.push_back(&instance);
  }
  const auto have_stopped = [&] {
    std::erase_if(stopping, [](const Instance* instance) { return !instance->launch; });
    return stopping.empty();
  };
  if (stage_.run_until(blueprint_.options.settle_timeout, have_stopped)) return;
  const Node& node = *stopping.front()->node;
  stage_.end(kStops, fmt::format("{} still runs:\n{}", node.name, describe_tasks(node, "")));
}

std::string RunningSystem::describe_tasks(const Node& node, std::string_view name) const {
  if (!stage_.is_telling()) return {};
  std::vector<TaskInfo> tasks = tasks_of(node);
  std::erase_if(tasks, [&](const TaskInfo& task) { return !task.name.starts_with(name); });
  return tasks_text(tasks);
}

}  // namespace skerry::platform::simulator
