// SPDX-License-Identifier: Apache-2.0
//
// The transports over the network.
#pragma once

#include <memory>
#include <string_view>

#include "skerry/base/result.h"
#include "skerry/net/tls.h"
#include "skerry/otlp/endpoint.h"
#include "skerry/otlp/transport.h"

namespace skerry::otlp {

/// The transport that a collector's URL asks for (skerry/otlp/endpoint.h). Connects with the first request, and again
/// whenever that is needed. `tls` is for https; null: the authorities of the system are trusted. To be made and used in
/// tasks of one runtime.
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
