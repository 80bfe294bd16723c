// SPDX-License-Identifier: Apache-2.0
//
// TraceStore keeps the spans of many services on disk, under the storage rule (storage/storage_rule.h). Appended spans
// survive a process crash, and a torn file is truncated to its last complete span.
//
// Only the segment that a service appends to is indexed in memory. A full segment is sealed: it gets a summary file,
// from which startup and queries learn what the segment holds without reading it.
//
//   std::unique_ptr<TraceStore> store = co_await TraceStore::open(directory, {});
//   Result<AppendOutcome> outcome = store->append(request);   // an OTLP export request
//   std::optional<StoredTrace> trace = store->find(id);
//
// Thread-safe. Except for statistics(), the member functions block, so tasks must call them through blocking().
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <span>
#include <string>
#include <vector>

#include "platform/collector/limits.h"
#include "platform/collector/storage/file_remover.h"
#include "platform/collector/storage/file_system.h"
#include "platform/collector/storage/storage_rule.h"
#include "platform/collector/traces/store/stored_span.h"
#include "platform/collector/traces/store/trace_query.h"
#include "skerry/base/internal/clock_jumps.h"
#include "skerry/base/result.h"
#include "skerry/base/unique_fd.h"
#include "skerry/disk/disk.h"

namespace opentelemetry::proto::collector::trace::v1 {
class ExportTraceServiceRequest;
}

namespace skerry::platform::collector {

class SealedSegments;
class Segment;
class ServiceSpans;
class TraceSearch;
struct SegmentRef;
using OtlpTraceRequest = opentelemetry::proto::collector::trace::v1::ExportTraceServiceRequest;

/// The maximum number of spans that one search or one dependency graph inspects.
inline constexpr std::size_t kMaxSpansInspected = 200'000;
/// A search completes its traces with the spans that started within this time of a matching span.
inline constexpr std::chrono::hours kSearchTraceMargin{1};

/// The outcome of one export request.
struct AppendOutcome {
  std::size_t accepted = 0;
  /// Spans rejected permanently: invalid IDs, too large, or too many services.
  std::size_t rejected = 0;
  /// The reason for the first rejection.
  std::string message;
};

/// Counters since startup, and current sizes.
struct TraceStoreStatistics {
  std::uint64_t accepted_spans = 0;
  std::uint64_t rejected_spans = 0;
  std::uint64_t forgotten_spans = 0;
  std::uint64_t torn_bytes = 0;
  std::uint64_t stored_spans = 0;
  std::uint64_t stored_bytes = 0;
  std::size_t services = 0;
  /// Export requests that failed because of a disk error.
  std::uint64_t failed_writes = 0;
  /// Whether the store has stopped growing for lack of free space.
  bool disk_low = false;
  /// Other programs have taken the space that the store freed on a full disk.
  bool has_stopped_evicting = false;
};

/// One step of a search that goes back in time.
struct TraceScan {
  struct Match {
    StoredTrace trace;
    /// The start of its latest matching span.
    std::uint64_t start = 0;
  };
  /// Latest first.
  std::vector<Match> matches;
  /// The `start_to` of the next step. Unset if the whole time range has been searched.
  std::optional<std::uint64_t> next_start_to;
};

class TraceStore {
 public:
  /// Opens the store, creating `directory` if necessary. Fails with FAILED_PRECONDITION if another process has it open.
  static Result<std::unique_ptr<TraceStore>> open(const std::filesystem::path& directory, TraceStoreOptions options);
  /// Opens the store in an existing directory of `disk`, which must outlive it. Takes no lock.
  static Result<std::unique_ptr<TraceStore>> open(disk::Disk& disk, std::string directory, TraceStoreOptions options,
                                                  FreeSpace space = free_bytes_in);
  ~TraceStore();
  TraceStore(const TraceStore&) = delete;
  TraceStore& operator=(const TraceStore&) = delete;

