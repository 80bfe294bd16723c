// SPDX-License-Identifier: Apache-2.0
#include "platform/dev/project_check.h"

#include <fmt/format.h>

#include <filesystem>
#include <memory>
#include <utility>
#include <vector>

#include "platform/collector/rule_tools.h"
#include "platform/gateway/gateway.h"
#include "platform/gateway/settings.h"
#include "platform/supervisor/dev_settings.h"
#include "skerry/http/resolver.h"

namespace skerry::platform {
namespace {

Result<> build_gateway(gateway::GatewayOptions options, std::vector<gateway::Route> routes) {
  options.routes = std::move(routes);
  const auto made = gateway::Gateway::make(std::move(options));
  return made ? Result<>() : fail(made.error());
}

void check_gateway_stages(ExaminedProject& examined, const std::string& folder) {
  std::vector<std::string>& mistakes = examined.mistakes;
  Result<gateway::GatewayOptions> options = gateway::read_settings(examined.project.gateway, {.folder = folder});
  if (!options) return mistakes.push_back(options.error().message());
  options->resolver = std::make_shared<http::StaticResolver>();
  const std::vector<gateway::Route> routes = std::exchange(options->routes, {});
  const Result<> whole = build_gateway(*options, routes);
  if (whole) return;
  // Building stops at the first mistake, so the routes are tried one by one.
  const std::size_t before = mistakes.size();
  const bool is_about_routes = build_gateway(*options, {}).has_value();
  for (std::size_t i = 0; is_about_routes && i < routes.size(); ++i) {
    const Result<> built = build_gateway(*options, {routes[i]});
    if (!built) mistakes.push_back(fmt::format("gateway.routes[{}]: {}", i, built.error().message()));
  }
  if (mistakes.size() == before) mistakes.push_back("gateway: " + whole.error().message());
}

void check_rule_files(ExaminedProject& examined) {
  const auto refuse = [&](const Error& error) {
    examined.mistakes.push_back("telemetry.alerts.rule_files: " + error.message());
  };
  const Result<std::vector<std::string>> files = collector::list_rule_files(examined.project.telemetry.alerts);
  if (!files) return refuse(files.error());
  for (const std::string& file : *files) {
    if (const Result<std::size_t> count = collector::check_rule_file(file); !count) refuse(count.error());
  }
}

/// These are no mistakes, because `skerry deploy` accepts them.
void warn_of_env_conflicts(ProjectFile& project) {
  for (std::size_t i = 0; i < project.services.size(); ++i) {
    for (const auto& [name, value] : project.services[i].env) {
      const std::string_view conflict = env_conflict(project.platform, project.services[i], name, value);
      if (conflict.empty()) continue;
      project.warnings.push_back(fmt::format("services[{}].env.{}: `skerry dev` refuses this: {}", i, name, conflict));
    }
  }
}

}  // namespace

Result<ExaminedProject> check_project(const std::string& path) {
  Result<ExaminedProject> examined = examine_project_file(path);
  if (!examined) return examined;
  check_gateway_stages(*examined, std::filesystem::absolute(path).parent_path());
  check_rule_files(*examined);
  warn_of_env_conflicts(examined->project);
  return examined;
}

}  // namespace skerry::platform
