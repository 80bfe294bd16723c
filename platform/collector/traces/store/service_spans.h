// SPDX-License-Identifier: Apache-2.0
//
// ServiceSpans holds one service's segments: the sealed ones, of which it keeps a few numbers each, and the active one
// that it appends to. TraceStore does the locking.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "platform/collector/storage/stored_service.h"
#include "platform/collector/traces/store/sealed_segments.h"
#include "platform/collector/traces/store/segment.h"
#include "platform/collector/traces/store/trace_query.h"

namespace skerry::platform::collector {

/// The numbers of operations and versions that are remembered from a service's sealed segments. Searches also find the
/// others.
inline constexpr std::size_t kMaxListedOperations = 2'000;
inline constexpr std::size_t kMaxListedReleases = 200;

/// What a query needs to read a segment after it has released the store's lock.
struct SegmentRef {
  std::uint64_t number = 0;
  std::uint64_t max_start = 0;
  /// Null for a sealed segment.
  std::shared_ptr<const Segment> active = nullptr;
};

class ServiceSpans final : public StoredService {
 public:
  /// `files` must outlive this object.
  ServiceSpans(std::string name, SealedSegments& files) : StoredService(std::move(name)), files_(files) {}

  std::uint64_t bytes() const override { return sealed_bytes_ + (active_ != nullptr ? active_->bytes() : 0); }
  Time last_written() const override;
  std::chrono::milliseconds age_of_oldest(Time now) const override;
  /// Only the total quota evicts the newest segment.
  bool may_exceed_quota() const override { return segment_count() == 1; }
  bool is_oldest_deleted() const override;
  Result<std::uint64_t> remove_oldest(IfStuck if_stuck) override;

  std::size_t segment_count() const { return sealed_.size() + (active_ != nullptr ? 1 : 0); }
  bool empty() const { return segment_count() == 0; }
  std::uint64_t spans() const;
  /// Null if all segments are sealed.
  const Segment* active() const { return active_.get(); }
  Time active_since() const { return active_since_; }
  /// When the oldest sealed segment was last written. Those that were written while the clock was ahead of `now` have
  /// no useful time, and count as written with the first one after them.
  std::optional<Time> oldest_sealed(Time now) const;

  /// These two add the newest segment, and first seal the active one.
  void add_sealed(std::uint64_t number, const StoredSummary& stored);
  void activate(std::unique_ptr<Segment> segment);
  /// Does nothing without an active segment.
  void seal();
  /// Precondition: there is an active segment.
  Result<> append(const std::vector<Segment::Item>& items) { return active_->append(items); }
  /// Frees the file descriptor that queries of the active segment have opened.
  void close_reader();

  /// Appends the segments whose spans may have started in [from, to].
  void list_segments(std::uint64_t from, std::uint64_t to, std::vector<SegmentRef>& out) const;
  std::vector<Operation> operations() const;
  std::vector<Release> releases() const;

 private:
  struct Sealed {
    std::uint64_t number;
    /// Includes the summary.
    std::uint64_t bytes;
    std::uint64_t spans;
    std::uint64_t min_start;
    std::uint64_t max_start;
    Time written;
  };
  struct SealedRelease {
    Release release;
    std::uint64_t last_segment;
  };
  void remember(std::uint64_t number, const StoredSummary& stored);

  SealedSegments& files_;
  /// Oldest first.
  std::deque<Sealed> sealed_;
  std::uint64_t sealed_bytes_ = 0;
  /// The number of the last sealed segment that has the operation.
  std::map<Operation, std::uint64_t> operations_;
  std::map<std::string, SealedRelease> releases_;
  std::shared_ptr<Segment> active_;
  Time active_since_;
};

}  // namespace skerry::platform::collector
