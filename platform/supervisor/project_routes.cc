// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/project_routes.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <utility>

#include "platform/supervisor/launch_view.h"
#include "platform/supervisor/listing.h"
#include "platform/supervisor/service_problems.h"
#include "skerry/async/blocking.h"
#include "skerry/async/scope.h"
#include "skerry/base/clock.h"

namespace skerry::platform {
namespace {

constexpr std::chrono::seconds kSlowStartTime{10};
constexpr std::chrono::seconds kCalmTime{60};
// The first listing loads the program's symbols.
constexpr std::chrono::seconds kTaskListTimeout{60};
constexpr std::size_t kMaxScaleRequestBytes = 1024;

Task<> call_as_task(const std::function<void()>* work) {
  (*work)();
  co_return;
}

Result<> stop_service(SupervisedService& service) {
  service.stop();
  return {};
}

Result<> start_service(SupervisedService& service) {
  service.start();
  return {};
}

// Blocks. Files that cannot be read have no newer secrets to offer.
std::optional<DevSettings> settings_from_files(const DevSettings& settings) {
  if (has_piped_secrets(settings)) return std::nullopt;
  Result<DevSettings> current = with_current_secrets(settings);
  if (!current) return std::nullopt;
  return *std::move(current);
}

// On a developer's machine, the warning at the start is enough.
void add_limit_problems(const DevSettings& settings, std::vector<dashboard::Problem>& found) {
  if (!settings.options.is_production) return;
  for (const ServiceEntry& service : settings.project.services) {
    const std::vector<std::string> unenforced = unenforced_limits(service.limits, settings.options.controllers);
    if (unenforced.empty()) continue;
    found.push_back({.id = "service/limits/" + service.name,
                     .title = service.name + " runs without its limits",
                     .cause = fmt::format("{}", fmt::join(unenforced, ". "))});
  }
}

// Blocks. Each command gets a folder, and each program leaves its name.
std::set<std::string> services_that_have_run(const std::filesystem::path& data) {
  std::set<std::string> names;
  for (const char* folder : {"services", "names"}) {
    std::error_code failed;
    for (std::filesystem::directory_iterator entry(data / folder, failed), end; entry != end; entry.increment(failed))
      names.insert(entry->path().filename().string());
  }
  return names;
}

}  // namespace

ProjectRoutes::ProjectRoutes(Supervisor& supervisor)
    : supervisor_(supervisor),
      worker_(*Worker::current()),
      former_(services_that_have_run(supervisor.settings()->data)) {}

void ProjectRoutes::add_routes(http::Routes& routes) {
  http::RouteGroup group = routes.group("/api/project/services");
  routes.get("/api/project/services",
             [this](http::Request) -> Task<http::Response> { co_return http::json(to_json(co_await list())); });
  group.get("/{name}", [this](http::Request request) -> Task<http::Response> {
    co_return http::json(to_json(co_await show(request.param("name"))));
  });
  group.get("/{name}/tasks", [this](http::Request request) { return tasks(std::move(request)); });
  group.get("/{name}/launch", [this](const http::Request& request) { return launch(request.param("name")); });
  const auto add_command = [&](std::string_view pattern, const char* done, const Command& command) {
    group.post(pattern, [this, done, command](http::Request request) {
      const std::string name = request.param("name");
      return control(name, fmt::format("{} {}", done, name), command);
    });
  };
  group.post("/{name}/restart", [this](http::Request request) { return restart(request.param("name")); });
  add_command("/{name}/stop", "stopped", stop_service);
  add_command("/{name}/start", "started", start_service);
  group.post("/{name}/scale", [this](http::Request request) { return scale(std::move(request)); });
}

Task<> ProjectRoutes::on_supervisor(std::function<void()> work) {
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go_on(worker_, call_as_task, &work);
    co_return;
  });
}

