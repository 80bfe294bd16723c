// SPDX-License-Identifier: Apache-2.0
//
// StoredLog reads a data directory that no broker is using. It applies neither retention nor compaction.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/disk/disk.h"
#include "skerry/kafka/admin.h"

namespace skerry::platform::kafka {

namespace log {
class LogStore;
}

class StoredLog {
 public:
  /// Recovers the log as a starting broker does, which also writes to `disk`. The disk must outlive the log. Fails with
  /// DATA_LOSS if the log is damaged.
  static Task<std::unique_ptr<StoredLog>> open(disk::Disk& disk, std::string directory);
  ~StoredLog();
  StoredLog(const StoredLog&) = delete;
  StoredLog& operator=(const StoredLog&) = delete;

  /// Each with the settings that it has of its own.
  std::vector<skerry::kafka::TopicSpec> topics() const;
  /// Precondition: the partition exists.
  skerry::kafka::Watermarks range(const skerry::kafka::TopicPartition& partition) const;
  /// By group.
  std::map<std::string, std::vector<skerry::kafka::PartitionOffset>> commits() const;
  bool has_users() const;

  /// Returns the next records from this offset on, and none only at the end. A header without a value becomes empty.
  Task<std::vector<skerry::kafka::Record>> read(skerry::kafka::TopicPartition partition, std::int64_t from) const;

 private:
  explicit StoredLog(std::unique_ptr<log::LogStore> store);

  const std::unique_ptr<log::LogStore> store_;
};

}  // namespace skerry::platform::kafka
