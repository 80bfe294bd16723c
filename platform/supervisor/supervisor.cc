// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/supervisor.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "platform/hosting/service_login.h"
#include "platform/project/triggers.h"
#include "platform/supervisor/host_mode.h"
#include "platform/supervisor/listing.h"
#include "platform/supervisor/port_credentials.h"
#include "platform/supervisor/service_change.h"
#include "skerry/async/blocking.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/base/defer.h"
#include "skerry/http/server.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform {
namespace {

constexpr std::chrono::seconds kAdminStandInGrace{1};
constexpr std::chrono::seconds kSecretsInterval{1};
constexpr std::size_t kMaxRememberedRemovals = 1000;
constexpr std::chrono::milliseconds kLeavingPollInterval{20};

// An entry is only registered while it is healthy, so being asked about it is the answer.
Task<http::Response> answer_as_admin(http::Request request) {
  const std::string_view path = request.path();
  if (path == "/metrics") co_return http::text("");
  if (path == "/ready" || path == "/health") co_return http::json(R"({"status":"ok"})");
  co_return Error::not_found("this instance has no admin listener of its own");
}

RegistrationStatus registration_status(const discovery::Instance& entry) {
  RegistrationStatus status{.address = entry.address,
                            .admin_address = entry.admin_address,
                            .version = entry.version,
                            .zone = entry.zone,
                            .weight = entry.weight,
                            .tags = entry.tags,
                            .metadata = entry.metadata,
                            .drained = entry.status.drained,
                            .drain_reason = entry.status.drain_reason};
  if (!entry.status.health_reason.empty()) status.check = {entry.status.healthy, entry.status.health_reason};
  return status;
}

void add_after_dependencies(const ProjectFile& project, const ServiceEntry& entry,
                            std::vector<const ServiceEntry*>& ordered) {
  if (std::ranges::count(ordered, &entry) > 0) return;
  for (const std::string& name : entry.depends_on) {
    add_after_dependencies(project, *std::ranges::find(project.services, name, &ServiceEntry::name), ordered);
  }
  ordered.push_back(&entry);
}

std::vector<const ServiceEntry*> in_starting_order(const ProjectFile& project) {
  std::vector<const ServiceEntry*> ordered;
  for (const ServiceEntry& entry : project.services) add_after_dependencies(project, entry, ordered);
  return ordered;
}

}  // namespace

Supervisor::Supervisor(const DevSettings& settings, std::shared_ptr<Terminal> terminal)
    : settings_(std::make_shared<DevSettings>(settings)),
      context_{
          .terminal = std::move(terminal), .ip = service_ip(settings.options), .zone = host_zone(settings.options)} {
  for (const ServiceEntry* entry : in_starting_order(settings.project))
    services_.push_back(make_service(settings, *entry));
}

Supervisor::ServicePtr Supervisor::make_service(const DevSettings& settings, const ServiceEntry& entry) {
  return std::make_shared<SupervisedService>(context_, entry, supervision_of(settings.project, entry),
                                             settings.start_timeout);
}

std::shared_ptr<const DevSettings> Supervisor::settings() const {
  const std::lock_guard lock(settings_mutex_);
  return settings_;
}

SupervisedService* Supervisor::find(std::string_view name) const {
  for (const auto& service : services_) {
    if (service->entry().name == name) return service.get();
  }
  return nullptr;
}

gateway::SupervisedServices Supervisor::gateway_settings() const {
  gateway::SupervisedServices supervised;
  std::vector<ServicePtr> all = services_;
  for (const auto& one : expected_) all.push_back(one.second);
  for (const auto& service : all) {
    supervised.gates.emplace(service->entry().name, service->gate());
    if (service->is_http1()) supervised.http1.insert(service->entry().name);
  }
  supervised.delivery_paths = delivery_paths_of(settings()->project.triggers);
  return supervised;
}

void Supervisor::follow(discovery::Directory& directory, std::function<std::chrono::milliseconds()> drain_timeout,
                        Publish publish) {
  publish_ = std::move(publish);
  context_.directory = &directory;
  context_.gateway_drain_timeout = std::move(drain_timeout);
}

