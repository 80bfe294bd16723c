// SPDX-License-Identifier: Apache-2.0
#include "platform/control/project_client.h"

#include <algorithm>
#include <utility>

#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/http/uri.h"

namespace skerry::platform {
namespace {

constexpr std::chrono::milliseconds kChangePollInterval{50};
constexpr std::chrono::minutes kChangeTimeout{10};
constexpr const char* kUpgradePath = "/api/project/upgrade";
constexpr std::chrono::milliseconds kUpgradePollInterval{100};
// The dashboard restarts during an upgrade.
constexpr std::chrono::seconds kMaxUpgradeSilence{30};

bool cannot_start(const ProjectService& service) {
  return service.state == RunState::kCrashLoop || service.state == RunState::kStuck ||
         service.state == RunState::kFailed || service.state == RunState::kWaiting;
}

// Whether it cannot start, or waits for a service that will not become available without help.
bool is_blocked(const ProjectService& service, const std::vector<ProjectService>& all) {
  if (service.state != RunState::kWaiting) return cannot_start(service);
  return std::ranges::any_of(service.depends_on, [&](const std::string& name) {
    const auto other = std::ranges::find(all, name, &ProjectService::name);
    return other != all.end() && (other->state == RunState::kStopped || is_blocked(*other, all));
  });
}

}  // namespace

std::string project_service_path(const std::string& name) {
  return fmt::format("{}/{}", kProjectServicesPath, http::percent_encode(name));
}

bool is_unsettled(const ProjectService& service) { return service.changing || cannot_start(service); }

Task<ProjectService> await_service(DashboardArguments target, ProjectService service, std::string* json) {
  const auto deadline = steady_now() + kChangeTimeout;
  while (service.changing && !cannot_start(service) && steady_now() < deadline) {
    co_await sleep(kChangePollInterval);
    *json = co_await call_dashboard(target, "GET", project_service_path(service.name));
    service = co_await parse_project_response<ProjectService>(*json);
  }
  co_return std::move(service);
}

Task<ProjectServices> await_services(DashboardArguments target) {
  for (const auto deadline = steady_now() + kChangeTimeout;; co_await sleep(kChangePollInterval)) {
    const std::string json = co_await call_dashboard(target, "GET", std::string(kProjectServicesPath));
    ProjectServices all = co_await parse_project_response<ProjectServices>(json);
    const auto is_under_way = [&all](const ProjectService& one) {
      return one.changing && !is_blocked(one, all.services);
    };
    if (std::ranges::none_of(all.services, is_under_way) || steady_now() >= deadline) co_return std::move(all);
  }
}

Task<Upgrade> upgrade_platform(DashboardArguments target, std::function<void(UpgradeStatus)> on_phase) {
  Result<std::string> json = co_await call_dashboard(target, "POST", kUpgradePath, "{}").result();
  if (!json && json.error().code() == Code::kNotFound && dashboard_of(target, target.dashboard))
    co_await Error::failed_precondition("the running skerry is too old to hand over; stop it and start the new one");
  UpgradeStatus status = co_await parse_json<UpgradeStatus>(co_await std::move(json));
  const std::string before = status.version;
  auto heard_at = steady_now();
  for (UpgradePhase shown = UpgradePhase::kNone; status.phase != UpgradePhase::kDone;) {
    if (status.phase == UpgradePhase::kFailed)
      co_await Error::failed_precondition("skerry {} goes on running: {}", status.version, status.failure);
    if (status.phase == UpgradePhase::kNone) co_await Error::aborted("skerry has been restarted; see its log");
    if (std::exchange(shown, status.phase) != status.phase) on_phase(status);
    co_await sleep(kUpgradePollInterval);
    json = co_await call_dashboard(target, "GET", kUpgradePath).result();
    if (!json && steady_now() - heard_at < kMaxUpgradeSilence) continue;
    if (!json) co_await Error(json.error()).annotate("skerry has not come back; see its log");
    heard_at = steady_now();
    status = co_await parse_json<UpgradeStatus>(*json);
  }
  co_return Upgrade{before, std::move(status)};
}

}  // namespace skerry::platform
