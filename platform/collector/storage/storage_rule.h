// SPDX-License-Identifier: Apache-2.0
//
// StorageRule decides what the stores of traces, metrics and logs keep: which services have a place, and which file
// goes for the retention, a quota, the floor of free space or a full disk. It uses no disk and no clock. The store
// passes in the time and the free space, and its StoredService objects carry out the removals.
// docs/operate/observability.md describes the rule for operators.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "platform/collector/storage/stored_service.h"
#include "skerry/base/result.h"

namespace skerry::platform::collector {

/// The number of files that one write may evict from a full disk.
inline constexpr int kMaxEvictionsPerWrite = 4;
/// A store stops evicting from a full disk once others have taken the space of this many files in a row.
inline constexpr int kMaxFutileEvictions = 2;
/// Too many open files has the same error code as a full disk, so a disk is full only with less free space than this.
inline constexpr std::uint64_t kFullDiskBytes = std::uint64_t{4} * 1024 * 1024;

struct StorageLimits {
  /// One service's exceptions.
  struct Own {
    std::optional<std::uint64_t> quota_bytes = {};
    std::optional<std::chrono::milliseconds> retention = {};
  };

  std::chrono::milliseconds retention = {};
  std::uint64_t service_quota_bytes = 0;
  std::uint64_t total_quota_bytes = 0;
  std::size_t max_services = 0;
  /// A floor of 0 is never reached.
  std::uint64_t min_free_bytes = 0;
  /// Whether old data makes way when the disk is full or all places are taken. Otherwise new data is refused.
  bool evict_when_full = false;
  /// A service that has written nothing for this long may lose its place.
  std::chrono::seconds idle_timeout = std::chrono::hours(1);
  /// These always have a place, and keep it.
  std::map<std::string, Own, std::less<>> services = {};
};

struct FailedWrite {
  Code code = Code::kInternal;
  /// How often this write has failed, including this time.
  int attempts = 1;
  std::uint64_t free_bytes = 0;
  /// The size of the write, if it may exceed kFullDiskBytes.
  std::uint64_t needed_bytes = 0;
};

std::uint64_t total_bytes_of(const StoredServices& services);

/// The const functions are thread-safe; call the others from one thread at a time. They stop at the first file that
/// cannot be removed, and the next call tries it again.
class StorageRule {
 public:
  using Time = StoredService::Time;

  explicit StorageRule(StorageLimits limits) : limits_(std::move(limits)) {}

  /// Never more than the total quota.
  std::uint64_t quota_of(std::string_view service) const;
  /// The same below the floor of free space. Files are sized by it, because they are removed whole.
  std::uint64_t present_quota_of(std::string_view service) const { return std::min(quota_of(service), total_quota()); }
  std::chrono::milliseconds retention_of(std::string_view service) const;
  /// The total quota that applies at present.
  std::uint64_t total_quota() const;
  bool is_below_floor() const { return low_quota_ != 0; }
  /// Whether the store keeps its data on a full disk, because others took the space that it freed.
  bool has_stopped_evicting() const { return has_stopped_evicting_; }
  /// Adds that reason, if it applies, to the error of a write.
  Error explain(Error failure) const;
  /// The spans, samples or lines that were removed after their retention, and before it.
  std::uint64_t expired_records() const { return expired_records_; }
  std::uint64_t evicted_records() const { return evicted_records_; }

  /// Whether a new service can join `services` without replacing one.
  bool has_place_for(std::string_view name, const StoredServices& services, std::size_t extra_places = 0) const;
  /// Like has_place_for(), but may remove all files of the service that has been idle longest.
  bool make_place_for(std::string_view name, const StoredServices& services, Time now);

  /// Removes the service's oldest files until it is within its own quota.
  Result<> keep_quota(StoredService& service);
  Result<> keep_retention_and_quota(StoredService& service, Time now);
  /// While the free space is below the floor, the total quota is the size that the store had when it fell below.
  void note_free_space(std::uint64_t free_bytes, const StoredServices& services);
  /// Removes the oldest file of the largest service until all are within total_quota().
  Result<> keep_total_quota(const StoredServices& services);
  /// If the disk is full, removes the oldest file of the largest service. Returns whether to try the write again.
  /// It stops while others hold the space that it has freed, and at half of the size that the store had on the full
  /// disk.
  bool make_room_after(const FailedWrite& write, const StoredServices& services);

 private:
  /// The evictions since the last one whose space the store got. Its room is its own size plus the free space.
  struct Evictions {
    int files = 0;
    std::uint64_t freed_bytes = 0;
    /// What the store got from all but the last file.
    std::uint64_t gained_bytes = 0;
    /// The room that is left if it gets nothing from the last.
    std::uint64_t least_room = 0;

    std::uint64_t gained_with(std::uint64_t room) const { return gained_bytes + room - std::min(room, least_room); }
    bool have_helped(std::uint64_t room) const;
  };

  StorageLimits::Own own_limits_of(std::string_view service) const;
  void resume_evicting();

  const StorageLimits limits_;
  /// The largest size of the store since the disk became full.
  std::uint64_t bytes_when_full_ = 0;
  Evictions evictions_;
  std::atomic<bool> has_stopped_evicting_{false};
  /// 0 above the floor.
  std::atomic<std::uint64_t> low_quota_{0};
  std::atomic<std::uint64_t> expired_records_{0};
  std::atomic<std::uint64_t> evicted_records_{0};
};

}  // namespace skerry::platform::collector
