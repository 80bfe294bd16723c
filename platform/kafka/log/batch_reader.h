// SPDX-License-Identifier: Apache-2.0
//
// BatchReader reads batches from segment files. It keeps bounded caches of file handles for closed segments and of
// recently used run indexes.
//
//   auto batches = reader.batches(run);                              // batch locations; blocks
//   auto chosen = choose_batches(**batches, offset, max_bytes, true);
//   read_batches(*file, chosen, records);                            // blocks; read_cached_batches does not
//
// Thread-safe.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "platform/kafka/log/lru_cache.h"
#include "platform/kafka/log/partition_log.h"
#include "skerry/base/result.h"
#include "skerry/disk/disk.h"

namespace skerry::platform::kafka::log {

/// Maximum number of sealed segment files kept open.
inline constexpr std::size_t kMaxOpenSegments = 128;
/// Maximum size of an inline read. Larger reads run in the blocking pool.
inline constexpr std::size_t kMaxInlineReadBytes = std::size_t{1} << 20;

using BatchLocations = std::shared_ptr<const std::vector<BatchLocation>>;
using FilePointer = std::shared_ptr<const disk::Reader>;

/// Selects the batches that fit in max_bytes, starting with the one containing `offset`. With `at_least_one`, always
/// includes the first.
std::span<const BatchLocation> choose_batches(std::span<const BatchLocation> batches, Offset offset,
                                              std::size_t max_bytes, bool at_least_one);

/// Appends the batches' bytes. Fails with DataLoss if the file contents do not match the expected batches.
Result<> read_batches(const disk::Reader& file, std::span<const BatchLocation> batches, std::string& out);
/// Non-blocking variant. Returns false and leaves `out` unchanged if it cannot read without waiting for the disk.
bool read_cached_batches(const disk::Reader& file, std::span<const BatchLocation> batches, std::string& out);

class BatchReader {
 public:
  explicit BatchReader(disk::Disk& disk) : disk_(disk) {}
  BatchReader(const BatchReader&) = delete;
  BatchReader& operator=(const BatchReader&) = delete;

  /// Returns the run's batch locations. Blocks. NotFound if the segment has since been rewritten or removed.
  Result<BatchLocations> batches(const Run& run);
  /// The file of the run's segment. Blocks. NotFound as above.
  Result<FilePointer> file(const SealedSegment& segment);
  /// Cache-only variants; return null on a miss.
  BatchLocations cached_batches(const Run& run);
  FilePointer cached_file(const SealedSegment& segment);
  /// Evicts a removed segment's file so that its disk space can be reclaimed.
  void forget(const SealedSegment& segment) { files_.erase(segment.log_path); }

 private:
  using RunKey = std::pair<std::string, PartitionKey>;
  struct RunKeyHash {
    std::size_t operator()(const RunKey& key) const {
      return std::hash<std::string>()(key.first) ^ PartitionKeyHash()(key.second);
    }
  };

  disk::Disk& disk_;
  LruCache<RunKey, BatchLocations, RunKeyHash> batches_{kMaxIndexCacheBytes};
  LruCache<std::string, FilePointer> files_{kMaxOpenSegments};
};

}  // namespace skerry::platform::kafka::log
