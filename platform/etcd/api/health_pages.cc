// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/api/health_pages.h"

#include <algorithm>
#include <ranges>
#include <string_view>
#include <vector>

namespace skerry::platform::etcd {
namespace {

constexpr std::string_view kLogBroken = "the log cannot be written until the server is restarted";

struct HealthCheck {
  std::string_view name;
  std::string_view failure = "";  // empty: passed
};

// Probes may request etcd's checks by name. Reads are served from memory and this member is always the leader, so the
// unconditional checks pass whenever the server responds.
std::vector<HealthCheck> checks_of(Engine& engine, std::string_view page) {
  std::vector<HealthCheck> checks = {{"log", engine.writable() ? "" : kLogBroken}, {"serializable_read"}};
  if (page == "/livez") return checks;
  const bool corrupt = engine.alarms().contains(etcdserverpb::CORRUPT);
  checks.push_back({"data_corruption", corrupt ? "alarm activated: CORRUPT" : ""});
  checks.push_back({"linearizable_read"});
  checks.push_back({"non_learner"});
  return checks;
}

// Whether any query parameter equals `part` exactly.
bool asks_for(const http::Request& request, std::string_view part) {
  return std::ranges::any_of(request.query() | std::views::split('&'),
                             [&](const auto& given) { return std::ranges::equal(given, part); });
}

bool is_excluded(const http::Request& request, std::string_view name) {
  return asks_for(request, fmt::format("exclude={}", name));
}

http::Response health(Engine& engine, const http::Request& request) {
  std::string reason(engine.writable() ? "" : kLogBroken);
  for (const etcdserverpb::AlarmType alarm : engine.alarms()) {
    const std::string& name = etcdserverpb::AlarmType_Name(alarm);
    if (!is_excluded(request, name)) reason = "ALARM " + name;
  }
  if (reason.empty()) return http::json(R"({"health":"true","reason":""})");
  return http::json(fmt::format(R"({{"health":"false","reason":"{}"}})", reason), 503);
}

http::Response run_checks(const http::Request& request, const std::vector<HealthCheck>& checks) {
  std::string text;
  bool failed = false;
  for (const auto& [name, failure] : checks) {
    if (is_excluded(request, name)) continue;
    failed |= !failure.empty();
    text += failure.empty() ? fmt::format("[+]{} ok\n", name) : fmt::format("[-]{} failed: {}\n", name, failure);
  }
  if (failed) return http::text(text, 503);
  return http::text((asks_for(request, "verbose") ? text : "") + "ok\n");
}

}  // namespace

std::optional<http::Response> health_page(Engine& engine, const http::Request& request) {
  const std::string_view path = request.path();
  if (path == "/health") return health(engine, request);
  const std::string_view page = path.substr(0, path.find('/', 1));
  if (page != "/livez" && page != "/readyz") return std::nullopt;
  std::vector<HealthCheck> checks = checks_of(engine, page);
  if (page == path) return run_checks(request, checks);
  std::erase_if(checks, [&](const HealthCheck& check) { return check.name != path.substr(page.size() + 1); });
  if (checks.empty()) return std::nullopt;
  return run_checks(request, checks);
}

}  // namespace skerry::platform::etcd
