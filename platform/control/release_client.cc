// SPDX-License-Identifier: Apache-2.0
#include "platform/control/release_client.h"

#include <utility>

#include "platform/release/stored_folder.h"
#include "skerry/async/blocking.h"
#include "skerry/async/sleep.h"
#include "skerry/base/defer.h"
#include "skerry/http/uri.h"

namespace skerry::platform {
namespace {

constexpr std::chrono::milliseconds kRolloutPollInterval{100};

std::string releases_path(const std::string& service, std::string_view last) {
  return fmt::format("/api/project/services/{}/{}", http::percent_encode(service), last);
}

}  // namespace

Task<std::string> ReleaseClient::get() const {
  return call_dashboard(dashboard, "GET", releases_path(service, "releases"));
}

Task<std::string> ReleaseClient::release(release::ReleaseRequest request, NewVersion version) const {
  // Without a platform, nothing is to be left in the directory.
  (void)co_await get();
  const std::filesystem::path data = co_await data_directory_of(dashboard);
  request.staged.clear();
  request.smoke_test = request.settings = std::nullopt;
  std::error_code ignored;
  release::StagedFolder folder;
  const Defer unstage([&] {
    for (const std::string& name : {request.staged, request.smoke_test.value_or(""), request.settings.value_or("")}) {
      if (!name.empty()) std::filesystem::remove_all(data / name, ignored);
    }
  });
  if (std::filesystem::is_directory(version.program, ignored)) {
    const auto stage = version.is_sent_folder ? release::stage_sent_folder : release::stage_folder;
    folder = co_await blocking([&] { return stage(version.program, data, service); });
    request.staged = folder.name;
  } else if (!version.program.empty()) {
    request.staged = co_await blocking([&] { return release::stage_program(version.program, data); });
  }
  if (version.program.empty() || !version.settings.set.empty() || !version.settings.unset.empty())
    request.settings = co_await blocking([&] { return release::stage_settings(version.settings, data); });
  if (version.smoke_test)
    request.smoke_test = co_await blocking([&] { return release::stage_program(*version.smoke_test, data); });
  co_await request.validate();
  co_return co_await call_dashboard(dashboard, "POST", releases_path(service, "releases"), to_json(request));
}

Task<std::string> ReleaseClient::decide(std::string_view action, release::RollbackRequest request) const {
  return call_dashboard(dashboard, "POST", releases_path(service, action), to_json(request));
}

Task<> ReleaseClient::follow(std::string* json, Following what, bool waits) const {
  using release::Phase;
  using release::ServiceReleases;
  const ServiceReleases first = co_await parse_json<ServiceReleases>(*json);
  if (!first.rollout) co_await Error::failed_precondition("the response is not that of skerry; check --dashboard");
  release::RolloutStatus rollout = *first.rollout;
  // An abort or a promotion has nothing to do with what came before it.
  std::size_t shown = what == Following::kRelease ? 0 : rollout.notes.size();
  for (;; co_await sleep(kRolloutPollInterval)) {
    for (; shown < rollout.notes.size(); ++shown) show_progress(rollout.notes[shown].text);
    if (!waits || rollout.has_ended()) break;
    json->clear();
    Result<std::string> next = co_await get().result();
    if (!next) co_await Error(next.error()).annotate("the outcome is unknown; see skerry ctl releases");
    const ServiceReleases now = co_await parse_json<ServiceReleases>(*next);
    if (!now.rollout || now.rollout->id != rollout.id)
      co_await Error::aborted("another release has followed this one; see skerry ctl releases {}", service);
    *json = *std::move(next);
    rollout = *now.rollout;
  }
  const bool is_as_asked = rollout.phase != Phase::kRolledBack || (what == Following::kRollback && rollout.was_aborted);
  if (is_as_asked && !rollout.rollback_failure) co_return;
  if (!rollout.last_lines.empty()) show_progress("Its last lines:");
  for (const std::string& line : rollout.last_lines) show_progress("    " + line);
  const std::string rollback_failure = rollout.rollback_failure ? "; " + *rollout.rollback_failure : "";
  co_await Error::aborted("release {} of {} {} rolled back: {}{}", rollout.to, service,
                          rollout.phase == Phase::kRolledBack ? "was" : "could not be", rollout.reason,
                          rollback_failure);
}

}  // namespace skerry::platform
