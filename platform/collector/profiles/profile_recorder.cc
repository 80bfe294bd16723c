// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/profiles/profile_recorder.h"

#include <set>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/profile/internal/pprof.h"
#include "skerry/profile/internal/profile_routes.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform::collector {
namespace {

constexpr std::chrono::seconds kProfileTargetInterval{1};
/// Two tasks take turns, so that a profile starts while the previous one is still being finished.
constexpr int kProfileTurns = 2;
/// An instance that fails once, as when it stops, is not worth a log line.
constexpr int kProfileFailuresBeforeLogging = 2;

telemetry::Counter profile_counter(std::string_view outcome) {
  return telemetry::current().metrics().counter(
      "skerry_collector_profiles_total", "Continuous profiles by outcome: stored or failed", {{"outcome", outcome}});
}

}  // namespace

ProfileRecorder::ProfileRecorder(ProfileStore& store, ProfilesSettings settings,
                                 std::shared_ptr<discovery::Directory> directory)
    : store_(store),
      settings_(settings),
      directory_(std::move(directory)),
      stored_(profile_counter("stored")),
      failed_(profile_counter("failed")) {}

Task<> ProfileRecorder::run() {
  http::Client client({.redirects = {.max = 0}});
  targets_.clear();
  co_await with_scope([&](Scope& scope) -> Task<> {
    for (;;) {
      update_targets(scope, client);
      co_await sleep(kProfileTargetInterval);
    }
  });
}

void ProfileRecorder::update_targets(Scope& scope, http::Client& client) {
  std::set<Target> found;
  for (const std::string& service : directory_->services()) {
    const auto endpoints = directory_->endpoints(service).get();
    for (const auto& endpoint : endpoints->all()) {
      const discovery::Instance& one = endpoint->instance();
      if (!one.admin_address.empty()) found.insert({one.service, one.id, one.version, one.admin_address});
    }
  }
  std::erase_if(targets_, [&](const auto& entry) {
    if (found.contains(entry.first)) return false;
    entry.second->set();
    return true;
  });
  const bool had_too_many = std::exchange(has_too_many_, found.size() > settings_.max_instances);
  if (has_too_many_ && !had_too_many) {
    log::warning("there are too many instances to profile; raise telemetry.profiles.max_instances");
  }
  for (const Target& target : found) {
    if (targets_.contains(target) || targets_.size() >= settings_.max_instances) continue;
    const auto removed = targets_[target] = std::make_shared<Event>();
    for (const profile::ProfileKind* kind : profile::kProfileKinds) {
      for (int turn = 0; turn < kProfileTurns; ++turn) {
        scope.go([this, target, kind, turn, removed, &client] {
          return race(keep_recording(target, *kind, turn, &client), removed->wait());
        });
      }
    }
  }
}

Task<> ProfileRecorder::keep_recording(Target target, profile::ProfileKind kind, int turn, http::Client* client) {
  auto next = steady_now() + (turn * settings_.interval);
  for (int failures = 0;;) {
    co_await sleep_until(next);
    const Result<> recorded = co_await record(&target, kind, client).result();
    (recorded ? stored_ : failed_).increment();
    failures = recorded ? 0 : std::min(failures + 1, kProfileFailuresBeforeLogging + 1);
    if (failures == kProfileFailuresBeforeLogging && turn == 0) {
      log::warning("profiling an instance fails", {{"target", target.service + "/" + target.instance},
                                                   {"kind", std::string(kind.name)},
                                                   {"error", recorded.error().message()}});
    }
    const auto period = kProfileTurns * settings_.interval;
    next += ((steady_now() - next) / period + 1) * period;
  }
}

Task<> ProfileRecorder::record(const Target* target, profile::ProfileKind kind, http::Client* client) {
  const telemetry::AttachTelemetry unobserved(telemetry::Telemetry::none());
  const auto duration = std::chrono::ceil<std::chrono::seconds>(settings_.interval);
  const profile::Profile taken = co_await profile::fetch_profile(client, target->admin_address, kind, duration,
                                                                 static_cast<int>(settings_.cpu_rate));
  const auto now = std::chrono::duration_cast<std::chrono::milliseconds>(system_now().time_since_epoch());
  const ProfileLabels labels{std::string(kind.name), target->instance, target->version, now.count(),
                             settings_.interval.count()};
  co_await blocking([&] { return store_.append(target->service, labels, profile::to_pprof(taken)); });
}

}  // namespace skerry::platform::collector
