// SPDX-License-Identifier: Apache-2.0
//
// OTLP over gRPC (https://opentelemetry.io/docs/specs/otlp/#otlpgrpc).
#pragma once

#include <memory>
#include <string>

#include "skerry/net/tls.h"
#include "skerry/otlp/transport.h"

namespace skerry::otlp {

/// Without `tls` nothing is encrypted.
std::unique_ptr<Transport> make_grpc_transport(std::string authority, std::shared_ptr<net::TlsClient> tls,
                                               const RequestOptions& options = {});

}  // namespace skerry::otlp
