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
    {k2027, kService, "queue.reserved_names",
     "A queue that is named like a part of another queue, such as `email.high`, refuses pushes and workers."},
    {k2027, kService, "queue.keep_tasks",
     "Tasks on Kafka do not expire. A queue's topics have no retention, unless they set their own, and the workers "
     "delete the finished tasks."},
    {k2027, kService, "events.order_moved_keys",
     "A key's events stay in order when partitions are added to their topic (the Kafka property "
     "`skerry.order.moved.keys`)."},
    {k2027, kService, "events.keep_late",
     "With `Ordering::kBySequence`, an event that arrives after its gap was skipped becomes a dead letter instead of "
     "being dropped."},

    // Starting and running a service.

    // The gateway.

    // Telemetry.
    {k2027, kTelemetry, "telemetry.bounded_eviction",
     "While other programs keep the disk full, a store gives up half of its data and then refuses new data, instead of "
     "deleting until it is empty."},

    // Ports.

    // Data and releases.

    // Supervision and deployment.
};

}  // namespace

std::span<const Change> changes() { return kChanges; }

}  // namespace skerry::edition
