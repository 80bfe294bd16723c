// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/storage/storage_rule.h"

#include <algorithm>
#include <set>
#include <vector>

namespace skerry::platform::collector {
namespace {

/// A store that starts below the floor may still grow to one service's quota, within these bounds, so that it keeps the
/// latest data.
constexpr std::uint64_t kMinLowQuotaBytes = std::uint64_t{128} * 1024;
constexpr std::uint64_t kMaxLowQuotaBytes = std::uint64_t{32} * 1024 * 1024;
/// More free space than the evictions for one write can explain.
constexpr std::uint64_t kRelievedDiskBytes = std::uint64_t{256} * 1024 * 1024;
/// The collector has this many stores on one disk, so the busiest gets at least that share of what it frees.
constexpr std::uint64_t kStoresPerDisk = 4;

Result<> remove_oldest_of(StoredService& service, std::atomic<std::uint64_t>& records,
                          IfStuck if_stuck = IfStuck::kForget) {
  Result<std::uint64_t> removed = service.remove_oldest(if_stuck);
  if (!removed) return fail(std::move(removed));
  records += *removed;
  return {};
}

bool can_free_space(const StoredService& service) { return service.has_removable_file() || service.can_give_up_log(); }

// Null if no service with data is eligible.
template <class Predicate>
StoredService* largest_of(const StoredServices& services, Predicate is_eligible) {
  StoredService* largest = nullptr;
  std::uint64_t most = 0;
  for (StoredService* service : services) {
    const std::uint64_t bytes = service->bytes();
    if (bytes <= most || !is_eligible(*service)) continue;
    most = bytes;
    largest = service;
  }
  return largest;
}

}  // namespace

std::uint64_t total_bytes_of(const StoredServices& services) {
  std::uint64_t bytes = 0;
  for (const StoredService* service : services) bytes += service->bytes();
  return bytes;
}

StorageLimits::Own StorageRule::own_limits_of(std::string_view service) const {
  const auto found = limits_.services.find(service);
  return found == limits_.services.end() ? StorageLimits::Own() : found->second;
}

std::uint64_t StorageRule::quota_of(std::string_view service) const {
  return std::min(own_limits_of(service).quota_bytes.value_or(limits_.service_quota_bytes), limits_.total_quota_bytes);
}

std::chrono::milliseconds StorageRule::retention_of(std::string_view service) const {
  return own_limits_of(service).retention.value_or(limits_.retention);
}

std::uint64_t StorageRule::total_quota() const {
  const std::uint64_t low_quota = low_quota_;
  return low_quota == 0 ? limits_.total_quota_bytes : std::min(low_quota, limits_.total_quota_bytes);
}

bool StorageRule::has_place_for(std::string_view name, const StoredServices& services, std::size_t extra_places) const {
  const auto taken = static_cast<std::size_t>(std::ranges::count_if(services, &StoredService::holds_place));
  return taken < limits_.max_services || taken - limits_.max_services < extra_places || limits_.services.contains(name);
}

bool StorageRule::make_place_for(std::string_view name, const StoredServices& services, Time now) {
  if (has_place_for(name, services)) return true;
  if (!limits_.evict_when_full) return false;
  StoredService* idlest = nullptr;
  Time idle_since = now - limits_.idle_timeout;
  for (StoredService* service : services) {
    if (!service->holds_place() || service->last_written() > idle_since) continue;
    if (limits_.services.contains(service->name())) continue;
    idle_since = service->last_written();
    idlest = service;
  }
  if (idlest == nullptr) return false;
  while (idlest->has_removable_file()) {
    if (!remove_oldest_of(*idlest, evicted_records_)) return false;
  }
  return true;
}

Result<> StorageRule::keep_quota(StoredService& service) {
  const std::uint64_t quota = quota_of(service.name());
  while (service.bytes() > quota && service.has_removable_file() && !service.may_exceed_quota()) {
    if (Result<> removed = remove_oldest_of(service, evicted_records_); !removed) return removed;
  }
  return {};
}

Result<> StorageRule::keep_retention_and_quota(StoredService& service, Time now) {
  const std::chrono::milliseconds retention = retention_of(service.name());
  while (service.has_removable_file() && service.is_oldest_deleted()) {
    if (Result<> removed = remove_oldest_of(service, evicted_records_); !removed) return removed;
  }
  while (can_free_space(service) && service.age_of_oldest(now) > retention) {
    if (Result<> removed = remove_oldest_of(service, expired_records_); !removed) return removed;
  }
  return keep_quota(service);
}

void StorageRule::note_free_space(std::uint64_t free_bytes, const StoredServices& services) {
  if (free_bytes >= kRelievedDiskBytes) {
    bytes_when_full_ = 0;
    resume_evicting();
  } else if (has_stopped_evicting_ && evictions_.have_helped(total_bytes_of(services) + free_bytes)) {
    resume_evicting();
  }
  if (free_bytes >= limits_.min_free_bytes) {
    low_quota_ = 0;
  } else if (!is_below_floor()) {
    const std::uint64_t least = std::clamp(limits_.service_quota_bytes, kMinLowQuotaBytes, kMaxLowQuotaBytes);
    low_quota_ = std::max(total_bytes_of(services), least);
  }
}

Result<> StorageRule::keep_total_quota(const StoredServices& services) {
  Result<> outcome;
  // A large service without a removable file is asked once to make one, or smaller ones would lose their data for it.
  std::set<const StoredService*> asked;
  const auto can_shrink = [&](const StoredService& one) { return one.has_removable_file() || !asked.contains(&one); };
  while (total_bytes_of(services) > total_quota()) {
    StoredService* largest = largest_of(services, can_shrink);
    if (largest == nullptr) break;
    if (largest->has_removable_file()) {
      if (Result<> removed = remove_oldest_of(*largest, evicted_records_); !removed) return removed;
    } else {
      asked.insert(largest);
      if (Result<> made = largest->make_removable(); !made) outcome = std::move(made);
    }
  }
  return outcome;
}

bool StorageRule::Evictions::have_helped(std::uint64_t room) const {
  return gained_with(room) >= freed_bytes / kStoresPerDisk;
}

void StorageRule::resume_evicting() {
  evictions_ = {};
  has_stopped_evicting_ = false;
}

Error StorageRule::explain(Error failure) const {
  if (!has_stopped_evicting_) return failure;
  return std::move(failure).annotate("other programs take the space that the store frees, so it keeps its old data");
}

bool StorageRule::make_room_after(const FailedWrite& write, const StoredServices& services) {
  const bool is_full =
      write.code == Code::kResourceExhausted && write.free_bytes < std::max(kFullDiskBytes, write.needed_bytes);
  if (!limits_.evict_when_full || !is_full || write.attempts > kMaxEvictionsPerWrite) return false;
  const std::uint64_t bytes = total_bytes_of(services);
  const std::uint64_t room = bytes + write.free_bytes;
  if (evictions_.have_helped(room)) resume_evicting();
  has_stopped_evicting_ = evictions_.files >= kMaxFutileEvictions;
  if (has_stopped_evicting_) return false;
  bytes_when_full_ = std::max(bytes_when_full_, bytes);
  if (bytes <= bytes_when_full_ / 2) return false;
  StoredService* largest = largest_of(services, can_free_space);
  if (largest == nullptr || !remove_oldest_of(*largest, evicted_records_, IfStuck::kKeep)) return false;
  const std::uint64_t freed = bytes - std::min(bytes, total_bytes_of(services));
  evictions_ = {.files = evictions_.files + 1,
                .freed_bytes = evictions_.freed_bytes + freed,
                .gained_bytes = evictions_.files == 0 ? 0 : evictions_.gained_with(room),
                .least_room = room - freed};
  return true;
}

}  // namespace skerry::platform::collector
