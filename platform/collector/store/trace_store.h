// SPDX-License-Identifier: Apache-2.0
//
// TraceStore keeps the spans of many services on disk, with an in-memory index that is rebuilt at startup. It stays
// within its quotas. Each service has its own, so a noisy service evicts only its own old traces; when the total quota
// is exceeded, eviction starts with the largest service. Appended spans survive a process crash, and a torn file is
// truncated to its last complete span.
//
//   std::unique_ptr<TraceStore> store = co_await TraceStore::open(directory, {});
//   Result<AppendOutcome> outcome = store->append(request);   // an OTLP export request
//   std::optional<StoredTrace> trace = store->find(id);
//
// Thread-safe. The member functions block on file I/O, so tasks must call them through blocking().
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <shared_mutex>
#include <string>
#include <vector>

#include "platform/collector/limits.h"
#include "platform/collector/store/stored_span.h"
#include "platform/collector/store/trace_query.h"
#include "skerry/base/result.h"
#include "skerry/base/unique_fd.h"

namespace opentelemetry::proto::collector::trace::v1 {
class ExportTraceServiceRequest;
}

namespace skerry::platform::collector {

class ServiceSpans;
using OtlpTraceRequest = opentelemetry::proto::collector::trace::v1::ExportTraceServiceRequest;

inline constexpr std::size_t kMaxSpansPerTrace = 20'000;
/// The maximum number of spans that one search or one dependency graph inspects.
inline constexpr std::size_t kMaxSpansInspected = 200'000;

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
};

class TraceStore {
 public:
  /// Opens the store, creating `directory` if necessary. Fails with FAILED_PRECONDITION if another process has it open.
  static Result<std::unique_ptr<TraceStore>> open(std::filesystem::path directory, TraceStoreOptions options);
  ~TraceStore();
  TraceStore(const TraceStore&) = delete;
  TraceStore& operator=(const TraceStore&) = delete;

  /// Stores the spans of an export request. Fails only on an I/O error, possibly after storing some spans.
  Result<AppendOutcome> append(const OtlpTraceRequest& request);

  std::optional<StoredTrace> find(const telemetry::TraceId& id) const;
  /// The traces with a span that the query matches, latest first.
  std::vector<StoredTrace> search(const TraceQuery& query) const;
  /// Sorted.
  std::vector<std::string> services() const;
  /// Sorted, without duplicates. Empty for an unknown service.
  std::vector<Operation> operations(std::string_view service) const;
  /// Call counts between services, for spans that started in [from, to) (nanoseconds since the Unix epoch).
  std::vector<ServiceCall> service_calls(std::uint64_t from, std::uint64_t to) const;
  TraceStoreStatistics statistics() const;

 private:
  TraceStore(std::filesystem::path directory, TraceStoreOptions options, UniqueFd lock);
  struct Batch;
  Result<> load();
  Batch sort_spans(const OtlpTraceRequest& request, AppendOutcome& outcome) const;
  ServiceSpans* service_for(const std::string& name);
  bool make_room_for_service();
  Result<> append_to(ServiceSpans& service, const Batch& batch, const std::string& name);
  void keep_quotas();
  void forget_oldest(ServiceSpans& service);
  void forget_empty_services();
  std::optional<StoredTrace> find_locked(const telemetry::TraceId& id) const;

  const std::filesystem::path directory_;
  const TraceStoreOptions options_;
  const UniqueFd lock_;
  mutable std::shared_mutex mutex_;
  // The rest is guarded by mutex_.
  std::map<std::string, std::unique_ptr<ServiceSpans>, std::less<>> services_;
  std::uint64_t next_number_ = 1;
  std::uint64_t bytes_ = 0;
  TraceStoreStatistics statistics_;
};

}  // namespace skerry::platform::collector
