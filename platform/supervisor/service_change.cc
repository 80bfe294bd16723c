// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/service_change.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "platform/supervisor/launch_plan.h"

namespace skerry::platform {
namespace {

std::set<std::string> changed_variables(const Environment& given, const Environment& wanted) {
  Environment differing;
  std::ranges::set_symmetric_difference(given, wanted, std::inserter(differing, differing.end()));
  std::set<std::string> keys;
  for (const auto& [name, value] : differing) keys.insert(name == "SKERRY_SERVICE_CONFIG" ? "config" : "env." + name);
  return keys;
}

std::string action_text(ChangeAction action, const ServiceEntry& service) {
  if (action == ChangeAction::kAdjust) return fmt::format("adjust {} without a restart", service.name);
  if (service.once) return fmt::format("run {} again", service.name);
  if (action == ChangeAction::kReplace) return fmt::format("replace the instances of {}, one at a time", service.name);
  return fmt::format("replace all instances of {} at once", service.name);
}

}  // namespace

std::optional<ServiceChange> change_between(const ServiceEntry& before, const Environment& given,
                                            const ServiceEntry& after, const Environment& wanted) {
  using enum ChangeAction;
  std::set<std::string> keys = changed_variables(given, wanted);
  ChangeAction action = keys.empty() ? kAdjust : kReplace;
  const auto compare = [&](const char* key, auto ServiceEntry::* member, ChangeAction needed) {
    if (before.*member == after.*member) return;
    keys.insert(key);
    action = std::max(action, needed);
  };
  compare("instances", &ServiceEntry::instances, kAdjust);
  compare("depends_on", &ServiceEntry::depends_on, kAdjust);
  compare("restart_order", &ServiceEntry::restart_order, kAdjust);
  compare("restart_on_secret_change", &ServiceEntry::restart_on_secret_change, kAdjust);
  compare("start_timeout", &ServiceEntry::start_timeout, kAdjust);
  compare("min_healthy_time", &ServiceEntry::min_healthy_time, kAdjust);
  compare("build", &ServiceEntry::build, kAdjust);
  compare("watch", &ServiceEntry::watch, kAdjust);
  compare("watch_files", &ServiceEntry::watch_files, kAdjust);
  compare("watch_ignore", &ServiceEntry::watch_ignore, kAdjust);
  compare("program", &ServiceEntry::program, kReplace);
  compare("command", &ServiceEntry::command, kReplace);
  compare("working_directory", &ServiceEntry::working_directory, kReplace);
  compare("port", &ServiceEntry::port, kReplace);
  compare("health_check", &ServiceEntry::health_check, kReplace);
  compare("protocol", &ServiceEntry::protocol, kReplace);
  compare("sidecar", &ServiceEntry::sidecar, kReplace);
  compare("unresponsive_timeout", &ServiceEntry::unresponsive_timeout, kReplace);
  compare("drain_timeout", &ServiceEntry::drain_timeout, kReplace);
  compare("restart", &ServiceEntry::restart, kReplace);
  compare("limits", &ServiceEntry::limits, kReplace);
  compare("slots", &ServiceEntry::slots, kRecreate);
  compare("once", &ServiceEntry::once, kRecreate);
  compare("scale", &ServiceEntry::scale, kAdjust);
  if (keys.empty()) return std::nullopt;
  // The gateway calls all instances of a service in the same way.
  if (speaks_http1(before) != speaks_http1(after)) action = kRecreate;
  const char* caution =
      before.slots > 0 && after.slots != before.slots ? "; keys change their slots, but no data is moved" : "";
  return ServiceChange{after.name, action,
                       fmt::format("{} (changed: {}){}", action_text(action, after), fmt::join(keys, ", "), caution)};
}

}  // namespace skerry::platform
