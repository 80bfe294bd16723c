// SPDX-License-Identifier: Apache-2.0
//
// RequestSummary says in one line what a trace was about and how it ended. A refusal that passes through three spans is
// one outcome, not three errors. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "platform/collector/traces/store/stored_span.h"

namespace skerry::platform::collector {

inline constexpr std::string_view kOutcomeKey = "skerry.outcome";
inline constexpr std::string_view kOrderIdKey = "order.id";
inline constexpr std::string_view kSagaIdKey = "saga.id";
/// Limits on each text and each list of a summary.
inline constexpr std::size_t kMaxSummaryTextBytes = 512;
inline constexpr std::size_t kMaxSummaryItems = 20;

enum class RequestResult : std::uint8_t {
  kOk,
  /// The system worked and said no: a 4xx status, or an outcome such as "cancelled".
  kRefused,
  /// A 5xx status, or background work whose last attempt failed.
  kFailed,
};
std::string_view result_name(RequestResult result);

/// A span that a summary points to.
struct NotableSpan {
  std::string span_id;
  std::string service;
  std::string name;
  /// The error that made the span notable, if any.
  std::string error = {};
};

struct RequestSummary {
  telemetry::TraceId trace_id;
  /// Of the whole trace, in nanoseconds.
  std::uint64_t start = 0;
  std::uint64_t duration = 0;
  /// The first span's service, name and duration.
  std::string service = {};
  std::string operation = {};
  std::uint64_t response_time = 0;
  /// The trace did not start with a served request, or that request was a probe.
  bool internal = false;
  std::string method = {};
  /// The most specific route: a proxy knows only a prefix.
  std::string route = {};
  std::string path = {};
  /// For gRPC, the HTTP status of its code.
  std::optional<int> status = {};
  std::string grpc_status = {};
  RequestResult result = RequestResult::kOk;
  std::string outcome = {};
  std::string reason = {};
  /// Where a failure or refusal began.
  std::optional<NotableSpan> cause = {};
  std::string order_id = {};
  std::string saga_id = {};
  std::size_t spans = 0;
  std::size_t failed_spans = 0;
  /// The first span is not the only one whose parent is missing.
  bool incomplete = false;
  /// With their numbers of spans, most first.
  std::vector<std::pair<std::string, std::size_t>> services = {};
  std::size_t retry_count = 0;
  std::vector<NotableSpan> retries = {};
  std::vector<NotableSpan> compensations = {};
};

/// Precondition: the trace has a span.
RequestSummary summarize_request(const StoredTrace& trace);

/// The HTTP status that the span records, also by way of a gRPC code.
std::optional<int> status_of_span(const OtlpSpan& span);
/// Whether the request is a health check, a scrape, or a look-up of the service's API.
bool is_probe_span(const OtlpSpan& span);
/// By its status, or by OpenTracing's attribute.
bool is_failed_span(const OtlpSpan& span);
std::uint64_t duration_of_span(const OtlpSpan& span);

}  // namespace skerry::platform::collector
