// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/profiles/profiles_part.h"

#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform::collector {
namespace {

constexpr std::chrono::seconds kProfileMaintenanceInterval{10};

}  // namespace

Task<std::unique_ptr<ProfilesPart>> ProfilesPart::open(std::filesystem::path directory,
                                                       const TelemetrySettings* settings,
                                                       std::vector<std::string> kept_services,
                                                       std::shared_ptr<discovery::Directory> instances) {
  const ProfilesSettings& own = settings->profiles;
  if (own.enabled && instances == nullptr) {
    co_return Error::failed_precondition(
        "telemetry.profiles is enabled, but this collector follows no registry; start it with --etcd URL");
  }
  StorageLimits limits{.retention = own.retention,
                       .service_quota_bytes = own.quota.value,
                       .total_quota_bytes = own.total_quota.value,
                       .max_services = own.max_services,
                       .min_free_bytes = settings->min_free_space.value,
                       .evict_when_full = settings->evict_when_full};
  for (const std::string& name : kept_services) limits.services.try_emplace(name);
  auto part = std::make_unique<ProfilesPart>();
  part->store_ = co_await blocking([&] { return ProfileStore::open(part->disk_, directory.string(), limits); });
  if (own.enabled) part->recorder_.emplace(*part->store_, own, std::move(instances));
  part->api_.emplace(*part->store_, part->recorder_.has_value());
  part->metrics_.push_back(telemetry::current().metrics().gauge_callback(
      "skerry_collector_profile_bytes", "Size of the profile store on disk, in bytes", {},
      [store = part->store_.get()] { return static_cast<double>(store->bytes()); }));
  co_return std::move(part);
}

Task<> ProfilesPart::run() { return recorder_ ? race(maintain(), recorder_->run()) : maintain(); }

Task<> ProfilesPart::maintain() {
  for (bool has_failed = false; recorder_ || store_->bytes() > 0;) {
    const Result<> kept = co_await blocking([this] { return store_->maintain(); }).result();
    if (!std::exchange(has_failed, !kept) && !kept) {
      log::error("cannot remove old profiles; check the directory", {{"error", kept.error().message()}});
    }
    co_await sleep(kProfileMaintenanceInterval);
  }
}

}  // namespace skerry::platform::collector
