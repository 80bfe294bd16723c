// SPDX-License-Identifier: Apache-2.0
#include "platform/hosts/host_problems.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

namespace skerry::platform::hosts {
namespace {

using dashboard::Problem;
using dashboard::Role;
using dashboard::Severity;

// It stands alone, because the other hosts do not need that one: it explains none of their failures.
Problem absence_of(const HostStatus& host) {
  const std::string forget = fmt::format("if it is gone for good, run skerry ctl hosts --forget {}", host.name);
  if (host.state == HostState::kStopped) {
    return {.id = "host/stopped/" + host.name,
            .title = fmt::format("The host {} is stopped", host.name),
            .cause = fmt::format("start skerry on {}; {}", host.address, forget)};
  }
  const bool is_lost = host.state == HostState::kLost;
  const char* const moved = host.address.empty() ? ", or whether its data directory has moved" : "";
  // One without an address is not known to serve the same requests.
  return {.id = "host/away/" + host.name,
          .severity = is_lost && !host.address.empty() ? Severity::kCritical : Severity::kError,
          .title = fmt::format("The host {} {}", host.name, is_lost ? "is lost" : "does not answer"),
          .cause = is_lost ? fmt::format(
                                 "{} has left the registry without stopping; check the machine and its network{}; {}",
                                 host.address.empty() ? "it" : host.address, moved, forget)
                           : host.reason};
}

Problem lack_of_address(const HostStatus& host) {
  return {
      .id = "host/no-address/" + host.name,
      .title = fmt::format("The host {} runs without --host-address", host.name),
      .cause = "the other hosts have one, and share neither telemetry nor alerts with it; restart it with that flag"};
}

// A service's problem keeps its id, so that the same one on several hosts is one.
Problem on_other_host(Problem problem, const std::string& host) {
  if (problem.service.empty()) problem.id += "@" + host;
  if (problem.role == Role::kShared) problem.about += " of " + host;
  problem.title += " on " + host;
  problem.incident.clear();
  return problem;
}

// "a and b have 1f2e3d4c; c has none". Empty if all that have a say agree.
std::string disagreement(const std::vector<HostStatus>& hosts,
                         const std::function<std::optional<std::string>(const HostReport&)>& value_of) {
  std::map<std::string, std::vector<std::string>> holders;
  for (const HostStatus& host : hosts) {
    if (const std::optional<std::string> value = host.report ? value_of(*host.report) : std::nullopt)
      holders[*value].push_back(host.name);
  }
  if (holders.size() < 2) return {};
  std::set<std::string> parts;
  for (const auto& [value, names] : holders) {
    parts.insert(fmt::format("{} {} {}", fmt::join(names, " and "), names.size() == 1 ? "has" : "have", value));
  }
  return fmt::format("{}", fmt::join(parts, "; "));
}

std::string checksum_or(const std::string& checksum, const char* otherwise) {
  return checksum.empty() ? otherwise : short_checksum(checksum);
}

void add_differences(const std::vector<HostStatus>& hosts, std::vector<Problem>& found) {
  const auto compare = [&](const std::string& id, const std::string& what, const std::string& advice,
                           const std::function<std::optional<std::string>(const HostReport&)>& value_of,
                           Severity severity = Severity::kWarning) {
    const std::string who = disagreement(hosts, value_of);
    if (who.empty()) return;
    found.push_back({.id = "hosts/" + id,
                     .severity = severity,
                     .title = "The hosts have different " + what,
                     .cause = fmt::format("{}. {}", who, advice)});
  };
  compare("version", "versions of skerry", "Upgrade the others", [](const HostReport& one) { return one.version; });
  compare("project", "project files", "Copy one file and its overlays to all",
          [](const HostReport& one) { return short_checksum(one.project); });
  compare(
      "authority", "certificate authorities",
      "Calls between them fail; give all the same files in platform.mtls.authority",
      [](const HostReport& one) { return checksum_or(one.authority, "none"); }, Severity::kError);
  std::set<std::string> services;
  for (const HostStatus& host : hosts) {
    if (!host.report) continue;
    for (const auto& release : host.report->releases) services.insert(release.first);
  }
  for (const std::string& service : services) {
    compare("release/" + service, "versions of " + service, "Release the same one on each",
            [&service](const HostReport& one) -> std::optional<std::string> {
              const auto release = one.releases.find(service);
              if (release == one.releases.end()) return std::nullopt;
              return checksum_or(release->second, "the project's own");
            });
  }
}

}  // namespace

std::vector<Problem> problems_of(const std::vector<HostStatus>& hosts) {
  std::vector<Problem> found;
  const bool has_addresses = std::ranges::any_of(hosts, [](const HostStatus& one) { return !one.address.empty(); });
  for (const HostStatus& host : hosts) {
    const bool is_up = host.state == HostState::kUp;
    if (is_up && has_addresses && host.address.empty()) found.push_back(lack_of_address(host));
    if (host.is_this || (is_up && !host.report)) continue;
    if (!host.report) {
      found.push_back(absence_of(host));
      continue;
    }
    for (const Problem& own : host.report->problems) found.push_back(on_other_host(own, host.name));
    if (!host.send_failure.empty()) {
      found.push_back({.id = "host/refuses/" + host.name,
                       .title = fmt::format("The host {} does not take silences or telemetry", host.name),
                       .cause = host.send_failure + "; see its log"});
    }
    if (host.missed_exports == 0) continue;
    found.push_back({.id = "host/missed/" + host.name,
                     .title = fmt::format("The host {} lacks some telemetry", host.name),
                     .cause = fmt::format("it was away or too slow for {} exports; this host's dashboard has them",
                                          host.missed_exports),
                     .role = Role::kUnsent});
  }
  add_differences(hosts, found);
  return found;
}

}  // namespace skerry::platform::hosts
