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

    // Data and releases.
    {k2027, kPlatform, "data.confirm",
     "A start or a reload that would leave a database, the broker, the registry or a release behind waits for `skerry "
     "confirm` instead of logging a warning."},
    {k2027, kPlatform, "release.read_only",
     "The folder of a released program is read-only, so a program that keeps data beside itself fails instead of "
     "starting without that data."},

    // Supervision and deployment.
};

}  // namespace

std::span<const Change> changes() { return kChanges; }

}  // namespace skerry::edition
