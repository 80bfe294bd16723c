// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/profiles/profile_recorder.h"

#include <set>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/internal/periodic.h"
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
/// An instance that fails once, as when it stops, is not worth a log line.
constexpr int kProfileFailuresBeforeLogging = 2;

bool is_allocations(const profile::ProfileKind& kind) { return kind.name == profile::kAllocsKind.name; }

/// Two tasks take turns, so that a profile starts while the previous one is still being finished. Totals of allocations
/// must arrive in order.
int profile_turns(const profile::ProfileKind& kind) { return is_allocations(kind) ? 1 : 2; }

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
      co_await skerry::internal::pause_between_rounds(kProfileTargetInterval);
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
      for (int turn = 0; turn < profile_turns(*kind); ++turn) {
        scope.go([this, target, kind, turn, removed, &client] {
          return race(keep_recording(target, *kind, turn, &client), removed->wait());
        });
      }
    }
  }
}

Task<> ProfileRecorder::keep_recording(Target target, profile::ProfileKind kind, int turn, http::Client* client) {
  auto next = steady_now() + (turn * settings_.interval);
  AllocationTotals totals;
  for (int failures = 0;;) {
    co_await sleep_until(next);
    Task<> recording =
        is_allocations(kind) ? record_allocations(&target, &totals, client) : record(&target, kind, client);
    const Result<> recorded = co_await recording.result();
    if (!recorded) failed_.increment();
    failures = recorded ? 0 : std::min(failures + 1, kProfileFailuresBeforeLogging + 1);
    if (failures == kProfileFailuresBeforeLogging && turn == 0) {
      log::warning("profiling an instance fails", {{"target", target.service + "/" + target.instance},
                                                   {"kind", std::string(kind.name)},
                                                   {"error", recorded.error().message()}});
    }
    const auto period = profile_turns(kind) * settings_.interval;
    next += ((steady_now() - next) / period + 1) * period;
  }
}

Task<> ProfileRecorder::record(const Target* target, profile::ProfileKind kind, http::Client* client) {
  const telemetry::AttachTelemetry unobserved(telemetry::Telemetry::none());
  const auto duration = std::chrono::ceil<std::chrono::seconds>(settings_.interval);
  profile::Profile taken = co_await profile::fetch_profile(client, target->admin_address, kind, duration,
                                                           static_cast<int>(settings_.cpu_rate));
  co_await store(target, kind, std::move(taken), settings_.interval);
}

Task<> ProfileRecorder::record_allocations(const Target* target, AllocationTotals* totals, http::Client* client) {
  const telemetry::AttachTelemetry unobserved(telemetry::Telemetry::none());
  profile::Profile taken = co_await profile::fetch_profile(client, target->admin_address, profile::kAllocsKind, {}, 0);
  const auto now = steady_now();
  std::optional<profile::Profile> added = co_await blocking([&] { return totals->advance(std::move(taken), now); });
  if (!added) co_return;
  const auto interval = std::chrono::round<std::chrono::milliseconds>(added->duration);
  co_await store(target, profile::kAllocsKind, *std::move(added), interval);
}

Task<> ProfileRecorder::store(const Target* target, profile::ProfileKind kind, profile::Profile taken,
                              std::chrono::milliseconds interval) {
  const auto now = std::chrono::duration_cast<std::chrono::milliseconds>(system_now().time_since_epoch());
  const ProfileLabels labels{std::string(kind.name), target->instance, target->version, now.count(), interval.count()};
  co_await blocking([&] { return store_.append(target->service, labels, profile::to_pprof(taken)); });
  stored_.increment();
}

}  // namespace skerry::platform::collector
