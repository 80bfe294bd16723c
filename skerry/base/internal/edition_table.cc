// SPDX-License-Identifier: Apache-2.0
//
// Every behaviour that depends on the edition. An edition takes new entries until it is released. `./dev docs
// reference` writes the manual's list from this file.
#include "skerry/base/internal/edition.h"

namespace skerry::edition {
namespace {

using enum Edition;
using enum Part;

constexpr Change kChanges[] = {
    // Compiling and mapping.

    // SQL.
    {k2027, kService, "sql.strict",
     "SQL that is valid but seldom meant fails instead of logging a warning (`DatabaseOptions::strict`)."},

    // HTTP and gRPC.
    {k2027, kService, "http.outside_errors",
     "When a handler passes on the HTTP or gRPC error of an outside host, its client gets a general 500 or 503, and "
     "the log gets the error. List your own domains and addresses in `SKERRY_INTERNAL_HOSTS`."},
    {k2027, kService, "tls.outside_hosts",
     "`--tls-ca` and the client certificate apply only to service names and `SKERRY_INTERNAL_HOSTS`. Other hosts are "
     "verified against the system's CAs."},
    {k2027, kService, "http.finish_writes",
     "A client that hangs up does not cancel the handler of a POST, PUT, PATCH, DELETE or unary gRPC call. The handler "
     "goes on until its deadline, and at most for the service's drain timeout."},
    {k2027, kService, "grpc.guarded",
     "A `guard.middleware()` of the whole service also checks native gRPC calls, except health checks and reflection."},
    {k2027, kService, "idempotency.host",
     "Without a `scope`, an `Idempotency-Key` that is repeated under another host name gets 422 instead of the first "
     "response, which may be another tenant's."},
    {k2027, kService, "auth.headers_from_gateway",
     "Under mutual TLS, a service takes the user's `x-skerry-auth-*` headers only from the gateway, or from the "
     "callers in `SKERRY_AUTH_HEADERS_FROM`."},
    {k2027, kService, "config.placeholder_variables",
     "The placeholders of a Spring document read only the environment variables in `SKERRY_PLACEHOLDER_VARIABLES`."},

    // Events and queues.

    // Starting and running a service.

    // The gateway.

    // Telemetry.

    // Ports.

    // Data and releases.

    // Supervision and deployment.
};

}  // namespace

std::span<const Change> changes() { return kChanges; }

}  // namespace skerry::edition
