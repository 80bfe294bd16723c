// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/wire/http_call.h"

#include "skerry/async/timeout.h"
#include "skerry/base/encoding.h"
#include "skerry/grpc/status.h"
#include "skerry/resilience/retry_after.h"

namespace skerry::grpc {
namespace {

/// Timeouts over a year are treated as unlimited, so that deadline arithmetic cannot overflow.
constexpr std::chrono::hours kTimeoutMax{24 * 365};

// W3C Trace Context and Baggage headers, which are not exposed to methods.
bool is_propagation_field(std::string_view name) {
  return name == "traceparent" || name == "tracestate" || name == "baggage";
}

// No validation needed: the name is ours and the value is printable.
void add_status(http::Headers& trailers, const Error& error) {
  trailers.add_validated("grpc-status", status_text(error.code()));
  if (!error.message().empty()) {
    // Leading and trailing spaces would be stripped from a header value, so escape them too.
    std::string text = encode_status_message(error.message());
    if (text.starts_with(' ')) text.replace(0, 1, "%20");
    if (text.ends_with(' ')) text.replace(text.size() - 1, 1, "%20");
    trailers.add_validated("grpc-message", text);
  }
  if (const auto delay = retry_after(error)) {
    const auto milliseconds = std::chrono::ceil<std::chrono::milliseconds>(*delay);
    trailers.add_validated("grpc-retry-pushback-ms", std::to_string(milliseconds.count()));
  }
  const std::string details = encode_status_details(error);
  if (!details.empty()) {
    trailers.add_validated("grpc-status-details-bin", base64_encode(details, /*padding=*/false));
  }
}

}  // namespace

RequestInfo read_request_info(const http::Headers& headers, const CallFields& fields) {
  RequestInfo info;
  for (const auto [name, value] : headers) {
    if (name == fields.timeout) {
      info.timeout = fields.parse_timeout(value);
      if (!info.timeout) info.problem = Error::make(fields.malformed_code, "malformed {}", name);
    } else if (name == fields.encoding) {
      const std::optional<Compression> encoding = compression_from_name(value);
      if (!encoding) info.problem = Error::unimplemented("unsupported {}; use one of {}", name, kAcceptEncoding);
      info.encoding = encoding.value_or(Compression::kIdentity);
    } else if (name == fields.accept_encoding) {
      info.accept_encoding = value;
    } else if (name == "traceparent") {
      info.traceparent = value;
    } else if (name == "tracestate") {
      info.tracestate = value;
    } else if (name == "baggage") {
      info.baggage = value;
    }
  }
  return info;
}

telemetry::SpanContext RequestInfo::remote_span() const {
  if (traceparent.empty()) return {};
  return telemetry::parse_trace_headers(traceparent, tracestate).value_or(telemetry::SpanContext());
}

Metadata read_metadata(const http::Headers& headers) {
  Metadata metadata;
  for (const auto [name, value] : headers) {
    if (!is_propagation_field(name)) add_received_header(metadata, name, value);
  }
  return metadata;
}

void write_metadata(http::Headers& headers, const Metadata& metadata) {
  for (const auto& [key, value] : metadata) {
    // Cannot fail: check_metadata is stricter than header validation.
    (void)headers.add(key, encode_metadata_value(key, value));
  }
}

http::Headers response_trailers(const Result<>& outcome, const Metadata& metadata) {
  http::Headers trailers;
  if (outcome) {
    trailers.add_validated("grpc-status", kStatusTextOk);
  } else {
    add_status(trailers, outcome.error());
  }
  write_metadata(trailers, metadata);
  return trailers;
}

Result<> read_outcome(int http_status, const http::Headers& headers, const http::Headers& trailers) {
  // A response without a body may have everything in its only header block ("Trailers-Only").
  const http::Headers& source = trailers.contains("grpc-status") ? trailers : headers;
  return status_from_trailers(
      {source.get("grpc-status"), source.get("grpc-message"), source.get("grpc-status-details-bin")}, http_status);
}

Task<> within_timeout(const RequestInfo& info, Task<> task) {
  if (!info.timeout || *info.timeout > kTimeoutMax) return task;
  return with_timeout(*info.timeout, std::move(task));
}

}  // namespace skerry::grpc
