// SPDX-License-Identifier: Apache-2.0
//
// The transport for OTLP over gRPC (https://opentelemetry.io/docs/specs/otlp/#otlpgrpc). To choose the transport from a
// URL, use skerry/otlp/connect.h.
#pragma once

#include <memory>
#include <string>

#include "skerry/net/tls.h"
#include "skerry/otlp/transport.h"

namespace skerry::otlp {

/// Returns a transport to `authority` ("host:port"). If `tls` is null, the connection is not encrypted.
std::unique_ptr<Transport> make_grpc_transport(std::string authority, std::shared_ptr<net::TlsClient> tls,
                                               const RequestOptions& options = {});

}  // namespace skerry::otlp
