// SPDX-License-Identifier: Apache-2.0
//
// Maps a call to HTTP, for clients and servers: request headers, metadata and response trailers (PROTOCOL-HTTP2). Does
// no I/O.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/async/task.h"
#include "skerry/grpc/compression.h"
#include "skerry/grpc/metadata.h"
#include "skerry/grpc/timeout.h"
#include "skerry/http/headers.h"
#include "skerry/telemetry/span_context.h"

namespace skerry::grpc {

inline constexpr std::string_view kGrpcContentType = "application/grpc";

/// The protocol-specific headers from which RequestInfo is read.
struct CallFields {
  std::string_view timeout;
  std::optional<std::chrono::nanoseconds> (*parse_timeout)(std::string_view text);
  std::string_view encoding;
  std::string_view accept_encoding;
  /// The error code for a malformed timeout.
  Code malformed_code = Code::kInvalidArgument;
};
inline constexpr CallFields kGrpcFields{"grpc-timeout", parse_timeout, "grpc-encoding", "grpc-accept-encoding",
                                        Code::kInternal};

/// Information from the request headers, other than metadata.
struct RequestInfo {
  /// The call's timeout; nullopt if unlimited.
  std::optional<std::chrono::nanoseconds> timeout;
  /// The encoding of compressed messages.
  Compression encoding = Compression::kIdentity;
  /// Why the call cannot be served: a timeout or an encoding that is not understood.
  std::optional<Error> problem;
  /// The encodings that the client accepts. Valid as long as the headers.
  std::string_view accept_encoding;
  /// W3C Trace Context. Valid as long as the headers.
  std::string_view traceparent;
  std::string_view tracestate;
  std::string_view baggage;

  telemetry::SpanContext remote_span() const;
};

RequestInfo read_request_info(const http::Headers& headers, const CallFields& fields = kGrpcFields);

/// The metadata among the headers or trailers of a message.
Metadata read_metadata(const http::Headers& headers);

/// Adds metadata as header fields. Precondition: check_metadata accepts it.
void write_metadata(http::Headers& headers, const Metadata& metadata);

/// The status trailers plus the call's own trailers.
http::Headers response_trailers(const Result<>& outcome, const Metadata& metadata);

/// Reads a response's status from its trailers, or from its headers if it has no body.
Result<> read_outcome(int http_status, const http::Headers& headers, const http::Headers& trailers);

/// Runs the task under the client's timeout.
Task<> within_timeout(const RequestInfo& info, Task<> task);

}  // namespace skerry::grpc
