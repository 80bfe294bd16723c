// SPDX-License-Identifier: Apache-2.0
//
// RecentWork counts the latest spans of each operation, and remembers some that failed or took long. Unlike a rate over
// a fixed time, its window stretches until it holds enough requests, so it also serves a route with one request a
// minute. Thread-safe; does no I/O.
#pragma once

#include <array>
#include <chrono>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "platform/collector/metrics/series_storage.h"
#include "platform/collector/traces/store/trace_store.h"
#include "platform/watch/symptom_report.h"

namespace skerry::platform::collector {

/// The window is this long, and longer while it has fewer spans than kMinWindowSpans.
inline constexpr std::chrono::seconds kWorkWindow{60};
inline constexpr std::chrono::minutes kMaxWorkWindow{15};
inline constexpr std::uint32_t kMinWindowSpans = 10;
/// Nothing below the first is called slow. All are bounds of the span metrics, which hold an operation's past.
inline constexpr std::array<double, 8> kSlowBounds{0.5, 1, 2.5, 5, 10, 30, 60, 300};
/// Of one service and of all. Beyond them, an operation that has been quiet longest gives way to one in trouble.
inline constexpr std::size_t kMaxServiceOperations = 500;
inline constexpr std::size_t kMaxWatchedOperations = 10'000;
inline constexpr std::size_t kMaxExamples = 60;

struct WorkKey {
  std::string service;
  WorkKind kind = WorkKind::kRequest;
  /// Empty for all requests of the service together.
  std::string operation = {};
  /// The service's namespace.
  std::string space = {};

  auto operator<=>(const WorkKey&) const = default;
};

struct WorkExample {
  telemetry::TraceId trace_id;
  /// In bytes.
  std::string span_id;
  /// By the sender's clock, in nanoseconds.
  std::uint64_t span_start = 0;
  /// By the collector's clock.
  Timestamp start = 0;
  Timestamp end = 0;

  double seconds() const { return static_cast<double>(end - start) / 1000; }
};

struct WorkCounts {
  std::uint32_t all = 0;
  std::uint32_t failed = 0;
  /// Those that did not fail and took longer than each of kSlowBounds.
  std::array<std::uint32_t, kSlowBounds.size()> longer = {};
  /// What the spans stand for, since a sampler may keep more of the failed ones.
  float weight = 0;
  float failed_weight = 0;

  void add(const WorkCounts& other);
};

struct WorkWindow {
  WorkKey key;
  WorkCounts counts = {};
  /// Oldest first. They reach back at least twice as far as kWorkWindow.
  std::vector<WorkExample> failed = {};
  std::vector<WorkExample> slow = {};
  /// When the latest span of all ended.
  Timestamp last_end = 0;
};

/// When a span that arrives `now` has ended, by the collector's clock.
Timestamp end_by_own_clock(const OtlpSpan& span, Timestamp now);

class RecentWork {
 public:
  /// Keeps at most one failed and one slow example of an operation in each `spacing`.
  explicit RecentWork(std::chrono::milliseconds spacing) : spacing_(spacing.count()) {}

  void add(const OtlpTraceRequest& request, Timestamp now);
  /// The operations with a failed or a long span in their window.
  std::vector<WorkWindow> troubled(Timestamp now);
  /// See SymptomReport::working.
  std::map<std::string, std::string> working(Timestamp now);
  /// The names that services of several namespaces have.
  std::set<std::string> ambiguous_names();

 private:
  struct Slot {
    Timestamp start = 0;
    WorkCounts counts = {};
  };
  struct Operation {
    /// Oldest first.
    std::vector<Slot> slots;
    std::vector<WorkExample> failed;
    std::vector<WorkExample> slow;
    Timestamp last_end = 0;

    void expire(Timestamp now);
  };
  using Operations = std::map<std::pair<WorkKind, std::string>, Operation>;
  /// A name and a namespace.
  using ServiceKey = std::pair<std::string, std::string>;
  struct Service {
    Operations operations;
    std::string latest_instance;
  };

  void add_span(const ServiceKey& service, const OtlpSpan& span, Timestamp now);
  void count(Operation* operation, const OtlpSpan& span, bool failed, bool is_timed, Timestamp now) const;
  Operation* operation_for(const ServiceKey& service, WorkKind kind, std::string name, bool is_troubled);
  void expire(Timestamp now);

  const Timestamp spacing_;
  std::mutex mutex_;
  // The rest is guarded by mutex_.
  std::map<ServiceKey, Service> services_;
  std::size_t count_ = 0;
  Timestamp expired_at_ = 0;
};

}  // namespace skerry::platform::collector
