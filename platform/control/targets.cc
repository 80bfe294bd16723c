// SPDX-License-Identifier: Apache-2.0
#include "platform/control/targets.h"

#include <mutex>
#include <optional>
#include <vector>

#include "platform/dev/dev_finder.h"
#include "platform/hosting/endpoints_file.h"
#include "platform/hosting/port_access.h"
#include "platform/hosting/registry_access.h"
#include "platform/hosting/service_login.h"
#include "skerry/auth/internal/port_guard.h"
#include "skerry/auth/internal/service_token.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/etcd/connect.h"
#include "skerry/process/options.h"
#include "skerry/process/tls_files.h"

namespace skerry::platform {

// Commands change data, so a platform is chosen only if it is the one that belongs to the current directory.
Result<std::filesystem::path> data_directory_of(const CtlOptions& options) {
  if (options.data != kDefaultDataDirectory || read_endpoints(options.data)) return options.data;
  const std::vector<RunningDev> running = list_running_devs();
  if (running.empty()) return options.data;
  std::error_code ignored;
  const std::vector<RunningDev> near = devs_near(running, std::filesystem::current_path(ignored));
  if (near.size() == 1) {
    static std::once_flag said;
    std::call_once(said, [&near] { print_to(stderr, "using --data {}\n", near.front().data.string()); });
    return near.front().data;
  }
  std::string choices;
  for (const RunningDev& dev : near.empty() ? running : near) choices += "\n  --data " + dev.data.string();
  return fail(Error::not_found("{} in this directory; choose one of:{}",
                               near.empty() ? "no platform is running" : "several platforms are running", choices));
}

namespace {

struct LocalPlatform {
  std::filesystem::path data;
  Endpoints endpoints;
};

// A stored token is only for the platform that stored it, so an address that the user has `given` must be its `part`.
std::optional<LocalPlatform> local_platform(const CtlOptions& options, std::string given,
                                            std::string Endpoints::* part) {
  const std::filesystem::path data = given.empty() ? data_directory_of(options).value_or(options.data) : options.data;
  Result<Endpoints> endpoints = read_endpoints(data);
  constexpr std::string_view kLocalhost = "localhost:";
  if (given.contains(kLocalhost)) given.replace(given.find(kLocalhost), kLocalhost.size(), "127.0.0.1:");
  if (!endpoints || (!given.empty() && given != (*endpoints).*part)) return std::nullopt;
  return LocalPlatform{data, *std::move(endpoints)};
}

Result<std::string> address_of_part(const CtlOptions& options, std::string_view option, const std::string& given,
                                    std::string Endpoints::* part) {
  if (given == kNone) return fail(Error::invalid_argument("{}: expected an address, got \"none\"", option));
  if (!given.empty()) {
    // "localhost" may also lead to ::1, where another program would get the token. A certificate needs the name.
    const std::optional<LocalPlatform> local = local_platform(options, given, part);
    return local && !given.starts_with("https:") ? local->endpoints.*part : given;
  }
  Result<std::filesystem::path> data = data_directory_of(options);
  if (!data) return fail(std::move(data));
  Result<Endpoints> endpoints = read_endpoints(*data);
  if (endpoints && !((*endpoints).*part).empty()) return (*endpoints).*part;
  if (endpoints)
    return fail(Error::not_found("{} does not list this address; pass {}", (*data / kEndpointsFile).string(), option));
  if (endpoints.error().code() != Code::kNotFound) return fail(std::move(endpoints));
  return fail(
      Error::not_found("no platform is running with the data directory {}: start `skerry dev` or `skerry run`, "
                       "set its directory with --data, or pass {}",
                       data->string(), option));
}

Result<std::string> registry_user_of(const CtlOptions& options) {
  std::string given = process_variable("SKERRY_ETCD_USER").value_or("");
  if (!given.empty()) return given;
  const std::optional<LocalPlatform> local = local_platform(options, options.etcd, &Endpoints::etcd);
  if (!local || local->endpoints.etcd_needs_login != true) return given;
  Result<std::string> token = read_service_token(local->data);
  if (!token) return token;
  return registry_login(*token);
}

}  // namespace

Result<std::string> broker_of(const CtlOptions& options) {
  return address_of_part(options, "--kafka", options.kafka, &Endpoints::kafka);
}

Result<skerry::kafka::Properties> broker_properties_of(const CtlOptions& options) {
  Result<skerry::kafka::Properties> given =
      skerry::kafka::load_properties({.file = options.kafka_config, .assignments = options.kafka_properties});
  if (!given || given->contains("security.protocol")) return given;
  const std::optional<LocalPlatform> local = local_platform(options, options.kafka, &Endpoints::kafka);
  if (!local || local->endpoints.kafka_needs_login != true) return given;
  Result<std::string> token = read_service_token(local->data);
  if (!token) return fail(std::move(token));
  return with_broker_login(*std::move(given), *token);
}

std::string service_token_of(const CtlOptions& options) {
  std::string given = internal::service_token_in(process_variable(internal::kServiceTokenVariable));
  if (!given.empty() || !options.registry.empty()) return given;
  const std::optional<LocalPlatform> local = local_platform(options, options.etcd, &Endpoints::etcd);
  // A service that needs the token says so.
  return local ? read_service_token(local->data).value_or("") : given;
}

Result<std::string> gateway_admin_of(const CtlOptions& options, const std::string& admin) {
  return address_of_part(options, "--admin", admin, &Endpoints::admin);
}

Result<std::string> collector_of(const CtlOptions& options, const std::string& collector) {
  Result<std::string> url = address_of_part(options, "--collector", collector, &Endpoints::trace_query);
  if (url && !url->contains("://")) url->insert(0, "http://");
  if (url && url->ends_with('/')) url->pop_back();
  return url;
}

std::string shared_token(const CtlOptions& options, const std::string& address) {
  if (!address.empty() || !process_variable("SKERRY_DASHBOARD").value_or("").empty()) return {};
  return dashboard_of(options, {}).value_or(DashboardTarget()).token;
}

http::Headers collector_headers(const CtlOptions& options, const std::string& collector) {
  http::Headers headers;
  // With an unfit token, the port says that it needs one.
  std::string token = token_in_variable(kQueryTokenVariable).value_or("");
  if (token.empty()) token = shared_token(options, collector);
  if (!token.empty()) headers.add_validated("authorization", "Bearer " + token);
  return headers;
}

Result<DashboardTarget> dashboard_of(const CtlOptions& options, const std::string& dashboard) {
  const std::string given = dashboard.empty() ? process_variable("SKERRY_DASHBOARD").value_or("") : dashboard;
  Result<std::string> token = token_in_variable(kDashboardTokenVariable);
  if (!token) return fail(std::move(token));
  CtlOptions found = options;
  // A stored token is only for the dashboard that stored it.
  if (given.empty()) {
    Result<std::filesystem::path> data = data_directory_of(options);
    if (!data) return fail(std::move(data));
    found.data = *std::move(data);
    const std::filesystem::path file = found.data / "dashboard" / kTokenFile;
    const auto stored = read_file(file, 2 * auth::internal::kMaxPortTokenBytes);
    if (token->empty() && stored) token = auth::internal::parse_port_token(*stored, file.string());
    if (!token) return fail(std::move(token));
  }
  Result<std::string> url = address_of_part(found, "--dashboard", given, &Endpoints::dashboard);
  if (!url) return fail(std::move(url));
  if (!url->contains("://")) url->insert(0, "http://");
  if (url->ends_with('/')) url->pop_back();
  return DashboardTarget{*std::move(url), *std::move(token)};
}

Result<> find_config_centre(CtlOptions& options, std::string& centre) {
  if (!centre.empty() || !options.etcd.empty()) return {};
  Result<std::filesystem::path> data = data_directory_of(options);
  if (!data) return fail(std::move(data));
  options.data = *std::move(data);
  if (const auto endpoints = read_endpoints(options.data)) centre = endpoints->config.value_or("");
  return {};
}

Result<std::shared_ptr<skerry::etcd::Client>> registry_of(const CtlOptions& options) {
  Result<std::string> url = address_of_part(options, "--etcd", options.etcd, &Endpoints::etcd);
  if (!url) return fail(std::move(url));
  auto tls = make_etcd_tls_client({.ca = options.etcd_ca, .cert = options.etcd_cert, .key = options.etcd_key});
  if (!tls) return fail(std::move(tls));
  Result<std::string> user = registry_user_of(options);
  if (!user) return fail(std::move(user));
  Result<std::shared_ptr<skerry::etcd::Client>> client =
      skerry::etcd::connect({.endpoints = {*url}, .tls = *tls, .user = *user});
  if (!client) return fail(std::move(client).error().annotate("--etcd"));
  return client;
}

Result<std::shared_ptr<discovery::Registry>> instance_registry_of(const CtlOptions& options) {
  CtlOptions found = options;
  if (found.registry.empty() && found.etcd.empty()) {
    Result<std::filesystem::path> data = data_directory_of(options);
    if (!data) return fail(std::move(data));
    found.data = *std::move(data);
    if (const Result<Endpoints> endpoints = read_endpoints(found.data)) {
      found.registry = endpoints->registry.value_or("");
      found.etcd = endpoints->etcd;
    }
  }
  auto tls = make_etcd_tls_client({.ca = options.etcd_ca, .cert = options.etcd_cert, .key = options.etcd_key});
  if (!tls) return fail(std::move(tls));
  discovery::RegistryOptions access{.etcd_tls = *tls, .etcd_user = process_variable("SKERRY_ETCD_USER").value_or("")};
  if (found.registry.empty() || (!found.etcd.empty() && found.etcd != kNone)) {
    Result<std::shared_ptr<skerry::etcd::Client>> client = registry_of(found);
    if (!client) return fail(std::move(client));
    access.etcd = *std::move(client);
  }
  return open_instance_registry(found.registry, std::move(access));
}

}  // namespace skerry::platform
