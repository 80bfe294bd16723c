// SPDX-License-Identifier: Apache-2.0
//
// ProfilesPart is the collector's profiles: the store, its routes, and the recorder if `telemetry.profiles` enables it.
#pragma once

#include <filesystem>
#include <memory>
#include <optional>

#include "platform/collector/profiles/profile_api.h"
#include "platform/collector/profiles/profile_recorder.h"
#include "platform/collector/telemetry_settings.h"
#include "skerry/disk/posix_disk.h"

namespace skerry::platform::collector {

class ProfilesPart {
 public:
  /// `instances` may be null. The `kept_services` always have a place in the store.
  static Task<std::unique_ptr<ProfilesPart>> open(std::filesystem::path directory, const TelemetrySettings* settings,
                                                  std::vector<std::string> kept_services,
                                                  std::shared_ptr<discovery::Directory> instances);

  /// This object must outlive the routes.
  void add_routes(http::Routes& routes) { api_->add_routes(routes); }
  /// Runs until cancelled, or until there is nothing to record and nothing stored.
  Task<> run();

 private:
  Task<> maintain();

  disk::PosixDisk disk_;
  std::unique_ptr<ProfileStore> store_;
  std::optional<ProfileApi> api_;
  std::optional<ProfileRecorder> recorder_;
  std::vector<telemetry::MetricCallback> metrics_;
};

}  // namespace skerry::platform::collector