  /// Stores the spans of an export request. Fails only on an I/O error, possibly after storing some spans: with
  /// UNAVAILABLE if the disk is full and evicting old spans did not help.
  Result<AppendOutcome> append(const OtlpTraceRequest& request);
  /// Deletes the spans that are past their retention at `now`, and frees the memory of idle services and past queries.
  void expire(std::chrono::system_clock::time_point now);
  /// Calls expire() with the present time, unless the clock has just jumped ahead. Call it about once a minute.
  void maintain() { expire(clock_.read()); }

  std::optional<StoredTrace> find(const telemetry::TraceId& id) const;
  /// The stored ones, in the order of `ids`, from the segments with spans in [from, to]. They share one query's limits.
  std::vector<StoredTrace> find_all(std::span<const telemetry::TraceId> ids, std::uint64_t from,
                                    std::uint64_t to) const;
  /// The traces with a span that the query matches, latest first.
  std::vector<StoredTrace> search(const TraceQuery& query) const;
  /// Like search(), but an empty service selects all, and the work is limited by a deadline instead of a number of
  /// spans. Always makes progress, even after the deadline. Traces with the same start are returned in the same step.
  TraceScan scan(TraceQuery query, std::chrono::steady_clock::time_point deadline) const;
  /// Sorted.
  std::vector<std::string> services() const;
  /// Sorted, without duplicates. Empty for an unknown service.
  std::vector<Operation> operations(std::string_view service) const;
  /// The versions of the service, in the order of their first spans.
  std::vector<Release> releases(std::string_view service) const;
  /// Call counts between services, for the latest spans that started in [from, to) (nanoseconds since the Unix epoch).
  std::vector<ServiceCall> service_calls(std::uint64_t from, std::uint64_t to) const;
  TraceStoreStatistics statistics() const;
  /// Why open() left files out.
  const std::vector<Error>& unreadable_files() const { return unreadable_files_; }
  /// The latest failure to delete a file since the previous call. Does not block.
  std::optional<Error> take_removal_failure() { return remover_.take_failure(); }
  std::size_t max_query_bytes() const { return options_.max_query_bytes; }
  std::size_t max_spans_per_trace() const { return options_.max_spans_per_trace; }

 private:
  TraceStore(disk::Disk& disk, std::string directory, TraceStoreOptions options, FreeSpace free_space);
  struct Batch;
  Result<> load();
  Result<> load_segment(std::uint64_t number);
  Batch sort_spans(const OtlpTraceRequest& request, AppendOutcome& outcome) const;
  ServiceSpans& add_service(const std::string& name);
  ServiceSpans* service_for(const std::string& name);
  Result<> append_to(ServiceSpans& service, const Batch& batch);
  Result<> prepare_segment(ServiceSpans& service, std::uint64_t more_bytes);
  StoredServices stored_services() const;
  void forget_empty_services();
  void publish_statistics();

  /// The segments with spans that may have started in [from, to], latest first. An empty `service` selects all.
  std::vector<SegmentRef> segments(std::string_view service, std::uint64_t from, std::uint64_t to) const;
  void visit(const SegmentRef& segment, const std::function<void(const Segment&)>& visitor) const;
  /// Returns the latest start that was not searched, if the deadline ended the search.
  std::optional<std::uint64_t> feed(TraceSearch& search, const TraceQuery& query,
                                    std::chrono::steady_clock::time_point deadline) const;

  disk::Disk& disk_;
  FileRemover remover_{disk_};
  const std::string directory_;
  const TraceStoreOptions options_;
  const FreeSpace free_space_;
  UniqueFd lock_;
  const std::unique_ptr<SealedSegments> sealed_;
  skerry::internal::RetentionClock clock_;
  std::vector<Error> unreadable_files_;
  mutable std::mutex published_mutex_;
  TraceStoreStatistics published_;
  mutable std::shared_mutex mutex_;
  // The rest is guarded by mutex_.
  std::map<std::string, std::unique_ptr<ServiceSpans>, std::less<>> services_;
  std::uint64_t next_number_ = 1;
  /// Its results are ignored, because ServiceSpans::remove_oldest() never fails.
  StorageRule rule_;
  TraceStoreStatistics statistics_;
};

}  // namespace skerry::platform::collector
