// SPDX-License-Identifier: Apache-2.0
//
// ProfileStore keeps pprof files on disk under the shared storage rule. Each service has segments of its own, in the
// frames of a write-ahead log. A segment's name says which time it covers, so the store holds no index in memory and
// reads nothing when it opens. Segments are not synced: a power failure loses the last few profiles.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/storage/file_remover.h"
#include "platform/collector/storage/file_system.h"
#include "platform/collector/storage/storage_rule.h"
#include "skerry/base/internal/clock_jumps.h"
#include "skerry/base/json.h"
#include "skerry/disk/disk.h"

namespace skerry::platform::collector {

struct ProfileLabels {
  std::string kind;
  std::string instance;
  std::string version;
  /// When the profile ended, in milliseconds since the epoch, and the time that it stands for.
  std::int64_t time = 0;
  std::int64_t interval = 0;
};
BOOST_DESCRIBE_STRUCT(ProfileLabels, (), (kind, instance, version, time, interval))

/// Thread-safe. The functions block.
class ProfileStore {
 public:
  /// The directory is created with the first profile. `disk` must outlive the store.
  static Result<std::unique_ptr<ProfileStore>> open(disk::Disk& disk, std::string directory, StorageLimits limits,
                                                    FreeSpace free_space = free_bytes_in);
  ~ProfileStore();

  /// Fails with RESOURCE_EXHAUSTED if the service has no place or the profile exceeds its quota, or with the I/O error.
  Result<> append(const std::string& service, const ProfileLabels& labels, std::string_view file);
  /// Applies the retention, the quotas and the floor of free space.
  Result<> maintain();

  /// Visits the service's profiles that ended after `from` and not after `to`, in the order of their arrival. Returns
  /// the number of segments that are damaged or unreadable.
  using Visit = std::function<void(const ProfileLabels& labels, std::string_view file)>;
  Result<std::size_t> scan(std::string_view service, std::int64_t from, std::int64_t to, const Visit& visit) const;
  std::vector<std::string> services() const;
  /// Does not block.
  std::uint64_t bytes() const { return bytes_; }

 private:
  class Service;
  ProfileStore(disk::Disk& disk, std::string directory, StorageLimits limits, FreeSpace free_space);
  Service& service_named(const std::string& name);
  StoredServices stored_services() const;
  Result<> write(Service& service, std::int64_t time, std::string_view entry);

  disk::Disk& disk_;
  const std::string directory_;
  const FreeSpace free_space_;
  mutable std::mutex mutex_;
  StorageRule rule_;
  skerry::internal::RetentionClock clock_;
  FileRemover remover_;
  std::atomic<std::uint64_t> bytes_{0};
  std::uint64_t last_number_ = 0;
  std::map<std::string, std::unique_ptr<Service>, std::less<>> services_;
};

}  // namespace skerry::platform::collector
