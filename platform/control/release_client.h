// SPDX-License-Identifier: Apache-2.0
//
// Starts and follows the rollouts of one service, on the platform of this machine.
#pragma once

#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "platform/control/dashboard_client.h"
#include "platform/release/release_request.h"
#include "platform/release/release_settings.h"
#include "platform/release/release_status.h"

namespace skerry::platform {

struct NewVersion {
  /// Empty if only settings change.
  std::filesystem::path program = {};
  /// Whether `program` is what stage_sent_folder() takes.
  bool is_sent_folder = false;
  std::optional<std::string> smoke_test = {};
  release::SettingsChange settings = {};
};

struct ReleaseClient {
  DashboardArguments dashboard;
  std::string service;
  std::function<void(const std::string&)> show_progress;

  // These return a ServiceReleases as JSON.
  Task<std::string> get() const;
  Task<std::string> release(release::ReleaseRequest request, NewVersion version) const;
  /// `action` is "rollback" or "promote".
  Task<std::string> decide(std::string_view action, release::RollbackRequest request = {}) const;

  enum class Following : std::uint8_t { kRelease, kRollback, kPromotion };
  /// Shows the notes of the rollout in `json`, and keeps that up to date. Fails unless it ends as was asked.
  Task<> follow(std::string* json, Following what, bool waits = true) const;
};

}  // namespace skerry::platform