Task<ProjectServices> ProjectRoutes::list() {
  ProjectServices all;
  co_await on_supervisor([&] { all = supervisor_.status(); });
  co_return std::move(all);
}

Task<ProjectService> ProjectRoutes::show(std::string name) {
  Result<ProjectService> status;
  co_await on_supervisor([&] { status = supervisor_.status_of(name); });
  co_return co_await std::move(status);
}

Task<http::Response> ProjectRoutes::control(std::string name, std::string done, Command command) {
  const ProjectService before = co_await show(name);
  if (!before.managed) {
    co_await Error::failed_precondition("{} is not in the project file, so skerry dev does not control it", name);
  }
  Result<> outcome;
  co_await on_supervisor([&] {
    SupervisedService* service = supervisor_.find(name);
    outcome =
        service != nullptr ? command(*service) : Result<>(fail(Error::not_found("{} has just been removed", name)));
  });
  co_await std::move(outcome);
  co_return dashboard::describe_change(http::json(to_json(co_await show(name))), done);
}

// A new instance gets requests only once it has registered, so during an outage nothing would replace the old one.
Task<http::Response> ProjectRoutes::restart(std::string name) {
  const ProjectService before = co_await show(name);
  std::shared_ptr<discovery::Registry> registry;
  co_await on_supervisor([&] {
    if (supervisor_.find(name) == nullptr || before.ready == 0) return;
    const ServiceEntry& entry = supervisor_.find(name)->entry();
    if (entry.restart_order != "start_first" && entry.health_check != kNoHealthCheck) registry = supervisor_.registry();
  });
  if (registry != nullptr) {
    const std::string trouble = co_await registry_trouble(registry, name);
    if (!trouble.empty()) {
      co_await Error::failed_precondition(
          "{} keeps running, because {} and a new instance could not register; try again later, or stop and start it",
          name, trouble);
    }
  }
  const Result<DevSettings> current = co_await supervisor_.read_secrets().result();
  const Command command = [this, &current](SupervisedService& service) {
    supervisor_.restart(service, current);
    service.resume();
    return Result<>();
  };
  co_return co_await control(name, "restarted " + name, command);
}

Task<http::Response> ProjectRoutes::scale(http::Request request) {
  const ScaleRequest wanted = co_await http::read_json<ScaleRequest>(request, kMaxScaleRequestBytes, true);
  if (wanted.reset == wanted.instances.has_value()) {
    co_await Error(Code::kInvalidArgument, R"(expected either {"instances": NUMBER} or {"reset": true})");
  }
  const std::string name = request.param("name");
  const std::string done = wanted.reset ? fmt::format("scaled {} as the project file says", name)
                                        : fmt::format("scaled {} to {}", name, *wanted.instances);
  const Command command = [wanted](SupervisedService& service) { return service.scale(wanted.instances); };
  co_return co_await control(name, done, command);
}

Task<http::Response> ProjectRoutes::tasks(http::Request request) {
  const ProjectService service = co_await show(request.param("name"));
  const std::optional<std::string> wanted = co_await request.query_param("instance");
  const auto instance = std::ranges::find_if(service.instances, [&](const ProcessStatus& one) {
    return one.registration && !one.registration->admin_address.empty() &&
           (!wanted || one.name == *wanted || one.id == *wanted);
  });
  if (instance == service.instances.end()) {
    co_await Error::not_found("{} has no {}registered instance with an admin listener", service.name,
                              wanted ? "such " : "");
  }
  const std::string address = instance->registration->admin_address;
  Result<std::string> listed = co_await supervisor_.prober().read(address, "/debug/tasks", kTaskListTimeout).result();
  if (!listed) co_return std::move(listed).error().annotate("cannot list the tasks of " + instance->name);
  co_return http::json(*std::move(listed));
}

