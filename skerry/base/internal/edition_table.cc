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
    {k2027, kGateway, "gateway.session_grace",
     "While the identity provider is down, a login with `refresh` gets 503 once its refresh is an hour overdue."},
    {k2027, kGateway, "gateway.whole_reloads",
     "If a saved `gateway` section changes a key that needs a restart, its other changes wait for that restart too."},
    {k2027, kGateway, "gateway.strict_keys",
     "The gateway refuses, instead of warning about, a key that has no effect where it stands, an empty condition, and "
     "a route or host that drops a protection without saying so."},
    {k2027, kGateway, "gateway.needs_values",
     "A key of the `gateway` section without a value, as a template may leave it, is an error unless it removes a "
     "default."},
    {k2027, kGateway, "gateway.keeps_protections",
     "A reload is refused if a route merely lacks the `auth`, `allow` or address list that it had. Write `auth: none` "
     "or the like."},
    {k2027, kPlatform, "platform.survives_sighup",
     "`skerry run`, `skerry gateway` and the other servers ignore SIGHUP instead of stopping, unless they were started "
     "from a terminal."},

    // Telemetry.

    // Ports.

    // Data and releases.

    // Supervision and deployment.
};

}  // namespace

std::span<const Change> changes() { return kChanges; }

}  // namespace skerry::edition
