// SPDX-License-Identifier: Apache-2.0
//
// Creates the network transport for an OTLP collector: gRPC or HTTP, depending on the endpoint. Pass the result to an
// Exporter (skerry/otlp/exporter.h).
#pragma once

#include <memory>
#include <string_view>

#include "skerry/base/result.h"
#include "skerry/net/tls.h"
#include "skerry/otlp/endpoint.h"
#include "skerry/otlp/transport.h"

namespace skerry::otlp {

/// Returns a transport for `url`, or INVALID_ARGUMENT (see skerry/otlp/endpoint.h). The transport connects on the first
/// request and reconnects as needed. `tls` is used for https; if null, the system's CAs are trusted. Create and use the
/// transport in tasks of one runtime.
Result<std::unique_ptr<Transport>> connect(std::string_view url, std::shared_ptr<net::TlsClient> tls = nullptr);

struct Destination {
  Endpoint endpoint;
  /// For an endpoint with TLS. Null: the system's CAs are trusted.
  std::shared_ptr<net::TlsClient> tls = nullptr;
  RequestOptions request = {};
};

/// Like connect(), with headers and compression.
std::unique_ptr<Transport> make_transport(Destination destination);

}  // namespace skerry::otlp