// A request's deadline starts when it has passed the gate.
std::chrono::milliseconds Supervisor::gateway_drain_timeout() const {
  std::chrono::milliseconds longest = context_.gateway_drain_timeout();
  for (const auto& service : services_) {
    const gateway::RequestGate& gate = *service->gate();
    if (gate.waiting() > 0) longest = std::max(longest, gate.options().wait_timeout + service->drain_timeout());
    if (gate.in_flight() > 0) longest = std::max(longest, service->drain_timeout());
  }
  return longest;
}

Result<> Supervisor::plan(const Endpoints& endpoints) {
  endpoints_ = endpoints;
  Result<std::map<std::string, LaunchPlan>> plans = plans_for(*settings_);
  if (!plans) return fail(std::move(plans));
  for (auto& [name, planned] : *plans) find(name)->set_plan(std::move(planned));
  return {};
}

Result<std::map<std::string, LaunchPlan>> Supervisor::plans_for(const DevSettings& next) const {
  std::map<std::string, LaunchPlan> plans;
  for (const ServiceEntry& entry : next.project.services) {
    Result<LaunchPlan> planned = plan_launch(next, entry, endpoints_);
    if (!planned) return fail(std::move(planned));
    plans.emplace(entry.name, *std::move(planned));
  }
  return plans;
}

std::vector<ServiceChange> Supervisor::changes_for(const DevSettings& next) const {
  std::vector<ServiceChange> changes;
  for (const ServiceEntry* entry : in_starting_order(next.project)) {
    const SupervisedService* running = find(entry->name);
    if (running == nullptr) {
      changes.push_back({entry->name, ChangeAction::kStart, "start " + entry->name});
      continue;
    }
    const Environment wanted = launch_environment(next, *entry, endpoints_).environment;
    if (auto change = change_between(running->entry(), running->environment(), *entry, wanted))
      changes.push_back(*std::move(change));
  }
  for (const auto& service : services_) {
    const std::string& name = service->entry().name;
    if (std::ranges::count(next.project.services, name, &ServiceEntry::name) > 0) continue;
    changes.push_back({name, ChangeAction::kRemove, fmt::format("stop and remove {}; its data stays", name)});
  }
  return changes;
}

Task<> Supervisor::expect(const DevSettings* next) {
  for (const ServiceEntry& entry : next->project.services) {
    if (find(entry.name) != nullptr || entry.once) continue;
    (expected_[entry.name] = make_service(*next, entry))->hold_first_requests();
  }
  if (!expected_.empty() && scope_ != nullptr) co_await update_gateway();
}

void Supervisor::forget_expected() {
  expected_.clear();
  context_.changed.set();
}

Result<> Supervisor::apply(const DevSettings& next, std::map<std::string, LaunchPlan> plans) {
  if (scope_ == nullptr || stopping_.is_set()) return fail(Error::unavailable("the platform is starting or stopping"));
  if (is_frozen_) return fail(Error::unavailable("skerry is being upgraded"));
  const std::vector<ServiceChange> changes = changes_for(next);
  for (const ServiceChange& change : changes) {
    const SupervisedService* service = find(change.service);
    if (service != nullptr && service->is_releasing() && change.action != ChangeAction::kAdjust)
      return fail(Error::unavailable("a release of {} is under way", change.service));
  }
  std::map<std::string, ServicePtr> by_name;
  for (const auto& service : services_) by_name[service->entry().name] = service;
  for (const auto& [name, action, description] : changes) {
    const bool replaces = action == ChangeAction::kReplace || action == ChangeAction::kRecreate;
    context_.terminal->note_change({replaces ? "restart" : "scaling", name}, {}, "applying: " + description);
    ServicePtr& service = by_name[name];
    std::erase(removed_, name);
    if (action == ChangeAction::kStart && expected_.contains(name)) service = expected_.at(name);
    if (action == ChangeAction::kStart && service == nullptr)
      service = make_service(next, *std::ranges::find(next.project.services, name, &ServiceEntry::name));
    if (action == ChangeAction::kRemove) {
      leaving_.push_back(service);
      removed_.push_back(name);
      if (removed_.size() > kMaxRememberedRemovals) removed_.erase(removed_.begin());
      context_.run_in_background([this, service] { return stop_when_unused(service); });
    } else if (action != ChangeAction::kAdjust) {
      service->set_plan(std::move(plans.at(name)));
    }
    if (action == ChangeAction::kStart) launch(service);
  }
  services_.clear();
  for (const ServiceEntry* entry : in_starting_order(next.project)) {
    services_.emplace_back(by_name.at(entry->name))->adjust(*entry, supervision_of(next.project, *entry));
  }
  for (const auto& service : services_) release_if_due(*service);
  context_.changed.set();
  const std::lock_guard lock(settings_mutex_);
  settings_ = std::make_shared<DevSettings>(next);
  return {};
}

