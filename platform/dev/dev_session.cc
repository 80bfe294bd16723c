// SPDX-License-Identifier: Apache-2.0
#include "platform/dev/dev_session.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>

#include "platform/backup/files.h"
#include "platform/dev/disk_problems.h"
#include "platform/dev/platform_options.h"
#include "platform/hosting/service_login.h"
#include "platform/identity/authority_problems.h"
#include "platform/supervisor/host_mode.h"
#include "platform/supervisor/project_routes.h"
#include "skerry/async/blocking.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/version.h"
#include "skerry/process/internal/identity.h"

namespace skerry::platform {
namespace {

using namespace std::chrono_literals;

constexpr auto kProgressInterval = 5s;
constexpr auto kHousekeepingInterval = 500ms;

std::map<std::string, std::string> subjects_of(const ProjectFile& project) {
  std::map<std::string, std::string> subjects;
  subjects[kPlatformIdentity] = kPlatformIdentity;
  for (const ServiceEntry& service : project.services) subjects[service.name] = service.own_name();
  return subjects;
}

}  // namespace

DevSession::DevSession(DevSettings settings, std::shared_ptr<Terminal> terminal, PlatformTelemetry& own_telemetry,
                       std::optional<Handover> handover)
    : settings_(std::move(settings)),
      terminal_(std::move(terminal)),
      own_telemetry_(own_telemetry),
      supervisor_(settings_, terminal_),
      releases_(std::make_shared<release::ReleaseManager>(supervisor_, terminal_)),
      follower_(std::make_shared<ProjectFollower>(supervisor_, *releases_, *data_, terminal_,
                                                  [this](const DevSettings* next) { return prepare(next); })),
      upgrader_(std::make_shared<Upgrader>(supervisor_, *follower_, terminal_, std::move(handover))),
      manager_(settings_.options.is_production ? settings_.inherited : Environment(), terminal_) {}

Task<> DevSession::run() { return race(serve(), manager_.feed_watchdog()); }

Task<> DevSession::serve() {
  Result<> prepared = lock_data_directory();
  if (prepared) prepared = co_await data_->open(&settings_).result();
  if (!prepared) upgrader_->give_back(prepared.error());
  co_await std::move(prepared);
  supervisor_.guard_secrets([this](const DevSettings* current) { return data_->admit(current); });
  if (settings_.options.is_production)
    supervisor_.guard_starts([this](std::string service) { return data_->admit_start(std::move(service)); });
  if (upgrader_->handover() == nullptr) {
    was_killed_ = read_endpoints(settings_.data).has_value();
    remove_endpoints(settings_.data);
  }
  co_await with_scope([this](Scope& scope) -> Task<> {
    Result<> started = co_await start(scope).result();
    if (!started) upgrader_->give_back(started.error());
    if (!started && !failure_) failure_ = std::move(started).error();
    if (!failure_) co_await stop_.wait();
    // This also ends the tasks in the scope.
    co_await stop_everything();
  });
  if (announced_.is_set()) (void)co_await data_->look().result();
  remove_endpoints(settings_.data);
  if (failure_) co_await std::move(*failure_);
}

Result<> DevSession::lock_data_directory() {
  std::error_code failed;
  // The services create their databases with the usual permissions.
  if (std::filesystem::create_directories(settings_.data, failed) && settings_.options.is_production)
    std::filesystem::permissions(settings_.data, std::filesystem::perms::owner_all, failed);
  if (failed) return fail(system_error(failed.value(), "cannot create the directory " + settings_.data.string()));
  Result<disk::DirectoryLock> lock = disk::DirectoryLock::take(settings_.data.string());
  if (!lock) {
    const bool has_advice = lock.error().message().ends_with("another directory");
    return fail(Error::make(lock.error().code(), "{}{} with --data", lock.error().message(),
                            has_advice ? "" : "; choose another directory"));
  }
  lock_.emplace(*std::move(lock));
  return {};
}

PlatformOptions DevSession::platform_options() {
  PlatformOptions platform = platform_options_of(settings_, terminal_, &own_telemetry_, upgrader_->handover());
  platform.gateway_settings.set(supervisor_.gateway_settings());
  platform.dashboard.groups.push_back(std::make_shared<ProjectRoutes>(supervisor_));
  platform.dashboard.groups.push_back(std::make_shared<DiskProblems>(settings_.data));
  platform.dashboard.groups.push_back(backups_);
  platform.dashboard.groups.push_back(data_);
  platform.dashboard.groups.push_back(follower_);
  platform.dashboard.groups.push_back(releases_);
  platform.dashboard.groups.push_back(upgrader_);
  return platform;
}

Task<hosts::HostReport> DevSession::describe_host() {
  hosts::HostReport report{.version = std::string(kVersion),
                           .project = backup::sha256_of(supervisor_.settings()->project.text)};
  if (issuer_) {
    const auto file = IdentityIssuer::identity_of(settings_.data, kPlatformIdentity) / internal::kIdentityAuthority;
    report.authority = (co_await blocking([&file] { return backup::read_content(file); })).sha256;
  }
  report.releases = releases_->checksums();
  report.services = supervisor_.status().services;
  co_return std::move(report);
}

// The groups so far are those about this host alone.
void DevSession::join_hosts(PlatformOptions& platform) {
  const DevOptions& options = settings_.options;
  const bool has_address = !options.host_address.empty();
  if (!has_address && !(options.is_production && settings_.project.platform.etcd)) return;
  std::string name = options.host_name;
  if (!has_address) {
    // One machine may then run several.
    std::error_code ignored;
    name +=
        "-" + hosts::short_checksum(backup::sha256_of(std::filesystem::canonical(settings_.data, ignored).string()));
  }
  if (has_unshared_broker(settings_)) {
    platform.unshared_broker = std::make_shared<hosts::UnsharedBroker>(terminal_);
    platform.dashboard.groups.push_back(platform.unshared_broker);
  }
  hosts_ = std::make_shared<hosts::Hosts>(hosts::HostsOptions{name, options.host_address, options.service_token,
                                                              terminal_, [this] { return describe_host(); },
                                                              platform.dashboard.groups});
  if (has_address) platform.hosts = hosts_;
  platform.dashboard.groups.push_back(hosts_);
  supervisor_.share_locks([this](std::string lock) { return hosts_->claim(std::move(lock)); });
}

Task<> DevSession::issue_identities(Scope* scope, PlatformOptions* platform) {
  issuer_.emplace(*settings_.project.mtls, settings_.data, subjects_of(settings_.project),
                  [this](const std::string& text) { terminal_->say(text); });
  co_await issuer_->start();
  run_beside(*scope, [this] { return race(issuer_->run(), stop_.wait()); });
  platform->service_tls = co_await platform_identity(settings_.data);
  platform->dashboard.groups.push_back(std::make_shared<AuthorityProblems>(issuer_->outage()));
}

Task<> DevSession::start(Scope& scope) {
  for (const std::string& warning : settings_.project.warnings) terminal_->say("warning: " + warning);
  co_await store_service_token(settings_.data, settings_.options.service_token);
  PlatformOptions platform = platform_options();
  if (settings_.project.mtls) co_await issue_identities(&scope, &platform);
  join_hosts(platform);
  platform_ = co_await Platform::start(std::move(platform));
  if (!settings_.options.host_address.empty() || !settings_.options.admin.empty())
    platform_->readiness().add("serving", is_serving_);
  if (hosts_ != nullptr)
    run_beside(scope, [this] { return hosts_->run(platform_->etcd_client(), platform_->endpoints().admin); });
  supervisor_.follow(
      platform_->directory(), [this] { return platform_->drain_timeout(); },
      [this](gateway::SupervisedServices services) { return publish(std::move(services)); });
  run_beside(scope, [this] { return platform_->run(); });
  terminal_->say(fmt::format("registry {}, gateway {}, dashboard {}", platform_->registry_url(),
                             platform_->endpoints().gateway, platform_->endpoints().dashboard));
  if (was_killed_ && settings_.options.is_production) {
    terminal_->note_change({"crash"}, {}, "skerry had been killed or had crashed, and its services with it",
                           Tone::kWarning);
  }
  if (upgrader_->handover() == nullptr) terminal_->record_change({"restart"}, "skerry started");
  if (settings_.options.output == "text") terminal_->say("times are in " + local_time_zone());
  if (settings_.watch) co_await race(build_sources(), stop_.wait());
  if (stop_.is_set()) co_return;
  co_await supervisor_.plan(platform_->endpoints());
  co_await releases_->load(platform_->endpoints(), platform_->query_token());
  co_await write_endpoints(settings_.data, platform_->endpoints(), kEarlyEndpointsFile);
  upgrader_->adopt();
  wake_for_rest_paths();
  run_beside(scope, [this] { return supervisor_.run(); });
  run_beside(scope, [this] { return race(housekeeping(), stop_.wait()); });
  if (settings_.project.telemetry.metrics.scrape.enabled)
    run_beside(scope, [this] { return race(measure_usage(), stop_.wait()); });
  run_beside(scope, [this] { return race(watch_startup(), stop_.wait()); });
  run_beside(scope, [this] { return race(check_routes(), stop_.wait()); });
  run_beside(scope, [this] {
    return race(backups_->run(data_->has_looked(), &own_telemetry_.gateway->metrics()), stop_.wait());
  });
  run_beside(scope, [this] { return race(data_->run(&announced_), stop_.wait()); });
  run_beside(scope, [this] { return race(follower_->run(platform_.get()), stop_.wait()); });
  run_beside(scope, [this] { return race(releases_->run(), stop_.wait()); });
  run_beside(scope, [this] { return upgrader_->run(platform_.get(), &announced_, &stop_); });
  if (rebuilder_) run_beside(scope, [this] { return race(watch_sources(), stop_.wait()); });
}

Task<> DevSession::prepare(const DevSettings* next) {
  if (issuer_) co_await issuer_->add(subjects_of(next->project));
  if (rebuilder_) rebuilder_->follow(next->project.services);
}

Task<> DevSession::publish(gateway::SupervisedServices services) {
  co_await platform_->set_supervised(std::move(services));
  wake_for_rest_paths();
}

Task<> DevSession::build_sources() {
  for (const ServiceEntry& service : settings_.project.services) {
    supervisor_.find(service.name)->hold("waiting for the first build of all services");
  }
  rebuilder_.emplace(settings_, terminal_, [this](const std::string& service, std::optional<BuildFailure> failure) {
    if (SupervisedService* found = supervisor_.find(service)) found->set_build_failure(std::move(failure));
  });
  return rebuilder_->build_all();
}

Task<> DevSession::watch_sources() {
  return rebuilder_->run([this](std::string service) { return restart(std::move(service)); });
}

Task<> DevSession::restart(std::string service) {
  const Result<DevSettings> current = co_await supervisor_.read_secrets().result();
  if (SupervisedService* found = supervisor_.find(service)) supervisor_.restart(*found, current);
}

// The gateway learns the paths of such a route only from a running instance.
void DevSession::wake_for_rest_paths() {
  for (const gateway::Route& route : platform_->gateway_routes()) {
    const SupervisedService* service = route.pattern().empty() ? supervisor_.find(route.service) : nullptr;
    if (service != nullptr) service->gate()->note_demand();
  }
}

void DevSession::run_beside(Scope& scope, std::function<Task<>()> task) {
  scope.go([this, task = std::move(task)]() -> Task<> {
    Result<> ended = co_await task().result();
    if (ended) co_return;
    if (!failure_) failure_ = std::move(ended).error();
    stop_.set();
  });
}

// Ends when every instance has been ready.
Task<> DevSession::watch_startup() {
  Live<std::uint64_t>::Watcher watcher = supervisor_.changes().watch();
  std::optional<std::vector<std::string>> announced;
  for (;;) {
    const StartupProgress progress = supervisor_.startup_progress();
    if (progress.is_complete && announced != progress.not_ready) {
      if (co_await follower_->judge_version()) continue;
      co_await announce(progress);
      if (progress.not_ready.empty()) co_return;
      announced = progress.not_ready;
    }
    (void)co_await watcher.changed();
  }
}

// Only a warning: the service may be started separately, for example in a debugger.
Task<> DevSession::check_routes() {
  (void)co_await with_timeout(kProgressInterval, announced_.wait()).result();
  // Routes may lead to services that only a read-only registry lists.
  if (platform_->has_read_only_registry()) co_return;
  co_await platform_->directory().ready();
  const std::vector<std::string> registered = platform_->directory().services();
  std::set<std::string> known(registered.begin(), registered.end());
  known.erase("gateway");
  for (const ServiceEntry& service : settings_.project.services) known.insert(service.name);
  const std::string names = known.empty() ? "none" : fmt::format("{}", fmt::join(known, ", "));
  const std::vector<gateway::Route>& routes = platform_->gateway_routes();
  for (std::size_t index = 0; index < routes.size(); ++index) {
    const gateway::Route& route = routes[index];
    if (route.service.empty() || known.contains(route.service)) continue;
    terminal_->say(
        fmt::format("warning: gateway.routes[{}] ({}) leads to the service {}, which is neither in the project file "
                    "nor registered; known services: {}",
                    index, route.pattern().empty() ? "REST paths" : route.pattern(), route.service, names));
  }
}

Task<> DevSession::announce(StartupProgress progress) {
  // In production the cause may pass, like a database that starts late, and somebody must be left to send the alert.
  if (!progress.failures.empty() && !settings_.options.is_production) {
    co_await Error::failed_precondition("all services failed to start:\n{}",
                                        fmt::format("{}", fmt::join(progress.failures, "\n")));
  }
  const std::vector<std::string>& not_ready = progress.not_ready;
  const Endpoints& endpoints = platform_->endpoints();
  co_await write_endpoints(settings_.data, endpoints);
  const auto took = std::chrono::duration_cast<std::chrono::milliseconds>(steady_now() - started_);
  const std::string state = not_ready.empty() ? fmt::format("ready in {} ms", took.count())
                                              : fmt::format("running without {}", fmt::join(not_ready, ", "));
  terminal_->say(fmt::format("{}: gateway {}  dashboard {}  registry {}  broker {}{}", state, endpoints.gateway,
                             endpoints.dashboard, platform_->registry_url(), endpoints.kafka,
                             settings_.options.is_production ? "" : "  (Ctrl-C stops)"));
  announced_.set();
  is_serving_.set(!stop_.is_set());
  co_await manager_.deliver("READY=1\nSTATUS=" + state);
}

Task<> DevSession::housekeeping() {
  std::uint64_t reported = 0;
  std::uint64_t reported_unsent = 0;
  for (;;) {
    co_await skerry::internal::pause_between_rounds(kHousekeepingInterval);
    reap_orphans();
    if (const std::uint64_t dropped = terminal_->dropped(); dropped > reported) {
      terminal_->say(fmt::format("warning: {} log lines dropped so far: standard output is too slow", dropped));
      // The warning itself may have displaced a line.
      reported = terminal_->dropped();
    }
    if (const std::uint64_t unsent = terminal_->output().dropped(); unsent > reported_unsent) {
      // Only shown: a warning that is dropped in turn would cause the next one.
      terminal_->show("skerry", fmt::format("warning: {} log lines so far did not reach the collector", unsent));
      reported_unsent = unsent;
    }
  }
}

Task<> DevSession::measure_usage() {
  const std::chrono::milliseconds interval = settings_.project.telemetry.metrics.scrape.interval;
  (void)co_await with_timeout(interval, announced_.wait()).result();
  for (UsageMeter meter;; co_await sleep(interval)) {
    std::vector<MeteredInstance> instances = supervisor_.metered_instances();
    std::vector<collector::InstancePage> pages = co_await blocking([&] { return meter.measure(std::move(instances)); });
    // The store counts and logs its failures.
    (void)co_await platform_->record(std::move(pages)).result();
  }
}

Task<> DevSession::stop_everything() {
  terminal_->record_change({"restart"}, "skerry is stopping");
  manager_.notify("STOPPING=1\nSTATUS=stopping");
  stop_.set();
  if (platform_ != nullptr && *is_serving_.get() && settings_.options.drain_delay.count() > 0) {
    platform_->readiness().stop();
    co_await sleep(settings_.options.drain_delay);
  }
  if (platform_ != nullptr) co_await platform_->stop_gateway(supervisor_.gateway_drain_timeout());
  co_await upgrader_->ended();
  co_await supervisor_.stop();
  if (platform_ == nullptr) co_return;
  if (hosts_ != nullptr) co_await hosts_->leave();
  // Ends the series of the instances.
  (void)co_await platform_->record({}).result();
  co_await platform_->stop();
}

}  // namespace skerry::platform
