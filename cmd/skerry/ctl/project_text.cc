// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/project_text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "cmd/skerry/ctl/text_table.h"

#include "platform/terminal/terminal.h"

namespace skerry::cmd {
namespace {

std::string run_state_text(platform::RunState state) {
  if (state == platform::RunState::kUnready) return "not ready";
  std::string name = to_json(state);
  std::erase(name, '"');
  std::ranges::replace(name, '_', ' ');
  return name;
}

std::string why_of(const platform::ProjectService& service) {
  if (!service.reason.empty()) return service.reason;
  if (service.build_failure) return "the build failed: " + service.build_failure->cause;
  return service.desired_reason;
}

std::vector<std::string> project_row(const platform::ProjectService& service) {
  return {service.name, run_state_text(service.state), fmt::format("{}/{}", service.ready, service.desired),
          service.managed ? std::to_string(service.restarts) : "-", why_of(service)};
}

std::string host_state_text(const platform::hosts::HostStatus& host) {
  std::string name = to_json(host.state);
  std::erase(name, '"');
  return name;
}

/// Each line is indented and safe for a terminal. Empty lines are left out.
std::string indented_block(std::string_view title, const std::vector<std::string>& lines) {
  std::string block;
  for (const std::string& line : lines) {
    if (!line.empty()) block += "    " + platform::readable_line(line) + "\n";
  }
  return block.empty() ? block : fmt::format("\n{}:\n{}", platform::readable_line(title), block);
}

std::vector<std::string> facts_of(const platform::ProcessStatus& instance) {
  std::vector<std::string> facts{instance.reason};
  if (instance.pid) facts.push_back(fmt::format("process {}", *instance.pid));
  if (instance.probe) facts.push_back("probe: " + instance.probe->result);
  if (const std::optional<platform::RegistrationStatus>& entry = instance.registration) {
    facts.push_back(fmt::format("registered as {} at {}", instance.id, entry->address));
    if (!entry->zone.empty()) facts.push_back("zone: " + entry->zone);
    if (!entry->tags.empty()) facts.push_back(fmt::format("tags: {}", fmt::join(entry->tags, ", ")));
    if (entry->check) facts.push_back("check: " + entry->check->result);
    if (entry->drained) facts.push_back("drained: " + entry->drain_reason);
  }
  return facts;
}

}  // namespace

std::string project_table(const std::vector<platform::ProjectService>& services) {
  TextTable table({"SERVICE", "STATE", "READY", "RESTARTS", "WHY"});
  for (const platform::ProjectService& service : services) table.add(project_row(service));
  return table.text();
}

std::string hosts_table(const std::vector<platform::hosts::HostStatus>& hosts) {
  TextTable table({"HOST", "ADDRESS", "STATE", "READY", "PROJECT", "SKERRY", "NOTE"});
  for (const platform::hosts::HostStatus& host : hosts) {
    const platform::hosts::HostReport report = host.report.value_or(platform::hosts::HostReport{"-", "-"});
    std::uint32_t ready = 0;
    std::uint32_t desired = 0;
    for (const platform::ProjectService& service : report.services) {
      if (!service.managed || service.state == platform::RunState::kCompleted) continue;
      ready += service.ready;
      desired += service.desired;
    }
    std::vector<std::string> notes{host.is_this ? "this host" : "", host.sends_alerts ? "sends the alerts" : "",
                                   host.reason};
    std::erase(notes, "");
    table.add({host.name, host.address.empty() ? "-" : host.address, host_state_text(host),
               host.report ? fmt::format("{}/{}", ready, desired) : "-",
               platform::hosts::short_checksum(report.project), report.version,
               fmt::format("{}", fmt::join(notes, "; "))});
  }
  return table.text();
}

std::string project_table_of_hosts(const std::vector<platform::hosts::HostStatus>& hosts) {
  TextTable table({"HOST", "SERVICE", "STATE", "READY", "RESTARTS", "WHY"});
  for (const platform::hosts::HostStatus& host : hosts) {
    if (!host.report) {
      table.add({host.name, "-", host_state_text(host), "-", "-", host.reason});
      continue;
    }
    for (const platform::ProjectService& service : host.report->services) {
      // Every host sees what is only registered.
      if (!service.managed && !host.is_this) continue;
      std::vector<std::string> row = project_row(service);
      row.insert(row.begin(), service.managed ? host.name : "-");
      table.add(std::move(row));
    }
  }
  return table.text();
}

std::string project_service_text(const platform::ProjectService& service) {
  std::string text = project_table({service});
  std::vector<std::string> sizing{fmt::format("{} desired: {}", service.desired, service.desired_reason)};
  if (const std::optional<platform::ScalingStatus>& scaling = service.scaling) {
    sizing.push_back(fmt::format("{} to {} instances; {} requests in flight, {} waiting", scaling->min, scaling->max,
                                 scaling->in_flight, scaling->waiting));
    if (scaling->lag) sizing.push_back(fmt::format("consumer lag: {}", *scaling->lag));
    sizing.push_back(scaling->lag_error);
  }
  text += indented_block("Instances", sizing);
  if (service.build_failure) text += indented_block("The latest build failed", service.build_failure->output);
  for (const platform::ProcessStatus& instance : service.instances) {
    text += indented_block(fmt::format("{} ({})", instance.name, run_state_text(instance.state)), facts_of(instance));
    text += indented_block("Last lines of " + instance.name, instance.last_lines);
  }
  std::vector<std::string> exits;
  for (const platform::ExitStatus& exit : service.exits)
    exits.push_back(exit.time + " " + exit.instance + ": " + exit.cause);
  text += indented_block("Recent exits", exits);
  const auto crashed = std::ranges::find_if(service.exits, [](const auto& exit) { return exit.crash.has_value(); });
  // The lines of the latest exit include its stack.
  if (crashed != service.exits.end() && crashed != service.exits.begin())
    text += indented_block("The latest crash", crashed->crash->stack);
  if (!exits.empty()) text += indented_block("Last lines before the latest exit", service.exits.front().last_lines);
  return text;
}

}  // namespace skerry::cmd
