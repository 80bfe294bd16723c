// SPDX-License-Identifier: Apache-2.0
#include "platform/project/supervision.h"

#include <algorithm>

#include "platform/project/project_file.h"
#include "platform/project/sidecar_entry.h"
#include "platform/project/sidecar_settings.h"
#include "platform/settings/setting_types.h"
#include "skerry/process/internal/option_parsing.h"

namespace skerry::platform {
namespace {

std::optional<std::chrono::milliseconds> supervision_duration(const std::string& text) {
  if (text == "0") return std::chrono::milliseconds(0);
  const Result<std::chrono::milliseconds> duration = parse_duration_setting(text);
  if (!duration || *duration > kMaxDrainDelay) return std::nullopt;
  return *duration;
}

std::chrono::milliseconds sidecar_timeout(const ServiceEntry& service, std::string_view option,
                                          std::chrono::milliseconds otherwise) {
  if (!service.sidecar) return {};
  const auto given = parse_duration_setting(sidecar_option(service, option));
  return given.value_or(otherwise);
}

// Two processes cannot listen on it at once.
bool has_fixed_port(const ServiceEntry& service) {
  const std::string api_port = sidecar_option(service, "--api-port");
  return service.port != 0 || (!api_port.empty() && api_port != "0");
}

}  // namespace

// Any route may lead to the service, through other services.
std::chrono::milliseconds Supervision::drain_timeout_behind(std::chrono::milliseconds gateway) const {
  return drain_timeout.value_or(std::min<std::chrono::milliseconds>(std::max(gateway, longest_call), kMaxDrainDelay));
}

Result<> check_supervision(const ServiceEntry& service) {
  const std::string& order = service.restart_order;
  if (!order.empty() && order != "start_first" && order != "stop_first") {
    return fail(invalid_field("restart_order", "expected start_first or stop_first"));
  }
  if (order == "start_first" && has_fixed_port(service)) {
    return fail(invalid_field("restart_order",
                              "two instances cannot share a fixed port; give this service "
                              "restart_order: stop_first, or let it listen on $PORT"));
  }
  for (const auto& [key, text] : {std::pair("unresponsive_timeout", &service.unresponsive_timeout),
                                  std::pair("drain_timeout", &service.drain_timeout)}) {
    if (text->empty() || supervision_duration(*text)) continue;
    return fail(invalid_field(key, "expected 0 or a duration with a unit, up to 1h, such as 30s"));
  }
  return {};
}

Supervision supervision_of(const ProjectFile& project, const ServiceEntry& service) {
  const SidecarSettings defaults;
  Supervision supervision{
      .starts_first = service.restart_order == "start_first",
      .unresponsive_timeout = supervision_duration(service.unresponsive_timeout).value_or(std::chrono::seconds(0)),
      .drain_timeout = supervision_duration(service.drain_timeout),
      .longest_call = sidecar_timeout(service, "--request-timeout", defaults.request_timeout),
      .sidecar_stop_timeout = sidecar_timeout(service, "--stop-timeout", defaults.stop_timeout)};
  std::chrono::milliseconds& longest = supervision.longest_call;
  for (const ServiceEntry& caller : project.services) {
    longest = std::max(longest, sidecar_timeout(caller, "--call-timeout", defaults.call_timeout));
  }
  for (const auto& trigger : project.triggers) {
    if (trigger.service == service.name) longest = std::max(longest, trigger.timeout);
  }
  for (const auto& subscription : sidecar_subscriptions(service)) longest = std::max(longest, subscription.timeout);
  return supervision;
}

}  // namespace skerry::platform
