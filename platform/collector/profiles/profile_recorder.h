// SPDX-License-Identifier: Apache-2.0
//
// ProfileRecorder keeps asking each registered instance for profiles of all kinds, and stores them. Each instance has
// tasks of its own, so one that stalls holds up no other.
#pragma once

#include <compare>
#include <map>
#include <memory>
#include <string>

#include "platform/collector/profiles/allocation_totals.h"
#include "platform/collector/profiles/profile_store.h"
#include "platform/collector/profiles_settings.h"
#include "skerry/async/scope.h"
#include "skerry/async/sync.h"
#include "skerry/discovery/directory.h"
#include "skerry/http/client.h"
#include "skerry/profile/internal/profile_kind.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::platform::collector {

/// Belongs to one worker.
class ProfileRecorder {
 public:
  /// `store` and the caller's telemetry must outlive the recorder.
  ProfileRecorder(ProfileStore& store, ProfilesSettings settings, std::shared_ptr<discovery::Directory> directory);

  /// Runs until cancelled.
  Task<> run();

 private:
  struct Target {
    std::string service;
    std::string instance;
    std::string version;
    std::string admin_address;
    friend std::strong_ordering operator<=>(const Target&, const Target&) = default;
  };

  void update_targets(Scope& scope, http::Client& client);
  Task<> keep_recording(Target target, profile::ProfileKind kind, int turn, http::Client* client);
  Task<> record(const Target* target, profile::ProfileKind kind, http::Client* client);
  Task<> record_allocations(const Target* target, AllocationTotals* totals, http::Client* client);
  Task<> store(const Target* target, profile::ProfileKind kind, profile::Profile taken,
               std::chrono::milliseconds interval);

  ProfileStore& store_;
  const ProfilesSettings settings_;
  const std::shared_ptr<discovery::Directory> directory_;
  telemetry::Counter stored_;
  telemetry::Counter failed_;
  bool has_too_many_ = false;
  /// Each event is set when its target has gone.
  std::map<Target, std::shared_ptr<Event>> targets_;
};

}  // namespace skerry::platform::collector
