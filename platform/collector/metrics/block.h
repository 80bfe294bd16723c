// SPDX-License-Identifier: Apache-2.0
//
// A block is an immutable file with what one head held. Only its summary and a filter of its labels stay in memory. The
// file consists of the chunks of each series, the index and the exemplars (both compressed with zstd), the summary, and
// a trailer with the summary's length, its CRC-32C and the format's name. Every part has a checksum.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/metrics/head.h"
#include "platform/collector/metrics/label_filter.h"
#include "skerry/base/result.h"
#include "skerry/disk/disk.h"

namespace skerry::platform::collector::tsdb {

inline constexpr std::string_view kUnfinishedSuffix = ".tmp";

struct BlockIndex {
  /// Blocks with the same series may share it.
  std::shared_ptr<const LabelIndex> labels;
  /// The chunks of series n are the bytes from offsets[n] to offsets[n + 1].
  std::vector<std::uint64_t> offsets;
  std::vector<std::uint32_t> checksums;

  /// Without the labels.
  std::size_t memory_bytes() const { return 12 * offsets.size(); }
};

/// What a block is made of.
struct BlockContents {
  const LabelIndex& index;
  /// Appends the chunks of a series.
  std::function<void(SeriesId, std::string& out)> copy_chunks;
  std::string_view exemplars;
  TimeRange range;
  std::uint64_t samples = 0;
};

/// Valid while the head does not change.
BlockContents contents_of(const Head& head);

/// Thread-safe. Reads fail with DATA_LOSS if the file is damaged, and with NOT_FOUND if it has been removed.
class Block {
 public:
  using ChunkVisitor = std::function<Result<>(SeriesId, std::string_view chunks)>;
  /// Turns what LabelIndex::encode() wrote into an index, or into null if it is malformed.
  using LabelDecoder = std::function<std::shared_ptr<const LabelIndex>(std::string_view encoded)>;

  /// The file is durable on success, and absent on failure.
  static Result<std::shared_ptr<Block>> write(disk::Disk& disk, const std::string& path, const std::string& service,
                                              const BlockContents& contents);
  static Result<std::shared_ptr<Block>> open(disk::Disk& disk, const std::string& path);
  Block(disk::Disk& disk, std::string path) : disk_(disk), path_(std::move(path)) {}

  Result<std::shared_ptr<const BlockIndex>> read_index(const LabelDecoder& decode) const;
  /// False only if no series matches. Always true until the index has been read once.
  bool may_match(std::span<const Matcher> matchers) const;
  Result<std::string> read_exemplars() const { return read_section(exemplars_); }
  /// `series` is in ascending order. Neighbours are read together.
  Result<> read_chunks(const BlockIndex& index, std::span<const SeriesId> series, const ChunkVisitor& visit) const;

  const std::string& path() const { return path_; }
  const std::string& service() const { return service_; }
  TimeRange range() const { return range_; }
  std::uint64_t samples() const { return samples_; }
  std::uint64_t bytes() const { return bytes_; }
  bool has_exemplars() const { return exemplars_.plain_bytes > 0; }

 private:
  struct Section {
    std::uint64_t offset = 0;
    std::uint64_t bytes = 0;
    std::uint64_t plain_bytes = 0;
    std::uint64_t checksum = 0;
  };

  Result<> write_contents(disk::File& file, const BlockContents& contents);
  Result<> add_section(std::string_view plain, Section& section, std::string& out) const;
  Result<std::string> read_section(const Section& section) const;
  Error damaged() const;

  disk::Disk& disk_;
  const std::string path_;
  std::string service_;
  TimeRange range_;
  std::uint64_t samples_ = 0;
  std::uint64_t bytes_ = 0;
  Section index_;
  Section exemplars_;
  mutable std::mutex filter_mutex_;
  mutable std::optional<LabelFilter> filter_;
};

}  // namespace skerry::platform::collector::tsdb
