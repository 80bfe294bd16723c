// SPDX-License-Identifier: Apache-2.0
#include "platform/deploy/stop_times.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <vector>

#include "platform/deploy/secret_references.h"
#include "platform/gateway/route_summary.h"
#include "platform/hosting/drain_timeout.h"
#include "platform/project/supervision.h"
#include "platform/settings/setting_types.h"
#include "skerry/process/internal/option_parsing.h"

namespace skerry::platform::deploy {
namespace {

using Milliseconds = std::chrono::milliseconds;

constexpr std::chrono::seconds kServiceDrainDelay{2};
// The time for the nodes to take a pod out of its Service.
constexpr std::chrono::seconds kEndpointRemovalTime{5};
constexpr const char* kDrainTimeoutVariable = "SKERRY_DRAIN_TIMEOUT";

// Of a reference, only the default is known.
std::string known_part(const std::string& written) {
  const std::optional<SecretReference> reference = find_reference(written);
  if (!reference) return written;
  return reference->fallback.starts_with(":-") ? reference->fallback.substr(2) : "";
}

Milliseconds duration_or(const std::optional<std::string>& written, Milliseconds otherwise) {
  return parse_drain_delay(known_part(written.value_or(""))).value_or(otherwise);
}

// A section that refers to secrets cannot be read as the gateway reads it.
void collect_deadlines(const json::value& value, std::vector<gateway::RouteSummary>& found) {
  if (const json::array* list = value.if_array()) {
    for (const json::value& element : *list) collect_deadlines(element, found);
  }
  if (!value.is_object()) return;
  for (const auto& member : value.get_object()) {
    collect_deadlines(member.value(), found);
    if ((member.key() != "deadline" && member.key() != "deadline_ms") || !member.value().is_string()) continue;
    const std::string text = known_part(std::string(std::string_view(member.value().get_string())));
    if (member.key() == "deadline") {
      if (const auto duration = parse_duration_setting(text)) found.emplace_back().deadline_ms = duration->count();
      continue;
    }
    std::int32_t deadline = 0;
    std::from_chars(text.data(), text.data() + text.size(), deadline);
    found.emplace_back().deadline_ms = deadline;
  }
}

Milliseconds time_for_deadlines(const Plan& plan) {
  std::vector<gateway::RouteSummary> routes;
  collect_deadlines(plan.at("/gateway"), routes);
  return drain_timeout_for(routes);
}

std::chrono::seconds longest_deadline_in(const json::value& value) {
  std::vector<gateway::RouteSummary> routes;
  collect_deadlines(value, routes);
  Milliseconds longest{0};
  for (const gateway::RouteSummary& route : routes) longest = std::max(longest, Milliseconds(route.deadline_ms));
  return std::chrono::ceil<std::chrono::seconds>(longest);
}

Milliseconds shared_drain_timeout(const Plan& plan, Milliseconds otherwise) {
  const auto given = plan.shared_env.find(kDrainTimeoutVariable);
  return given == plan.shared_env.end() ? otherwise : duration_or(given->second, otherwise);
}

}  // namespace

std::chrono::seconds knative_timeout(const Plan& plan, const ServiceEntry& service) {
  std::chrono::seconds timeout =
      std::clamp(longest_deadline_in(plan.at("/gateway")), kUsualKnativeTimeout, kMaxKnativeTimeout);
  const json::array* routes = plan.at("/gateway/routes").if_array();
  if (routes == nullptr) return timeout;
  for (const json::value& route : *routes) {
    json::value whole = plan.at("/gateway/defaults");
    merge_json(whole, route);
    if (json_text(whole).contains(fmt::format(R"("service":"{}")", service.name)))
      timeout = std::max(timeout, longest_deadline_in(whole));
  }
  return timeout;
}

void let_service_finish(const Plan& plan, const ServiceEntry& service, Pod& pod) {
  const Supervision supervision = supervision_of(plan.project, service);
  const Milliseconds drain = supervision.drain_timeout_behind(time_for_deadlines(plan));
  if (Plan::uses_library(service)) {
    pod.set("SKERRY_DRAIN_DELAY", fmt::format("{}s", kServiceDrainDelay.count()));
    pod.set(kDrainTimeoutVariable, fmt::format("{}ms", drain.count()));
    pod.allow_for_stop(duration_or(plan.variable_of(service, "SKERRY_DRAIN_DELAY"), kServiceDrainDelay) +
                       duration_or(plan.variable_of(service, kDrainTimeoutVariable), drain) +
                       supervision.sidecar_stop_timeout);
    return;
  }
  if (service.health_check != kNoHealthCheck) {
    pod.add(from_pattern("{lifecycle: {preStop: {sleep: {seconds: $0}}}}", kEndpointRemovalTime.count()));
  }
  pod.allow_for_stop(kEndpointRemovalTime + drain);
}

void let_gateway_finish(const Plan& plan, Pod& pod) {
  pod.allow_for_stop(kGatewayDrainDelay + shared_drain_timeout(plan, time_for_deadlines(plan)));
}

void let_triggers_finish(const Plan& plan, Pod& pod) {
  for (const events::internal::Trigger& trigger : plan.triggers) pod.allow_for_stop(trigger.timeout);
}

}  // namespace skerry::platform::deploy
