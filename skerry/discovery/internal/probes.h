// SPDX-License-Identifier: Apache-2.0
//
// The requests with which health checks ask an instance. Each fails with the reason, and has no timeout of its own.
#pragma once

#include <string>
#include <string_view>

#include "skerry/async/task.h"
#include "skerry/http/client.h"
#include "skerry/net/address.h"

namespace skerry::discovery {

/// The header in which a Service answers GET /health with the name that it registers under.
inline constexpr std::string_view kServiceHeader = "skerry-service";

/// Whether a probe failed because the instance answered that it is not healthy, rather than for lack of an answer.
bool is_unhealthy_answer(const Error& error);

Task<> probe_tcp(net::HostPort address);

/// Returns the name of the service that gets the calls for `expected` at this address; empty if it does not say.
Task<std::string> probe_service(http::Client& client, std::string expected, net::HostPort address);

/// Expects a 2xx status. The error quotes the beginning of the body.
Task<> probe_http(http::Client& client, http::RequestHead head, net::HostPort address);

/// Calls grpc.health.v1.Health/Check and expects SERVING. `client` must use HTTP/2; `head` supplies the scheme, the
/// authority and any headers.
Task<> probe_grpc(http::Client& client, http::RequestHead head, net::HostPort address, std::string service);

}  // namespace skerry::discovery
