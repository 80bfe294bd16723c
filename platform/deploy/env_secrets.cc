// SPDX-License-Identifier: Apache-2.0
#include "platform/deploy/env_secrets.h"

#include <utility>

#include "platform/deploy/secret_references.h"
#include "platform/settings/project_source.h"
#include "skerry/base/encoding.h"

namespace skerry::platform::deploy {

std::string env_secret_name(const Plan& plan, const ServiceEntry& service) {
  return plan.options.secret + "-" + service.name + "-env";
}

Result<> plan_env_secrets(Plan& plan) {
  const Result<ProjectSource> source = read_project_source(plan.options.project_file);
  if (!source) return fail(source.error());
  plan.manifests.clear();
  for (const ServiceEntry& service : plan.project.services) {
    if (service.env_files.empty()) continue;
    Result<Variables> variables = read_env_files(service.env_files, plan.folder, source->variables);
    if (!variables) return fail(std::move(variables));
    const Variables own = pairs_of(plan.at(plan.pointer_to(service) + "/env"));
    json::object data;
    for (const auto& [name, value] : *variables) {
      if (own.contains(name) || (name == "PORT" && !service.command.empty())) continue;
      // These two decide about volumes and roles.
      if (plan.workloads[service.name].contains(name) || name == "SKERRY_DATABASE" || name == "SKERRY_REGISTRY") {
        return fail(Error::invalid_argument(
            "the env_file of {} sets {}, which the manifests set or depend on; move it to the service's env",
            service.name, name));
      }
      data[name] = base64_encode(value);
    }
    plan.add("v1", "Secret", env_secret_name(plan, service), from_pattern("{data: $0}", data));
  }
  if (plan.manifests.empty()) return fail(Error::invalid_argument("--env-secrets: no service has an env_file"));
  return {};
}

}  // namespace skerry::platform::deploy
