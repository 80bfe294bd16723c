// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/host_mode.h"

#include <algorithm>

#include "platform/project/sidecar_entry.h"
#include "skerry/auth/internal/service_token.h"
#include "skerry/discovery/internal/endpoint_pool.h"
#include "skerry/http/uri.h"
#include "skerry/net/address.h"
#include "skerry/process/internal/shared_host.h"

namespace skerry::platform {
namespace {

constexpr std::size_t kMaxHostNameBytes = 64;
// A lost host's partitions wait this long. Kafka's default minimum is 6 s.
constexpr const char* kHostSessionTimeoutMs = "8000";

bool is_host_name(std::string_view name) {
  constexpr std::string_view kAllowed = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.-";
  return !name.empty() && name.size() <= kMaxHostNameBytes && name.front() != '.' &&
         name.find_first_not_of(kAllowed) == std::string_view::npos;
}

bool is_elsewhere(const std::string& url) {
  const Result<http::Uri> parsed = http::Uri::parse(url.substr(0, url.find(',')));
  if (!parsed || parsed->host == "localhost") return false;
  const Result<net::Address> address = net::Address::from_ip(parsed->host, 0);
  return !address || !address->is_loopback();
}

// Empty if there is none. Programs and commands show only when they run whether they use events.
std::string first_use_of_events(const ProjectFile& project) {
  if (!project.triggers.empty()) return "a trigger reads " + project.triggers.front().topic;
  for (const ServiceEntry& service : project.services) {
    if (!sidecar_subscriptions(service).empty()) return service.name + " subscribes to events";
    if (service.scale && service.scale->lag) return service.name + " scales by lag";
  }
  std::error_code ignored;
  const boost::json::value* routes = project.gateway.find_pointer("/routes", ignored);
  const auto publishes = [](const auto& route) { return route.is_object() && route.get_object().contains("publish"); };
  const bool has_route = routes != nullptr && routes->is_array() && std::ranges::any_of(routes->get_array(), publishes);
  return has_route ? "a route of the gateway publishes events" : "";
}

bool lacks_token(const DevSettings& settings) {
  return internal::service_token_in(variable_in(settings.inherited, internal::kServiceTokenVariable)).empty();
}

std::string token_advice() {
  return fmt::format("the hosts need a common secret; give all the same {}, such as from `openssl rand -hex 32`",
                     internal::kServiceTokenVariable);
}

// Empty if there is none.
std::string obstacle_to_sharing(const DevSettings& settings) {
  const DevOptions& options = settings.options;
  const PlatformEntry& platform = settings.project.platform;
  const Result<net::Address> address = net::Address::from_ip(options.host_address, 0);
  if (!address || address->ip() == "0.0.0.0" || address->ip() == "::")
    return fmt::format("expected the IP address at which the other hosts reach this one, got '{}'",
                       options.host_address);
  if (!is_host_name(options.host_name)) {
    return fmt::format(
        "'{}' cannot be this host's name; pass --host-name with up to {} letters, digits, dots and dashes",
        options.host_name, kMaxHostNameBytes);
  }
  if (!platform.etcd) return "each host would have its own registry; set platform.etcd to one that all reach";
  if (address->is_loopback() && is_elsewhere(*platform.etcd))
    return options.host_address +
           " is loopback, where no other host reaches this one; give its address in their network";
  if (const std::string use = first_use_of_events(settings.project); !platform.kafka && !use.empty())
    return fmt::format("{}, and {}", use, internal::kUnsharedBrokerReason);
  if (platform.database && (platform.database->starts_with("sqlite:") || !platform.database->contains("://")))
    return "hosts cannot share a SQLite database; set platform.database to a server";
  // On loopback, no port can be reached from another machine.
  if (lacks_token(settings) && !address->is_loopback()) return token_advice();
  for (const ServiceEntry& service : settings.project.services) {
    if (service.slots > 0) return service.name + " has slots, and each host would keep its own data for every slot";
  }
  return {};
}

void warn_of_ports(ProjectFile& project, const std::string& ip) {
  if (!project.mtls) {
    project.warnings.push_back(
        fmt::format("whoever reaches {} can call the services; keep that network private, or set platform.mtls", ip));
  }
  const auto names_loopback = [](const std::string& word) { return word.contains("127.0.0.1:$"); };
  for (const ServiceEntry& service : project.services) {
    if (service.sidecar || std::ranges::none_of(service.command, names_loopback)) continue;
    project.warnings.push_back(fmt::format("{} is called at {}, but its command names 127.0.0.1; write ${} there",
                                           service.name, ip, internal::kHostAddressVariable));
  }
}

}  // namespace

std::string service_ip(const DevOptions& options) {
  return options.host_address.empty() ? "127.0.0.1" : options.host_address;
}

std::string host_zone(const DevOptions& options) {
  return options.host_address.empty() ? "" : std::string(discovery::kHostZonePrefix) + options.host_name;
}

bool has_unshared_broker(const DevSettings& settings) {
  return !settings.options.host_address.empty() && !settings.project.platform.kafka;
}

Result<> apply_host_mode(DevSettings& settings) {
  ProjectFile& project = settings.project;
  if (settings.options.host_address.empty()) {
    if (settings.options.is_production && is_elsewhere(project.platform.etcd.value_or("")) &&
        !settings.inherited.contains("SKERRY_LISTEN")) {
      project.warnings.emplace_back(
          "the services register 127.0.0.1 in a registry elsewhere; if other machines use it too, pass --host-address");
    }
    return {};
  }
  if (const std::string obstacle = obstacle_to_sharing(settings); !obstacle.empty())
    return fail(Error::failed_precondition("--host-address: {}", obstacle));
  if (lacks_token(settings)) project.warnings.push_back(token_advice());
  project.platform.kafka_properties.try_emplace("session.timeout.ms", kHostSessionTimeoutMs);
  for (ServiceEntry& service : project.services) {
    if (service.zone.empty()) service.zone = host_zone(settings.options);
  }
  warn_of_ports(project, settings.options.host_address);
  return {};
}

void add_host_variables(Environment& environment, const DevOptions& options, const ServiceEntry& service) {
  const bool is_plain_command = !service.command.empty() && !service.sidecar;
  if (is_plain_command) environment.try_emplace("HOST", service_ip(options));
  if (options.host_address.empty()) return;
  environment[internal::kHostAddressVariable] = options.host_address;
  if (is_plain_command) return;
  for (const char* name : {"SKERRY_LISTEN", "SKERRY_ADMIN"})
    environment.try_emplace(name, net::HostPort{options.host_address, 0}.to_string());
}

}  // namespace skerry::platform
