// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator/run/blueprint.h"

#include <boost/json/serialize.hpp>

#include <algorithm>

#include "platform/project/project_file.h"
#include "skerry/config/yaml.h"

namespace skerry::platform::simulator {
namespace {

// The simulated network has 254 addresses.
constexpr int kMaxInstances = 240;

Result<> apply_project_file(Blueprint& system) {
  Result<ProjectFile> project = read_project_file(system.options.project_file);
  if (!project) return fail(std::move(project));
  system.gateway = project->gateway;
  for (auto& [name, set_up, options] : system.services) {
    const auto entry = std::ranges::find(project->services, name, &ServiceEntry::name);
    if (entry == project->services.end()) continue;
    if (!options.instances) options.instances = std::max(static_cast<int>(entry->instances), 1);
    options.environment.insert(entry->env.begin(), entry->env.end());
    if (entry->slots > 0) options.environment.emplace("SKERRY_SLOTS", std::to_string(*options.instances));
    if (options.config.empty() && entry->config.is_object()) options.config = boost::json::serialize(entry->config);
  }
  return {};
}

Result<> check_services(Blueprint& system) {
  std::set<std::string> names;
  std::int64_t instances = 0;
  for (auto& [name, set_up, options] : system.services) {
    if (Result<> named = check_service_name("service()", name); !named) return named;
    if (name.starts_with('_') || !names.insert(name).second)
      return fail(Error::invalid_argument("the name {} is taken; give each service its own", name));
    options.instances = options.instances.value_or(1);
    if (!set_up || *options.instances < 1 || options.workers < 1)
      return fail(Error::invalid_argument("{} needs a set_up function, and at least one instance and worker", name));
    instances += std::int64_t{*options.instances} * (system.releases.contains(name) ? 2 : 1);
  }
  if (instances < 1 || instances > kMaxInstances)
    return fail(Error::invalid_argument("a system needs 1 to {} instances, and has {}; see service()", kMaxInstances,
                                        instances));
  for (const auto& [name, next] : system.releases) {
    if (!names.contains(name) || !next)
      return fail(
          Error::invalid_argument("release(\"{}\") needs a service() of that name, and a set_up function", name));
  }
  return {};
}

}  // namespace

Result<Blueprint> make_blueprint(const sim::SystemParts& parts) {
  Blueprint system{parts};
  const sim::SystemOptions& options = parts.options;
  if (!options.project_file.empty()) {
    if (Result<> applied = apply_project_file(system); !applied) return fail(std::move(applied));
  }
  if (!options.gateway.empty()) {
    Result<boost::json::value> settings = config::parse_yaml_as_strings(options.gateway);
    if (!settings) return fail(std::move(settings).error().annotate("SystemOptions::gateway"));
    system.gateway = *std::move(settings);
  }
  if (Result<> checked = check_services(system); !checked) return fail(std::move(checked));
  if (system.users.empty()) return fail(Error::invalid_argument("the system has no workload; call users()"));
  const std::chrono::milliseconds run_timeout = options.run_timeout;
  const auto [least, most] = std::minmax(
      {options.call_timeout, options.workload_timeout, options.settle_timeout, options.max_fault_time, run_timeout});
  if (least.count() <= 0 || options.arrival_interval.count() < 0 || most > std::chrono::days(365))
    return fail(Error::invalid_argument("the times in SystemOptions must be positive, and at most a year"));
  return system;
}

}  // namespace skerry::platform::simulator
