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

    // Events and queues.

    // Starting and running a service.

    // The gateway.

    // Telemetry.

    // Ports.
    {k2027, kPlatform, "ports.credentials",
     "Under `skerry run`, the registry, the broker, the OTLP ports, the services' admin listeners and the sidecars' "
     "APIs ask for credentials, which Skerry generates and gives to the services and to `skerry ctl`."},
    {k2027, kPlatform, "supervisor.start_patience",
     "A process that `unresponsive_timeout` ends during its start gets twice as long for its next attempt."},

    // Data and releases.

    // Supervision and deployment.
};

}  // namespace

std::span<const Change> changes() { return kChanges; }

}  // namespace skerry::edition
