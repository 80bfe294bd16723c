// SPDX-License-Identifier: Apache-2.0
//
// Trace store queries, and their parser for the query strings of Jaeger's HTTP API.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/telemetry/trace_id.h"

namespace skerry::platform::collector {

struct StoredSpan;

inline constexpr std::size_t kDefaultTracesPerQuery = 20;
inline constexpr std::size_t kMaxTracesPerQuery = 1500;

/// A single span must satisfy all conditions.
struct TraceQuery {
  std::string service;
  /// Empty: any.
  std::string operation;
  /// Start of the span, in nanoseconds since 1970, both ends included.
  std::uint64_t start_from = 0;
  std::uint64_t start_to = std::numeric_limits<std::uint64_t>::max();
  /// Duration in nanoseconds, both ends included.
  std::uint64_t min_duration = 0;
  std::uint64_t max_duration = std::numeric_limits<std::uint64_t>::max();
  /// Attributes of the span or its resource, by their text; "error", "span.kind" and "otel.status_code" as Jaeger shows
  /// them.
  std::vector<std::pair<std::string, std::string>> tags;
  std::size_t limit = kDefaultTracesPerQuery;
  /// As version_of() returns it; an empty string selects spans without one.
  std::optional<std::string> version = {};
  /// Ignores spans that were exported only because they failed.
  bool sampled_only = false;
  /// As OTLP numbers the kinds.
  std::optional<int> kind = {};
  /// A further condition, for which the span must be decoded.
  std::function<bool(const StoredSpan&)> accept = nullptr;
  /// Byte strings, one of which `accept` requires in the encoded span or resource. They only let TraceStore::scan skip
  /// spans and whole files without decoding them. The case of ASCII letters is ignored.
  std::vector<std::string> needles = {};
};

/// A version of a service, and when its first and last stored spans started (nanoseconds since 1970).
struct Release {
  std::string version;
  std::uint64_t first_start = 0;
  std::uint64_t last_start = 0;
  friend bool operator==(const Release&, const Release&) = default;
};

struct Operation {
  std::string name;
  /// "server", "client" ...; empty if unspecified.
  std::string kind;
  friend auto operator<=>(const Operation&, const Operation&) = default;
};

struct ServiceCall {
  std::string parent;
  std::string child;
  std::uint64_t count = 0;
  friend bool operator==(const ServiceCall&, const ServiceCall&) = default;
};

/// A query string's parameters, decoded, in their order.
using QueryParameters = std::vector<std::pair<std::string, std::string>>;

/// A parsed `GET /api/traces` request.
struct TraceRequest {
  /// The traceID parameters. If any are given, `query` is ignored.
  std::vector<telemetry::TraceId> ids;
  TraceQuery query;
};

/// Reads the parameters of `GET /api/traces`: service, operation, start and end (microseconds since 1970), lookback
/// (like "2h", where there is no start), minDuration and maxDuration (like "1.5ms"), tags (a JSON object), tag
/// (key:value, may be repeated), limit, traceID (may be repeated). Others are ignored. `now` is in nanoseconds since
/// 1970. Fails with INVALID_ARGUMENT, which names the parameter.
Result<TraceRequest> parse_trace_request(const QueryParameters& parameters, std::uint64_t now);

/// Parses a user-entered trace ID: up to 32 hex digits, case-insensitive. Shorter IDs are left-padded with
/// zeros.
std::optional<telemetry::TraceId> parse_trace_id(std::string_view text);

/// Parses a Go duration ("1.5s", "100ms", "2h45m", "300us") into nanoseconds. Also accepts "d" and "w" for days and
/// weeks, since the Jaeger UI offers them.
std::optional<std::uint64_t> parse_go_duration(std::string_view text);

/// The span kind's name in tags and operations; empty if unspecified.
std::string_view span_kind_name(int kind);

}  // namespace skerry::platform::collector
