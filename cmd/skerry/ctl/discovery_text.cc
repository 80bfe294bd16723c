// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/discovery_text.h"

#include <boost/json/value.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>
#include <set>

#include "cmd/skerry/ctl/text_table.h"

#include "platform/operations/printable_text.h"

namespace skerry::cmd {
namespace {

struct ServiceSummary {
  std::string name;
  std::size_t instances = 0;
  std::size_t healthy = 0;
  std::size_t drained = 0;
  std::vector<std::string> versions;
  discovery::BalancingPolicy balancing;
};
BOOST_DESCRIBE_STRUCT(ServiceSummary, (), (name, instances, healthy, drained, versions, balancing))

std::string filled_cell(const std::string& text) { return text.empty() ? "-" : text; }

std::string instance_state(const discovery::Instance& instance) {
  if (instance.status.drained) return "drained";
  if (!instance.status.healthy) return "unhealthy";
  return instance.weight == 0 ? "drained" : "healthy";
}

std::string instance_health(const discovery::Instance& instance) {
  return instance.status.health_reason.empty() && instance.check
             ? "not checked yet; see `skerry ctl instances check --help`"
             : instance.status.health_reason;
}

boost::json::value instance_json(const discovery::Instance& instance) {
  boost::json::value value = parse_json_value(to_json(instance)).value_or(boost::json::object());
  boost::json::object& fields = value.get_object();
  fields.emplace("zone", "");
  fields.emplace("tags", boost::json::array());
  fields["state"] = instance_state(instance);
  fields["persistent"] = instance.status.persistent;
  fields["healthy"] = instance.status.healthy;
  fields["health_reason"] = instance.status.health_reason;
  fields["drained"] = instance.status.drained;
  fields["drain_reason"] = instance.status.drain_reason;
  return value;
}

std::string instances_json(const std::vector<discovery::Instance>& instances) {
  boost::json::array all;
  for (const discovery::Instance& instance : instances) all.push_back(instance_json(instance));
  return json_text(all);
}

discovery::BalancingPolicy policy_in(const discovery::RegistryListing& listing, const std::string& service) {
  const auto at = listing.policies.find(service);
  return at == listing.policies.end() ? discovery::BalancingPolicy() : at->second;
}

}  // namespace

std::string policy_text(const discovery::BalancingPolicy& policy) {
  std::string text = to_json(policy.algorithm);
  std::erase(text, '"');
  if (policy.algorithm == discovery::Algorithm::kConsistentHash) {
    text += " by " + (policy.hash_header.empty() ? "" : "header " + policy.hash_header + " or ") + "baggage " +
            policy.hash_key;
  }
  if (policy.same_zone_first) text += ", same zone first";
  if (policy.slow_start_ms > 0) text += fmt::format(", slow start {} ms", policy.slow_start_ms);
  if (policy.panic_threshold > 0) text += fmt::format(", panic below {} %", policy.panic_threshold);
  return platform::one_line(text);
}

std::string services_text(const discovery::RegistryListing& listing, bool json) {
  std::vector<ServiceSummary> services;
  for (const discovery::Instance& instance : listing.instances) {
    if (services.empty() || services.back().name != instance.service) {
      services.push_back({.name = instance.service, .balancing = policy_in(listing, instance.service)});
    }
    ServiceSummary& service = services.back();
    ++service.instances;
    if (instance.status.healthy) ++service.healthy;
    if (instance_state(instance) == "drained") ++service.drained;
    const auto place = std::ranges::lower_bound(service.versions, instance.version);
    if (!instance.version.empty() && (place == service.versions.end() || *place != instance.version)) {
      service.versions.insert(place, instance.version);
    }
  }
  if (json) return fmt::format("{{\"services\":{}}}\n", to_json(services));
  TextTable table({"SERVICE", "INSTANCES", "HEALTHY", "DRAINED", "VERSIONS", "BALANCING"});
  for (const ServiceSummary& service : services) {
    table.add({service.name, std::to_string(service.instances), std::to_string(service.healthy),
               std::to_string(service.drained), filled_cell(fmt::format("{}", fmt::join(service.versions, ","))),
               policy_text(service.balancing)});
  }
  return table.empty() ? "no services\n" : table.text();
}

std::string service_text(const std::string& service, const discovery::RegistryListing& listing, bool json) {
  const discovery::BalancingPolicy policy = policy_in(listing, service);
  if (json) {
    return fmt::format("{{\"name\":{},\"balancing\":{},\"instances\":{}}}\n", to_json(service), to_json(policy),
                       instances_json(listing.instances));
  }
  return fmt::format("{}: {}\n\n{}", platform::one_line(service), policy_text(policy),
                     instances_text(listing.instances, false));
}

std::string instances_text(const std::vector<discovery::Instance>& instances, bool json) {
  if (json) return fmt::format("{{\"instances\":{}}}\n", instances_json(instances));
  TextTable table({"SERVICE", "ID", "ADDRESS", "VERSION", "ZONE", "WEIGHT", "TAGS", "STATE", "REASON"});
  for (const discovery::Instance& instance : instances) {
    table.add({instance.service, instance.id, instance.address, filled_cell(instance.version),
               filled_cell(instance.zone), std::to_string(instance.weight),
               filled_cell(fmt::format("{}", fmt::join(instance.tags, ","))), instance_state(instance),
               filled_cell(instance.status.drained ? instance.status.drain_reason : instance_health(instance))});
  }
  return table.empty() ? "no instances\n" : table.text();
}

std::string instance_text(const discovery::Instance& instance, bool json) {
  if (json) return json_text(instance_json(instance)) + "\n";
  std::string text;
  const auto add = [&text](std::string_view label, const std::string& value) {
    if (!value.empty())
      text +=
          fmt::format("{:<10}{}\n", label,
                      platform::is_plain_text(value) && !value.contains('\n') ? value : platform::escaped_bytes(value));
  };
  add("service", instance.service);
  add("id", instance.id);
  add("address", instance.address);
  add("admin", instance.admin_address);
  add("kind", instance.status.persistent ? "persistent" : "ephemeral");
  add("state", instance_state(instance));
  add("drain", instance.status.drain_reason);
  add("health", instance_health(instance));
  add("check", instance.check ? to_json(*instance.check) : "");
  add("version", instance.version);
  add("zone", instance.zone);
  add("weight", std::to_string(instance.weight));
  add("tags", fmt::format("{}", fmt::join(instance.tags, ", ")));
  add("started", instance.started_at);
  for (const auto& [key, value] : instance.metadata) add("metadata", fmt::format("{}={}", key, value));
  return text;
}

}  // namespace skerry::cmd
