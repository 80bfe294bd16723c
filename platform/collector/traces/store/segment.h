// SPDX-License-Identifier: Apache-2.0
//
// Segment is one append-only file of a service's spans, plus its index. It is the unit of eviction: the trace store
// frees space by deleting whole files. Appended data is in the page cache and survives a process crash. It is not
// synced, so a power failure may lose the latest spans. A torn tail is truncated when it is reopened to append.
//
// Only the const functions may run concurrently. See segment_format.h for the file format.
#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>
#include <vector>

#include "platform/collector/traces/store/segment_format.h"
#include "platform/collector/traces/store/span_index.h"
#include "skerry/disk/disk.h"

namespace skerry::platform::collector {

class Segment {
 public:
  /// Creates the file, which must not exist. `disk` must outlive the segment.
  static Result<std::unique_ptr<Segment>> create(disk::Disk& disk, std::string path, std::uint64_t number,
                                                 std::string_view service);
  enum class Access : std::uint8_t { kAppend, kReadOnly };
  /// Reads the index of an existing file. Returns DATA_LOSS if even the header is unreadable.
  static Result<std::unique_ptr<Segment>> open(disk::Disk& disk, std::string path, std::uint64_t number,
                                               Access access = Access::kAppend);
  Segment(const Segment&) = delete;
  Segment& operator=(const Segment&) = delete;

  /// One span to append, with the payload of its origin's record.
  struct Item {
    const std::string* origin_payload;
    const OtlpSpan* span;
    SpanKey key;
  };
  /// Appends all items, or none on a disk error. Precondition: the segment is not read-only.
  Result<> append(const std::vector<Item>& items);

  /// Reads the span for an index entry. Returns nullopt if the file has become unreadable.
  std::optional<StoredSpan> read(const SpanIndex::Entry& entry) const;
  /// Reads only the key; `name` is empty.
  std::optional<SpanKey> read_key(const SpanIndex::Entry& entry) const;
  /// Frees the file descriptor that reads use. The next read opens it again.
  void close_reader() { reader_.reset(); }

  const SpanIndex& index() const { return index_; }
  /// Indexed by SpanIndex::Entry::origin.
  const std::vector<std::shared_ptr<const SpanOrigin>>& origins() const { return origins_; }
  const std::string& service() const { return service_; }
  std::uint64_t number() const { return number_; }
  /// The length of the file.
  std::uint64_t bytes() const { return bytes_; }
  /// Bytes after the last valid record when the file was opened.
  std::uint64_t torn_bytes() const { return torn_bytes_; }
  /// Those, and the bytes that were skipped between valid records.
  std::uint64_t lost_bytes() const { return torn_bytes_ + skipped_bytes_; }
  /// When a span was last appended, as far as the file system knows.
  std::chrono::system_clock::time_point last_written() const { return last_written_; }

 private:
  Segment(disk::Disk& disk, std::string path, std::uint64_t number);
  Result<> load(std::uint64_t size);
  Result<> salvage(std::uint64_t size);
  const disk::Reader* reader() const;
  bool load_record(std::string_view payload, std::uint32_t offset);
  std::uint32_t origin_number(const std::string& payload, std::string& out, std::vector<const std::string*>& added);
  Result<> write(std::string_view bytes);
  std::optional<std::string> read_payload(const SpanIndex::Entry& entry) const;

  disk::Disk& disk_;
  const std::string path_;
  const std::uint64_t number_;
  /// Null if the segment is read-only.
  std::unique_ptr<disk::File> file_;
  /// The file may have bytes after its last record.
  bool has_torn_end_ = false;
  mutable std::mutex reader_mutex_;
  mutable std::unique_ptr<disk::Reader> reader_;
  std::string service_;
  std::uint64_t bytes_ = 0;
  std::uint64_t torn_bytes_ = 0;
  std::uint64_t skipped_bytes_ = 0;
  std::chrono::system_clock::time_point last_written_;
  SpanIndex index_;
  std::vector<std::shared_ptr<const SpanOrigin>> origins_;
  std::unordered_map<std::string, std::uint32_t> origin_numbers_;
};

}  // namespace skerry::platform::collector
