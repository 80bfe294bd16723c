// SPDX-License-Identifier: Apache-2.0
//
// The transport for OTLP over HTTP with binary protobuf (https://opentelemetry.io/docs/specs/otlp/#otlphttp). To choose
// the transport from a URL, use skerry/otlp/connect.h.
#pragma once

#include <memory>

#include "skerry/net/tls.h"
#include "skerry/otlp/endpoint.h"
#include "skerry/otlp/transport.h"

namespace skerry::otlp {

/// The largest response body accepted from a collector.
inline constexpr std::size_t kMaxResponseBytes = 256 * 1024;

/// Returns a transport to `endpoint`. `tls` is used if the endpoint requires TLS.
std::unique_ptr<Transport> make_http_transport(Endpoint endpoint, std::shared_ptr<net::TlsClient> tls,
                                               RequestOptions options = {});

}  // namespace skerry::otlp