Result<> Supervisor::check_can_hand_over() const {
  if (!leaving_.empty()) return fail(Error::failed_precondition("{} is being removed", leaving_.front()->entry().name));
  for (const auto& service : services_) {
    const std::string& name = service->entry().name;
    if (service->is_releasing()) return fail(Error::failed_precondition("a release of {} is under way", name));
    if (service->awaits_release() && !service->is_held())
      return fail(Error::failed_precondition("a change of {} waits for its dependencies", name));
  }
  return {};
}

void Supervisor::set_frozen(bool is_frozen) {
  is_frozen_ = is_frozen;
  for (const auto& service : services_) service->set_frozen(is_frozen);
}

Task<> Supervisor::wait_until_at_rest() const {
  while (!std::ranges::all_of(services_, &SupervisedService::is_at_rest)) co_await sleep(kLeavingPollInterval);
}

std::vector<HandedService> Supervisor::hand_over() const {
  std::vector<HandedService> handed;
  for (const auto& service : services_) handed.push_back(service->hand_over());
  return handed;
}

void Supervisor::adopt(const std::vector<HandedService>& services) {
  for (const HandedService& handed : services) {
    if (SupervisedService* service = find(handed.name)) {
      service->adopt(handed);
    } else {
      context_.terminal->say(fmt::format("warning: {} is no longer in the project file, and is killed", handed.name));
    }
  }
}

Task<DevSettings> Supervisor::read_secrets() const {
  const std::shared_ptr<const DevSettings> applied = settings();
  DevSettings current = co_await blocking([&applied] { return with_current_secrets(*applied); });
  if (admit_secrets_ && applied == settings() && has_secret_files(current)) co_await admit_secrets_(&current);
  co_return std::move(current);
}

bool Supervisor::is_current(const DevSettings& read) const {
  return read.project.text == settings_->project.text &&
         read.project.source.variables == settings_->project.source.variables;
}

void Supervisor::restart(SupervisedService& service, const Result<DevSettings>& current) {
  // Until plan(), there is no instance to replace, and the endpoints are unknown.
  if (service.environment().empty()) return;
  if (!current) return service.restart(fail(current.error()));
  if (!is_current(*current)) return service.restart(service.environment());
  const std::vector<ServiceEntry>& entries = current->project.services;
  const auto entry = std::ranges::find(entries, service.entry().name, &ServiceEntry::name);
  if (entry == entries.end()) return service.restart(fail(Error::not_found("the service has another name now")));
  service.restart(launch_environment(*current, *entry, endpoints_).environment);
}

std::map<std::string, std::vector<std::string>> Supervisor::outdated_variables(const DevSettings& current) const {
  std::map<std::string, std::vector<std::string>> outdated;
  if (!is_current(current)) return outdated;
  for (const ServiceEntry& entry : current.project.services) {
    const SupervisedService* service = find(entry.name);
    if (service == nullptr || entry.once || service->environment().empty()) continue;
    const Environment& given = service->environment();
    const ProcessOptions wanted = launch_environment(current, entry, endpoints_);
    for (const auto& [name, value] : wanted.environment) {
      if (!given.contains(name) || given.at(name) != value) outdated[entry.name].push_back(name);
    }
    for (const auto& [name, value] : given) {
      if (!wanted.environment.contains(name)) outdated[entry.name].push_back(name);
    }
  }
  return outdated;
}

