// SPDX-License-Identifier: Apache-2.0
//
// CallPairs turns spans into the calls of a service graph. It pairs a client span with its server span, and a producer
// span with each of its consumer spans. The two come from different processes, so the first one waits for the other.
// Not thread-safe.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "platform/collector/metrics/series_storage.h"
#include "platform/collector/traces/store/stored_span.h"

namespace skerry::platform::collector {

/// Twice the batch delay of OpenTelemetry's SDKs.
inline constexpr std::chrono::milliseconds kMaxPairDelay = std::chrono::seconds(10);
inline constexpr std::size_t kMaxWaitingSpans = 100'000;

/// One span, as its metrics see it.
struct MeasuredSpan {
  telemetry::TraceId trace_id;
  double seconds = 0;
  /// The number of spans that this one stands for.
  double weight = 1;
  bool failed = false;
};

/// The views and pointers are valid only during the callback.
struct GraphCall {
  std::string_view client;
  std::string_view server;
  /// Empty, "messaging_system", "database" or "virtual_node".
  std::string_view connection_type;
  /// Null for a side that reports no spans.
  const MeasuredSpan* client_span = nullptr;
  const MeasuredSpan* server_span = nullptr;
};

class CallPairs {
 public:
  explicit CallPairs(std::function<void(const GraphCall&)> on_call) : on_call_(std::move(on_call)) {}

  void add(const std::string& service, const OtlpSpan& span, const MeasuredSpan& measured, Timestamp now);
  /// Stops waiting for the partners of old spans. A lone client span becomes a call to the peer that it names.
  void expire(Timestamp now);
  /// The number of spans that became part of no call.
  std::uint64_t unpaired() const { return unpaired_; }

 private:
  struct Side {
    std::string service;
    MeasuredSpan span;
  };
  /// The spans that belong to one client or producer span.
  struct Waiting {
    std::optional<Side> client;
    std::vector<Side> servers;
    std::string peer;
    bool is_message = false;
    bool is_paired = false;
    /// A health check or the like, which is no call of the graph.
    bool is_probe = false;
  };
  struct Deadline {
    std::uint64_t key;
    Timestamp time;
  };
  void add_client(const std::string& service, const OtlpSpan& span, const MeasuredSpan& measured, Timestamp now);
  void add_server(const std::string& service, const OtlpSpan& span, const MeasuredSpan& measured, Timestamp now);
  void pair_up(std::uint64_t key, Waiting& waiting, Timestamp now);
  void drop_oldest(bool timed_out);

  const std::function<void(const GraphCall&)> on_call_;
  std::unordered_map<std::uint64_t, Waiting> waiting_;
  /// One for each span that had to wait, oldest first.
  std::deque<Deadline> deadlines_;
  std::uint64_t unpaired_ = 0;
};

}  // namespace skerry::platform::collector
