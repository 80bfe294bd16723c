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
    {k2027, kService, "sql.separate_results",
     "Every query refuses to join the results of a MySQL procedure. Read them from `result_sets` of a batch."},
    {k2027, kService, "sql.typed_values",
     "`sql::values()` keeps the type of a bool, duration, decimal, time, date or UUID, as a direct argument does. Such "
     "a `Value` is only for passing to a statement. On MySQL, a string that looks like a timestamp keeps its `Z`."},
    {k2027, kService, "sql.typed_select",
     "On PostgreSQL, `select ?` returns a number, bool or duration in its own type instead of as text."},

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
