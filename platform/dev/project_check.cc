// SPDX-License-Identifier: Apache-2.0
#include "platform/dev/project_check.h"

#include <fmt/format.h>

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "platform/collector/rule_tools.h"
#include "platform/gateway/gateway.h"
#include "platform/gateway/settings.h"
#include "platform/supervisor/dev_settings.h"
#include "skerry/config/internal/references.h"
#include "skerry/discovery/registry.h"
#include "skerry/etcd/connect.h"
#include "skerry/http/resolver.h"
#include "skerry/otlp/internal/settings.h"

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

/// Such a registry may exist only where the project is deployed.
bool registry_needs_local_files(const std::string& url) {
  return url.starts_with("file:") || url.contains("_file=") || url.starts_with("kubernetes:") ||
         url.starts_with("dns:///");
}

/// The reader leaves these alone, because flags can override them.
void check_engine_addresses(ExaminedProject& examined) {
  const PlatformEntry& platform = examined.project.platform;
  const auto is_address = [](const std::string& url) { return !url.empty() && url != "none"; };
  const auto check = [&](std::string_view key, const auto& outcome) {
    if (!outcome) examined.mistakes.push_back(fmt::format("platform.{}: {}", key, outcome.error().message()));
  };
  if (const std::string url = platform.etcd.value_or(""); is_address(url))
    check("etcd", skerry::etcd::parse_endpoints(url));
  if (const std::string url = platform.registry.value_or(""); is_address(url) && !registry_needs_local_files(url)) {
    check("registry", discovery::open_registry(url));
  }
  if (const std::string url = platform.otlp.value_or(""); is_address(url)) {
    check("otlp", otlp::read_settings(url, [](const std::string&) { return std::optional<std::string>(); }));
  }
}

void check_working_directories(ExaminedProject& examined, const std::filesystem::path& folder) {
  for (std::size_t i = 0; i < examined.project.services.size(); ++i) {
    const ServiceEntry& service = examined.project.services[i];
    const std::filesystem::path path = folder / service.working_directory;
    if (std::error_code ignored; std::filesystem::is_directory(path, ignored)) continue;
    // The build may create it.
    (service.build.empty() ? examined.mistakes : examined.project.warnings)
        .push_back(fmt::format("services[{}].working_directory: {} is not a directory; create it or correct the path",
                               i, path.string()));
  }
}

void check_authority_files(ExaminedProject& examined) {
  const std::optional<MtlsSettings>& mtls = examined.project.mtls;
  if (!mtls || mtls->authority.empty()) return;
  for (const char* name : {"ca.crt", "ca.key"}) {
    const Result<std::string> text = config::internal::read_secret(mtls->authority / name);
    if (text) continue;
    examined.mistakes.push_back(
        fmt::format("platform.mtls.authority: {}; name a directory with ca.crt and ca.key", text.error().message()));
  }
}

/// Each pod has its own ports, so this is no mistake.
void warn_of_shared_ports(ProjectFile& project) {
  std::map<std::uint16_t, std::string> owners;
  for (std::size_t i = 0; i < project.services.size(); ++i) {
    const ServiceEntry& service = project.services[i];
    const auto [owner, is_first] = owners.emplace(service.port, service.name);
    if (service.port == 0 || is_first) continue;
    project.warnings.push_back(fmt::format(
        "services[{}].port: {} has the same port, so `skerry dev` cannot run both; choose another", i, owner->second));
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
  const std::filesystem::path folder = std::filesystem::absolute(path).parent_path();
  check_gateway_stages(*examined, folder);
  check_working_directories(*examined, folder);
  check_authority_files(*examined);
  check_rule_files(*examined);
  check_engine_addresses(*examined);
  warn_of_shared_ports(examined->project);
  warn_of_env_conflicts(examined->project);
  return examined;
}

}  // namespace skerry::platform
