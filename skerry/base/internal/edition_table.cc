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
    {k2027, kService, "mapping.missing_members",
     "In JSON and parameters, a member that is neither optional nor a collection is required unless it has a default. "
     "Events, tasks, saga data, cache entries and `sql::Json` are read as before."},
    {k2027, kService, "mapping.unreadable_values",
     "An unset `Date` or `Decimal`, or an enumerator that its description lacks, is an error as an SQL argument and a "
     "panic in JSON, because it could not be read back."},
    {k2027, kService, "mapping.invalid_utf8",
     "`to_json` replaces invalid UTF-8 with U+FFFD, and a strict SQLite database refuses to store it."},
    {k2027, kService, "mapping.ambiguous_columns",
     "Reading a column by a name that the result has twice, as after `select *` with a join, fails."},
    {k2027, kBuild, "build.compile_errors",
     "With `EDITION 2027` in CMake, a dropped `Error`, a forgotten `co_await` or `co_return`, and a member that its "
     "struct's description lacks stop the build."},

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

    // Supervision and deployment.
};

}  // namespace

std::span<const Change> changes() { return kChanges; }

}  // namespace skerry::edition