Task<> Supervisor::run() {
  is_running_ = true;
  const Defer announce([this] { stopped_.set(); });
  const telemetry::AttachTelemetry untraced(telemetry::Telemetry::none());
  http::Server admin(answer_as_admin);
  const net::Address address = co_await admin.listen(*net::Address::from_ip(context_.ip, 0));
  context_.admin_address = address.to_string();
  Result<> ended = co_await with_scope([this](Scope& scope) { return run_services(scope); }).result();
  co_await admin.stop(kAdminStandInGrace);
  co_await std::move(ended);
}

Task<> Supervisor::run_services(Scope& scope) {
  context_.run_in_background = [this, &scope](std::function<Task<>()> task) {
    if (stopping_.is_set()) return;
    scope.go([this, task = std::move(task)] { return race(task(), stopping_.wait()); });
  };
  scope_ = &scope;
  published_ = gateway_settings();
  for (const auto& service : services_) launch(service);
  context_.run_in_background([this] { return follow_secrets(); });
  co_await race(release_dependents(), stopping_.wait());
  for (const auto& old : leaving_) old->shut_down();
  for (const auto& service : services_) scope.go([this, &service] { return stop_after_dependents(service.get()); });
}

void Supervisor::launch(const ServicePtr& service) {
  skerry::kafka::ConnectionOptions broker;
  broker.brokers = endpoints_.kafka;
  broker.properties =
      with_broker_login(settings_->project.platform.kafka_properties, embedded_broker_password(*settings_));
  scope_->go([service, broker] { return service->run(broker); });
}

std::vector<std::string> Supervisor::awaited_dependencies(const SupervisedService& service) const {
  std::vector<std::string> awaited = service.entry().depends_on;
  std::erase_if(awaited, [this](const std::string& name) {
    const SupervisedService& dependency = *find(name);
    return dependency.is_available() && !dependency.awaits_release();
  });
  return awaited;
}

void Supervisor::release_if_due(SupervisedService& service) {
  if (!service.awaits_release()) return;
  const std::vector<std::string> awaited = awaited_dependencies(service);
  if (!awaited.empty()) return service.hold(fmt::format("waiting for {}", fmt::join(awaited, ", ")));
  // A migration that is cut off may leave half of its work.
  const auto is_in_mid_run = [](const auto& instance) {
    return instance->process().options().runs_once && instance->process().pid() != 0 && !instance->is_retiring();
  };
  if (std::ranges::any_of(service.instances(), is_in_mid_run))
    return service.hold("waiting for the current run to end");
  for (const auto& old : leaving_) {
    const ServiceEntry& other = old->entry();
    if (other.name != service.entry().name && (other.port == 0 || other.port != service.entry().port)) continue;
    return service.hold(fmt::format("waiting for the previous {} to stop", other.name));
  }
  service.release();
}

Task<> Supervisor::update_gateway() {
  const gateway::SupervisedServices before = std::exchange(published_, gateway_settings());
  if (before.gates == published_.gates && before.http1 == published_.http1) co_return;
  const Result<> taken = co_await publish_(published_).result();
  if (taken) co_return;
  context_.terminal->say(
      fmt::format("the gateway has not taken the changed services: {}; correct that and save the project file again",
                  taken.error().message()),
      Tone::kError);
}

Task<> Supervisor::stop_when_unused(ServicePtr service) {
  // The gateway stops using the gate, which limits how long each one waits.
  while (service->gate()->waiting() > 0) co_await sleep(kLeavingPollInterval);
  service->shut_down();
  co_await service->ended().wait();
  std::erase(leaving_, service);
  context_.changed.set();
}

Task<> Supervisor::release_dependents() {
  for (;;) {
    context_.changed.reset();
    for (const auto& service : services_) release_if_due(*service);
    co_await update_gateway();
    changes_.set(*changes_.get() + 1);
    co_await context_.changed.wait();
  }
}

Task<> Supervisor::follow_secrets() {
  std::map<std::string, Environment> seen;
  for (std::string reported;;) {
    co_await skerry::internal::pause_between_rounds(kSecretsInterval);
    if (std::ranges::none_of(settings_->project.services, &ServiceEntry::restart_on_secret_change)) continue;
    Result<> followed;
    if (has_secret_files(*settings_)) followed = co_await restart_for_new_secrets(&seen).result();
    Result<> released = co_await restart_for_released_secrets().result();
    if (followed) followed = std::move(released);
    const std::string problem = followed ? std::string() : followed.error().message();
    if (std::exchange(reported, problem) == problem || followed) continue;
    context_.terminal->say("warning: services keep their previous secrets: " + problem);
  }
}

