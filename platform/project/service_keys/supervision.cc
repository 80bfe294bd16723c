// SPDX-License-Identifier: Apache-2.0
#include "platform/project/supervision.h"

#include <algorithm>

#include "platform/project/project_file.h"
#include "platform/project/sidecar_entry.h"
#include "platform/project/sidecar_settings.h"
#include "platform/settings/fields.h"
#include "skerry/process/internal/option_parsing.h"

namespace skerry::platform {
namespace {

std::optional<std::chrono::milliseconds> supervision_duration(const std::string& text) {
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

/// An empty text, as from ${NAME:-}, leaves the default.
bool read_unless_empty(const SettingValue& value, std::string& out) {
  std::string text;
  if (value.is_written()) value.read(text);
  if (text.empty()) return false;
  out = std::move(text);
  return true;
}

/// `choose` gets each key with its value in this mapping, and returns the value to read.
template <class Choose>
void declare_supervision_keys(Fields& fields, ServiceEntry& service, Choose choose) {
  const SettingValue order =
      choose("restart_order",
             fields.custom<std::string>(
                 "restart_order",
                 "`start_first` stops an instance only when its replacement is ready, and is the default for a "
                 "`program`. With `stop_first`, the default for a `command`, two versions never run at once. A service "
                 "with a fixed port or with `slots` always stops first."));
  if (SettingShape* shape = fields.described()) shape->words = {"start_first", "stop_first"};
  if (read_unless_empty(order, service.restart_order)) order.one_of({"start_first", "stop_first"});
  const auto add_timeout = [&](std::string_view key, std::string& out, std::string_view text) {
    const SettingValue value = choose(key, fields.custom<std::chrono::milliseconds>(key, text));
    if (!read_unless_empty(value, out) || supervision_duration(out)) return;
    value.refuse("expected 0 or a duration with a unit, up to 1h, such as 30s");
  };
  add_timeout("unresponsive_timeout", service.unresponsive_timeout,
              "Restarts a process that has not answered for this long. 0 leaves it alone. Defaults to 2m.");
  add_timeout("drain_timeout", service.drain_timeout,
              "How long an instance may finish its requests. Defaults to what their deadlines need. That is one second "
              "more than the longest `deadline` of any route, at least 16s, and at least the timeouts of triggers and "
              "sidecars. At most 1h.");
  add_timeout("start_timeout", service.start_timeout,
              "How long an instance may take to become ready. 0 means the platform's limit. That is 60s, or the "
              "seconds in `SKERRY_DEV_START_TIMEOUT`. It also applies to releases and to the sidecar.");
  add_timeout("min_healthy_time", service.min_healthy_time,
              "How long a new instance must pass its checks before an old one stops. Defaults to 5s under `skerry "
              "run`, and to 0 under `skerry dev`.");
  const SettingValue follows =
      choose("restart_on_secret_change",
             fields.custom<bool>(
                 "restart_on_secret_change",
                 "Restarts the service when a file that its environment comes from changes. Defaults to true."));
  if (follows.is_written()) follows.read(service.restart_on_secret_change);
}

}  // namespace

bool has_fixed_port(const ServiceEntry& service) {
  const std::string api_port = sidecar_option(service, "--api-port");
  return service.port != 0 || (!api_port.empty() && api_port != "0");
}

bool is_released_in_place(const ServiceEntry& service) { return service.restart_order != "start_first"; }

// Any route may lead to the service, through other services.
std::chrono::milliseconds Supervision::drain_timeout_behind(std::chrono::milliseconds gateway) const {
  return drain_timeout.value_or(std::min<std::chrono::milliseconds>(std::max(gateway, longest_call), kMaxDrainDelay));
}

void ServiceDefaults::declare(Fields& fields) {
  ServiceEntry unused;
  declare_supervision_keys(fields, unused, [](std::string_view, const SettingValue& value) {
    return value.with(&ReadingRules::is_unused, true);
  });
}

void declare_supervision(Fields& fields, ServiceEntry& service) {
  const bool names_port = fields.lookup("port").is_set() || !sidecar_option(service, "--api-port").empty();
  // Another program may read its data at its start, and save it only when it stops.
  if (!names_port && service.command.empty()) service.restart_order = "start_first";
  declare_supervision_keys(fields, service, [&](std::string_view key, const SettingValue& own) {
    const SettingValue* defaults = fields.rules().defaults;
    return own.is_written() || defaults == nullptr || (key == "restart_order" && names_port) ? own : (*defaults)[key];
  });
  if (service.slots > 0 && std::exchange(service.restart_order, "stop_first") == "start_first" &&
      fields.lookup("restart_order").is_set())
    fields.refuse("restart_order", "two instances cannot share a slot; remove this key");
  const auto start_timeout = supervision_duration(service.start_timeout).value_or(std::chrono::seconds(0));
  if (service.sidecar && start_timeout.count() > 0 && sidecar_option(service, "--start-timeout").empty())
    service.sidecar->push_back(fmt::format("--start-timeout={}ms", start_timeout.count()));
  if (service.restart_order == "start_first" && has_fixed_port(service)) {
    fields.refuse("restart_order",
                  "two instances cannot share a fixed port; give this service "
                  "restart_order: stop_first, or let it listen on $PORT");
  }
}

Supervision supervision_of(const ProjectFile& project, const ServiceEntry& service) {
  const SidecarSettings defaults;
  Supervision supervision{
      .starts_first = service.restart_order == "start_first",
      .unresponsive_timeout = supervision_duration(service.unresponsive_timeout).value_or(std::chrono::seconds(0)),
      .drain_timeout = supervision_duration(service.drain_timeout),
      .longest_call = sidecar_timeout(service, "--request-timeout", defaults.request_timeout),
      .sidecar_stop_timeout = sidecar_timeout(service, "--stop-timeout", defaults.stop_timeout),
      .min_healthy_time = supervision_duration(service.min_healthy_time).value_or(std::chrono::seconds(0))};
  if (const auto limit = supervision_duration(service.start_timeout); limit && limit->count() > 0)
    supervision.start_timeout = service.scale ? std::max(*limit, service.scale->start_timeout) : *limit;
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
