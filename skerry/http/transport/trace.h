// SPDX-License-Identifier: Apache-2.0
//
// Propagates traces and baggage in headers: W3C Trace Context and W3C Baggage.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "skerry/http/headers.h"
#include "skerry/telemetry/baggage.h"
#include "skerry/telemetry/span_context.h"

namespace skerry::http {

/// The response header that carries the request's trace ID, for manual lookup.
inline constexpr std::string_view kTraceIdField = "x-trace-id";

/// The hexadecimal trace ID of the running task's current span; empty if there is no span.
std::string current_trace_id();

namespace internal {

/// Returns the caller's span; invalid if the headers specify none or several.
telemetry::SpanContext extract_span(const Headers& headers);
/// Returns nullopt if the baggage is missing or malformed.
std::optional<telemetry::Baggage> extract_baggage(const Headers& headers);

/// Overwrites the trace headers with the running task's span and baggage. Baggage often names the user or the
/// tenant, so it is not sent if `authority` is an outside host.
void inject_trace(Headers& headers, std::string_view authority);
/// Sets kTraceIdField to the current trace ID, unless already set.
void add_trace_id(Headers& headers);

}  // namespace internal
}  // namespace skerry::http