Task<http::Response> ProjectRoutes::launch(std::string name) {
  std::optional<LaunchPlan> plan;
  co_await on_supervisor([&] {
    const SupervisedService* service = supervisor_.find(name);
    if (service != nullptr) plan = with_version(service->plan(), service->version());
  });
  if (!plan) co_await Error::not_found("{} is not in the project file", name);
  const std::shared_ptr<const DevSettings> settings = supervisor_.settings();
  co_return http::json(
      to_json(co_await blocking([&] { return launch_view(*plan, settings->project.source, settings->inherited); })));
}

Task<std::vector<dashboard::Problem>> ProjectRoutes::problems() {
  const ProjectServices all = co_await list();
  const std::string slow_since = dashboard::format_time(system_now() - kSlowStartTime);
  const std::string calm_since = dashboard::format_time(system_now() - kCalmTime);
  std::vector<dashboard::Problem> found;
  for (const ProjectService& service : all.services) {
    if (service.managed) std::ranges::move(problems_of(service, slow_since, calm_since), std::back_inserter(found));
  }
  add_limit_problems(*supervisor_.settings(), found);
  const std::optional<DevSettings> current =
      co_await blocking([this] { return settings_from_files(*supervisor_.settings()); });
  co_await on_supervisor([&] {
    std::map<std::string, std::vector<std::string>> outdated;
    if (current) outdated = supervisor_.outdated_variables(*current);
    for (const ProjectService& listed : all.services) {
      const SupervisedService* service = supervisor_.find(listed.name);
      if (service == nullptr) continue;
      for (const std::string& variable : service->outdated_released_variables())
        outdated[listed.name].push_back(variable);
    }
    for (const auto& [name, variables] : outdated) {
      found.push_back({.id = "service/secrets/" + name,
                       .title = name + " has outdated secrets",
                       .cause = fmt::format("the file for {} has changed; run skerry ctl restart {}",
                                            fmt::join(variables, ", "), name),
                       .link = "#/services/" + name,
                       .link_text = "Show the service"});
    }
  });
  co_return std::move(found);
}

Task<std::vector<dashboard::ExpectedService>> ProjectRoutes::services() {
  const ProjectServices all = co_await list();
  std::vector<dashboard::ExpectedService> expected;
  for (const ProjectService& service : all.services) {
    if (service.managed) expected.push_back({service.name, map_state_of(service), 0, service.depends_on});
  }
  co_await on_supervisor([&] {
    for (dashboard::ExpectedService& service : expected) {
      if (const SupervisedService* found = supervisor_.find(service.name)) {
        const ServiceEntry& entry = found->plan().entry;
        service.port = entry.port;
        service.may_sleep = entry.scale && entry.scale->min == 0;
      }
    }
    for (const ProjectService& service : all.services) former_.erase(service.name);
    for (const std::string& name : former_) expected.push_back({name, "removed"});
    for (const std::string& name : supervisor_.removed()) expected.push_back({name, "removed"});
  });
  co_return std::move(expected);
}

Task<std::vector<std::string>> ProjectRoutes::secrets() {
  std::set<std::string> values;
  std::vector<InstanceOptions> versions;
  co_await on_supervisor([&] {
    const std::shared_ptr<const DevSettings> settings = supervisor_.settings();
    values = secret_values_in(settings->inherited);
    for (const ServiceEntry& entry : settings->project.services) {
      const SupervisedService* service = supervisor_.find(entry.name);
      if (service == nullptr) continue;
      values.merge(secret_values_in(service->plan().instance.program.environment));
      for (const ProgramVersion& version : {service->version(), service->trial().value_or(ProgramVersion())}) {
        if (!version.variables.empty()) versions.push_back(with_version(service->plan(), version).instance);
      }
    }
  });
  for (const InstanceOptions& version : versions) {
    const auto program = co_await blocking([&version] { return version.expanded_program(); }).result();
    if (program) values.merge(secret_values_in(program->environment));
  }
  co_return std::vector<std::string>(values.begin(), values.end());
}

}  // namespace skerry::platform
