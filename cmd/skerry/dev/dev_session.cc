// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/dev/dev_session.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>

#include "cmd/skerry/this_program.h"

#include "platform/dashboard/find_page.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"

namespace skerry::cmd {
namespace {

using namespace std::chrono_literals;

constexpr auto kGatewayGrace = 10s;
// Longer than the time for which a service waits for its in-flight requests.
constexpr auto kServiceGrace = 15s;
constexpr auto kProgressInterval = 5s;
constexpr auto kReadyTimeout = 2s;
constexpr auto kReadyRetry = 100ms;
constexpr auto kHousekeepingInterval = 500ms;

Task<> until_set(Event* event) { co_await event->wait(); }

}  // namespace

DevSession::DevSession(DevSettings settings, std::shared_ptr<Terminal> terminal)
    : settings_(std::move(settings)), terminal_(std::move(terminal)) {}

Task<> DevSession::run() {
  co_await lock_data_directory();
  remove_endpoints(settings_.data);
  co_await with_scope([this](Scope& scope) -> Task<> {
    Result<> started = co_await start(scope).result();
    if (!started && !failure_) failure_ = std::move(started).error();
    if (!failure_) co_await stop_.wait();
    // This also ends the tasks in the scope.
    co_await stop_everything();
  });
  remove_endpoints(settings_.data);
  if (failure_) co_await std::move(*failure_);
}

Result<> DevSession::lock_data_directory() {
  std::error_code failed;
  std::filesystem::create_directories(settings_.data, failed);
  if (failed) return fail(system_error(failed.value(), "cannot create the directory " + settings_.data.string()));
  Result<disk::DirectoryLock> lock = disk::DirectoryLock::take(settings_.data.string());
  if (!lock) {
    const bool in_use = lock.error().code() == Code::kFailedPrecondition;
    return fail(Error::make(lock.error().code(), "{}; {}choose another directory with --data", lock.error().message(),
                            in_use ? "stop that process, or " : ""));
  }
  lock_.emplace(*std::move(lock));
  return {};
}

Task<> DevSession::start(Scope& scope) {
  for (const std::string& warning : settings_.project.warnings) terminal_->say("warning: " + warning);
  PlatformOptions platform{.data = settings_.data,
                           .project_file = settings_.project_file,
                           .gateway = settings_.project.gateway,
                           .terminal = terminal_};
  if (settings_.free_ports) platform.ports = PlatformPorts::free();
  platform.etcd = settings_.project.platform.etcd;
  platform.otlp = settings_.project.platform.otlp.value_or("");
  platform.registry = settings_.project.platform.registry;
  platform.etcd_tls = settings_.etcd_tls;
  platform.kafka = settings_.project.platform.kafka;
  platform.telemetry = settings_.project.telemetry;
  platform.dashboard.kafka_properties = settings_.project.platform.kafka_properties;
  platform.dashboard.amqp = settings_.project.platform.amqp.value_or("");
  platform.page = platform::dashboard::find_page(this_program());
  platform_ = co_await Platform::start(std::move(platform));
  run_beside(scope, [this] { return platform_->run(); });
  terminal_->say(fmt::format("registry {}, gateway {}, dashboard {}", platform_->registry_url(),
                             platform_->endpoints().gateway, platform_->endpoints().dashboard));
  if (settings_.watch) {
    rebuilder_.emplace(settings_.project.services, settings_.project_file, terminal_);
    co_await race(rebuilder_->build_all(), until_set(&stop_));
    if (stop_.is_set()) co_return;
  }
  co_await plan_instances();
  co_await write_endpoints(settings_.data, platform_->endpoints(), kEarlyEndpointsFile);
  for (const auto& instance : instances_) run_beside(scope, [&instance] { return instance->run(); });
  run_beside(scope, [this] { return race(housekeeping(), until_set(&stop_)); });
  run_beside(scope, [this] { return race(watch_startup(), until_set(&stop_)); });
  if (rebuilder_) run_beside(scope, [this] { return race(watch_sources(), until_set(&stop_)); });
}

Task<> DevSession::watch_sources() {
  return rebuilder_->run([this](std::string service) -> Task<> {
    for (const auto& instance : instances_) {
      if (instance->options().service == service) co_await instance->restart(kServiceGrace);
    }
  });
}

void DevSession::run_beside(Scope& scope, std::function<Task<>()> task) {
  scope.go([this, task = std::move(task)]() -> Task<> {
    Result<> ended = co_await task().result();
    if (ended) co_return;
    if (!failure_) failure_ = std::move(ended).error();
    stop_.set();
  });
}

Result<> DevSession::plan_instances() {
  for (const ServiceEntry& service : settings_.project.services) {
    Result<std::string> path = find_program(service.program, settings_.project_file);
    if (!path) return fail(std::move(path));
    ProcessOptions program = service_environment(settings_, service, platform_->endpoints());
    program.program = *path;
    for (std::uint32_t number = 1; number <= service.instances; ++number) {
      InstanceOptions options{
          .label = fmt::format("{}-{}", service.name, number), .service = service.name, .program = program};
      options.exports_logs = exports_logs_to_platform(service);
      instances_.push_back(std::make_unique<SupervisedInstance>(std::move(options), terminal_));
    }
  }
  starting_ = instances_.size();
  return {};
}

Task<> DevSession::watch_startup() {
  // A project without services has started already.
  co_await announce_if_started();
  co_await with_scope([this](Scope& scope) -> Task<> {
    for (const auto& instance : instances_) scope.go([this, &instance] { return watch_instance(*instance); });
    co_await check_routes();
  });
}

// Ends when the instance is ready for the first time.
Task<> DevSession::watch_instance(SupervisedInstance& instance) {
  const InstanceOptions& options = instance.options();
  Live<discovery::Endpoints> registered = platform_->directory().endpoints(options.service);
  Live<discovery::Endpoints>::Watcher watcher = registered.watch();
  const auto began = std::chrono::steady_clock::now();
  auto next_progress = began + kProgressInterval;
  bool starting = true;
  std::optional<discovery::Instance> registration;
  for (;;) {
    registration = registration_of(instance);
    if (registration) {
      const bool ready = co_await is_ready(*registration);
      if (ready) break;
    }
    const auto now = std::chrono::steady_clock::now();
    const std::string_view step = registration ? "report ready" : "register";
    if (starting && (instance.failure() || now >= began + settings_.start_timeout)) {
      terminal_->say(instance.failure() ? std::string(instance.failure()->message())
                                        : fmt::format("{} did not {} within {} s. {}", options.label, step,
                                                      settings_.start_timeout.count(), instance.last_lines()));
      starting = false;
      --starting_;
      co_await announce_if_started();
    } else if (starting && now >= next_progress) {
      const bool first = next_progress == began + kProgressInterval;
      terminal_->say(
          fmt::format("waiting for {} to {}{}", options.label, step, first ? ". " + instance.last_lines() : ""));
      next_progress = now + kProgressInterval;
    }
    // A registration ends this wait early; readiness has to be polled.
    (void)co_await with_timeout(kReadyRetry, watcher.changed()).result();
  }
  instance.mark_ready();
  if (registration->service != options.service) {
    terminal_->say(
        fmt::format("warning: {0} registered as {1}, so routes and calls to {2} do not reach it; use the same name in "
                    "the project file and in the program",
                    options.label, registration->service, options.service));
  }
  terminal_->say(fmt::format("{:<{}} ready", options.label, kLabelWidth));
  if (starting) --starting_;
  co_await announce_if_started();
}

std::optional<discovery::Instance> DevSession::registration_of(const SupervisedInstance& instance) const {
  // The program chooses its service name, which may differ from the name in the project file.
  std::vector<std::string> services = platform_->directory().services();
  services.insert(services.begin(), instance.options().service);
  const auto id = instance.id().get();
  for (const std::string& service : services) {
    const auto endpoints = platform_->directory().endpoints(service).get();
    for (const auto& endpoint : endpoints->all()) {
      if (endpoint->instance().id == *id) return endpoint->instance();
    }
  }
  return std::nullopt;
}

Task<bool> DevSession::is_ready(discovery::Instance registration) {
  if (registration.admin_address.empty()) co_return true;
  Result<http::Response> answer =
      co_await with_timeout(kReadyTimeout, client_.get("http://" + registration.admin_address + "/ready")).result();
  co_return answer && answer->status == 200;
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
  const std::vector<platform::gateway::Route>& routes = platform_->gateway_routes();
  for (std::size_t index = 0; index < routes.size(); ++index) {
    const platform::gateway::Route& route = routes[index];
    if (route.service.empty() || known.contains(route.service)) continue;
    terminal_->say(
        fmt::format("warning: gateway.routes[{}] ({}) leads to the service {}, which is neither in the project file "
                    "nor registered; known services: {}",
                    index, route.pattern().empty() ? "REST paths" : route.pattern(), route.service, names));
  }
}

Result<> DevSession::announce_if_started() {
  if (starting_ > 0 || stop_.is_set()) return {};
  std::vector<std::string> not_ready;
  std::vector<std::string> failures;
  for (const auto& instance : instances_) {
    if (!instance->was_ready()) not_ready.push_back(instance->options().label);
    if (const std::optional<Error>& failure = instance->failure()) failures.emplace_back(failure->message());
  }
  if (!failures.empty() && failures.size() == instances_.size()) {
    return fail(
        Error::failed_precondition("all services failed to start:\n{}", fmt::format("{}", fmt::join(failures, "\n"))));
  }
  const Endpoints& endpoints = platform_->endpoints();
  if (Result<> written = write_endpoints(settings_.data, endpoints); !written) return written;
  const auto took = std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now() - started_);
  const std::string state = not_ready.empty() ? fmt::format("ready in {} ms", took.count())
                                              : fmt::format("running without {}", fmt::join(not_ready, ", "));
  terminal_->say(fmt::format("{}: gateway {}  dashboard {}  registry {}  broker {}  (Ctrl-C stops)", state,
                             endpoints.gateway, endpoints.dashboard, platform_->registry_url(), endpoints.kafka));
  announced_.set();
  return {};
}

Task<> DevSession::housekeeping() {
  std::uint64_t reported = 0;
  std::uint64_t reported_unsent = 0;
  for (;;) {
    co_await sleep(kHousekeepingInterval);
    reap_orphans([this](pid_t pid) {
      if (rebuilder_ && rebuilder_->owns(pid)) return true;
      return std::ranges::any_of(instances_, [pid](const auto& instance) { return instance->owns(pid); });
    });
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

Task<> DevSession::stop_everything() {
  stop_.set();
  if (platform_ != nullptr) co_await platform_->stop_gateway(kGatewayGrace);
  co_await with_scope([this](Scope& scope) -> Task<> {
    for (const auto& instance : instances_) scope.go([&instance] { return instance->stop(kServiceGrace); });
    co_return;
  });
  if (platform_ != nullptr) co_await platform_->stop();
}

}  // namespace skerry::cmd