Task<> Supervisor::restart_for_new_secrets(std::map<std::string, Environment>* seen) {
  auto read = [applied = settings_]() -> Result<DevSettings> {
    if (!has_piped_secrets(*applied)) return with_current_secrets(*applied);
    return fail(Error::failed_precondition("a secret comes from a pipe, which can be read only once; use a file"));
  };
  const DevSettings current = co_await blocking(std::move(read));
  const std::map<std::string, std::vector<std::string>> outdated = outdated_variables(current);
  for (const ServiceEntry& entry : current.project.services) {
    if (!entry.restart_on_secret_change) continue;
    const Environment wanted = launch_environment(current, entry, endpoints_).environment;
    // A file that is being written is empty at first, and then keeps changing.
    const bool has_settled = std::exchange((*seen)[entry.name], wanted) == wanted;
    if (!has_settled || !outdated.contains(entry.name)) continue;
    const std::vector<std::string>& variables = outdated.at(entry.name);
    if (std::ranges::any_of(variables,
                            [&](const std::string& name) { return !wanted.contains(name) || wanted.at(name).empty(); }))
      continue;
    const std::string trouble = co_await registry_trouble(registry(), entry.name);
    if (!trouble.empty()) co_await Error::unavailable("{}, so their restart waits for it", trouble);
    if (admit_secrets_ && is_current(current)) co_await admit_secrets_(&current);
    if (!is_current(current) || find(entry.name)->environment() == wanted) co_return;
    context_.terminal->note_change(
        {"restart", entry.name}, entry.name,
        fmt::format("restarting, because the file for {} has changed", fmt::join(variables, ", ")));
    find(entry.name)->restart(wanted);
  }
}

// Each process reads these files as it starts.
Task<> Supervisor::restart_for_released_secrets() {
  const std::vector<ServicePtr> services = services_;
  for (const ServicePtr& service : services) {
    if (!service->entry().restart_on_secret_change || service->outdated_released_variables().empty()) continue;
    const std::string name = service->entry().name;
    const std::string trouble = co_await registry_trouble(registry(), name);
    if (!trouble.empty()) co_await Error::unavailable("{}, so their restart waits for it", trouble);
    const std::set<std::string> variables = service->outdated_released_variables();
    if (variables.empty()) continue;
    context_.terminal->note_change(
        {"restart", name}, name,
        fmt::format("restarting, because the file for {} has changed", fmt::join(variables, ", ")));
    service->restart(service->environment());
  }
}

Task<> Supervisor::stop_after_dependents(SupervisedService* service) {
  for (const auto& other : services_) {
    if (std::ranges::count(other->entry().depends_on, service->entry().name) > 0) co_await other->ended().wait();
  }
  service->shut_down();
}

Task<> Supervisor::stop() {
  stopping_.set();
  if (is_running_) co_await stopped_.wait();
}

std::vector<MeteredInstance> Supervisor::metered_instances() const {
  std::vector<MeteredInstance> all;
  for (const std::vector<ServicePtr>* services : {&services_, &leaving_}) {
    for (const ServicePtr& service : *services) {
      for (const auto& instance : service->instances()) {
        if (std::optional<MeteredInstance> metered = instance->metered()) all.push_back(*std::move(metered));
      }
    }
  }
  return all;
}

StartupProgress Supervisor::startup_progress() const {
  StartupProgress progress;
  // The services that will not become available without help.
  std::set<std::string_view> blocked;
  bool all_have_failed = true;
  for (const auto& service : services_) {
    const ServiceEntry& entry = service->entry();
    const auto is_blocked = [&](const std::string& name) { return blocked.contains(name); };
    const bool is_pending =
        service->is_held() ? std::ranges::none_of(entry.depends_on, is_blocked) : service->is_starting();
    if (is_pending) progress.is_complete = false;
    if (!is_pending && !service->is_available()) blocked.insert(entry.name);
    if (service->is_held()) progress.not_ready.push_back(entry.name);
    if (service->instances().empty() || entry.scale) all_have_failed = false;
    for (const auto& instance : service->instances()) {
      const SupervisedInstance& process = instance->process();
      if (!process.was_ready()) progress.not_ready.push_back(process.options().label);
      if (process.failure()) progress.failures.push_back(process.failure()->message());
      all_have_failed = all_have_failed && process.failure();
    }
  }
  if (!all_have_failed) progress.failures.clear();
  return progress;
}

