// SPDX-License-Identifier: Apache-2.0
//
// ClientSpan: the span of a request that goes out, by OpenTelemetry's conventions for HTTP clients. Internal to http/.
#pragma once

#include <optional>

#include "skerry/http/head.h"
#include "skerry/telemetry/span.h"

namespace skerry::http::internal {

/// Current until `finish`: a request that follows a redirect stands beside the first one.
class ClientSpan {
 public:
  explicit ClientSpan(const RequestHead& request);
  /// Ends the span with the response's status, or with the failure where there is no response.
  void finish(const Error* failure, int status);

 private:
  std::optional<telemetry::Span> span_;
};

}  // namespace skerry::http::internal
