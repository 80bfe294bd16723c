// SPDX-License-Identifier: Apache-2.0
#include "platform/hosting/registry_access.h"

#include <boost/json/value.hpp>

#include <utility>

#include "skerry/config/yaml.h"
#include "skerry/discovery/health_checker.h"
#include "skerry/process/options.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform {

Result<std::shared_ptr<discovery::Registry>> open_instance_registry(const std::string& url,
                                                                    discovery::RegistryOptions options) {
  options.environment = process_variable;
  options.parse_file = config::parse_yaml;
  Result<std::shared_ptr<discovery::Registry>> registry = discovery::open_registry(url, std::move(options));
  if (!registry) return fail(std::move(registry).error().annotate("--registry"));
  return registry;
}

std::string absolute_registry_url(const std::string& url, const std::filesystem::path& folder) {
  for (const std::string_view scheme : {"file://", "file:"}) {
    if (!url.starts_with(scheme) || url == scheme) continue;
    std::error_code ignored;
    return "file:" + std::filesystem::absolute(folder / url.substr(scheme.size()), ignored).string();
  }
  return url;
}

std::function<void(const Result<>&)> log_registry_outages(std::string url) {
  return [url = std::move(url), failing = std::make_shared<bool>(false)](const Result<>& state) {
    if (std::exchange(*failing, !state) == !state) return;
    if (state) return log::info("the registry is reachable again", {{"registry", url}});
    log::warning("the registry is unreachable", {{"registry", url}, {"error", state.error().message()}});
  };
}

Task<> check_health_beside(std::shared_ptr<discovery::Directory> directory, std::shared_ptr<net::TlsClient> tls,
                           std::string host_zone) {
  discovery::HealthCheckerOptions options{.tls = std::move(tls), .host_zone = std::move(host_zone)};
  options.on_result = [](const discovery::Instance& instance, bool healthy, const std::string& reason) {
    if (healthy) {
      log::info("instance is healthy", {{"target", instance.service}, {"id", instance.id}, {"reason", reason}});
    } else {
      log::warning("instance is unhealthy", {{"target", instance.service}, {"id", instance.id}, {"reason", reason}});
    }
  };
  const Result<> ended = co_await discovery::run_health_checks(std::move(directory), std::move(options)).result();
  if (ended) co_return;
  log::warning("this process runs no health checks; they need write access to /skerry/discovery/ and /skerry/health/",
               {{"error", ended.error().message()}});
}

}  // namespace skerry::platform