void Supervisor::add_registrations(ProjectService& status) const {
  if (!context_.zone.empty()) status.host = settings_->options.host_name;
  if (context_.directory == nullptr) return;
  const auto endpoints = context_.directory->endpoints(status.name).get();
  for (const auto& endpoint : endpoints->all()) {
    const discovery::Instance& entry = endpoint->instance();
    auto instance = std::ranges::find(status.instances, entry.id, &ProcessStatus::id);
    if (instance == status.instances.end()) {
      // The entry of a killed process stays until it has been withdrawn.
      const bool is_own = entry.metadata.contains(kActivatorMetadata) || is_supervised_id(status.name, entry.id);
      if (status.managed && is_own) continue;
      instance = status.instances.insert(
          instance, {.name = entry.id, .id = entry.id, .state = RunState::kReady, .since = entry.started_at});
      ++status.ready;
    }
    instance->registration = registration_status(entry);
    if (entry.admin_address == context_.admin_address) instance->registration->admin_address.clear();
    if (instance->state != RunState::kReady || (entry.status.healthy && !entry.status.lost)) continue;
    instance->state = RunState::kUnready;
    instance->reason = entry.status.lost ? "its registration has expired" : entry.status.health_reason;
    --status.ready;
    if (status.state <= RunState::kUnready) continue;
    status.state = RunState::kUnready;
    status.reason = instance->name + ": " + instance->reason;
    status.since.clear();
  }
}

ProjectService Supervisor::unmanaged_status(const std::string& name) const {
  ProjectService status{.name = name, .managed = false, .state = RunState::kReady};
  add_registrations(status);
  status.desired = static_cast<std::uint32_t>(status.instances.size());
  status.desired_reason = "registered, but not in the project file";
  if (status.state == RunState::kReady && !status.instances.empty()) status.since = status.instances.front().since;
  return status;
}

ProjectServices Supervisor::status() const {
  ProjectServices all;
  for (const auto& service : services_) add_registrations(all.services.emplace_back(service->status(false)));
  const auto is_listed = [&all](const std::string& name) {
    return std::ranges::count(all.services, name, &ProjectService::name) > 0;
  };
  for (const auto& old : leaving_) {
    if (is_listed(old->entry().name)) continue;
    ProjectService& removed = all.services.emplace_back(old->status(false));
    removed.managed = false;
    removed.changing = true;
    removed.state = RunState::kStopping;
    removed.reason = "removed from the project file";
  }
  if (context_.directory != nullptr) {
    for (const std::string& name : context_.directory->services()) {
      if (!is_listed(name)) all.services.push_back(unmanaged_status(name));
    }
  }
  // Rows would jump if services that merely start, stop or sleep were sorted by their state.
  std::ranges::sort(all.services, {}, [](const ProjectService& service) {
    const RunState rank = service.state > RunState::kWaiting ? RunState::kReady : service.state;
    return std::tuple(rank, !service.managed, std::string_view(service.name));
  });
  return all;
}

Result<ProjectService> Supervisor::status_of(const std::string& name) const {
  if (const SupervisedService* service = find(name)) {
    ProjectService found = service->status(true);
    add_registrations(found);
    return found;
  }
  if (context_.directory != nullptr && std::ranges::count(context_.directory->services(), name) > 0) {
    return unmanaged_status(name);
  }
  std::vector<std::string_view> names;
  for (const ServiceEntry& entry : settings_->project.services) names.emplace_back(entry.name);
  return fail(Error::not_found("there is no service \"{}\"; the project file has {}", name,
                               names.empty() ? "none" : fmt::format("{}", fmt::join(names, ", "))));
}

}  // namespace skerry::platform
