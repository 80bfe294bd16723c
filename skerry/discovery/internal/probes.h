// SPDX-License-Identifier: Apache-2.0
//
// The requests with which health checks ask an instance. Each fails with the reason. None has a timeout of its own: use
// with_probe_timeout().
#pragma once

#include <string>
#include <string_view>

#include "skerry/async/task.h"
#include "skerry/discovery/instance.h"
#include "skerry/http/client.h"
#include "skerry/net/address.h"

namespace skerry::discovery {

/// The header in which a Service answers GET /health with the name that it registers under.
inline constexpr std::string_view kServiceHeader = "skerry-service";

/// Whether a probe failed because the instance answered that it is not healthy, rather than for lack of an answer.
bool is_unhealthy_answer(const Error& error);

struct ProbeClients {
  http::Client* http1;
  http::Client* http2;
  /// Not sent if empty.
  std::string_view user_agent = "skerry-health-check";
};

/// Runs an HTTP, gRPC or TCP check of the instance at `address`, untraced. An HTTP check expects a 2xx status, and its
/// error quotes the beginning of the body. Over TLS, the certificate must be valid for `authority`, which defaults to
/// the probed address.
Task<> probe_instance(ProbeClients clients, HealthCheck check, net::HostPort address, std::string authority = {});

/// Fails with DEADLINE_EXCEEDED and "no response within 2000 ms" after the check's timeout.
Task<> with_probe_timeout(HealthCheck check, Task<> probing);

/// "HTTP GET 127.0.0.1:40001/ready"
std::string describe_probe(const HealthCheck& check, net::HostPort address);
/// The same, and " passed" or " failed: " with the reason.
std::string describe_result(const HealthCheck& check, net::HostPort address, const Result<>& probed);

Task<> probe_tcp(net::HostPort address);

struct ServiceAnswer {
  /// Empty if it does not say.
  std::string name;
  /// It has no /health, or one that says no name.
  bool is_other_program = false;
};

/// Asks who gets the calls for `expected` at this address.
Task<ServiceAnswer> probe_service(http::Client& client, std::string expected, net::HostPort address);

/// Calls grpc.health.v1.Health/Check and expects SERVING. `client` must use HTTP/2; `head` supplies the scheme, the
/// authority and any headers.
Task<> probe_grpc(http::Client& client, http::RequestHead head, net::HostPort address, std::string service);

}  // namespace skerry::discovery
