// SPDX-License-Identifier: Apache-2.0
//
// The admin routes under /debug/waiting-events, through which the dashboard reaches a service's database. PLACE is
// outbox, scheduled or retries.
//
//   GET  /counts                        the number of events by place
//   GET  /PLACE?FILTER, /PLACE/show?id= a WaitingPage without large values, or one WaitingEvent
//   POST /PLACE/discard?id=, /send?id=  the WaitingEvent
//   POST /PLACE/send-all?FILTER         the number of events
//   POST /dismiss-gaps                  the number of gaps
//
// The root itself returns EventGaps.
#pragma once

#include "skerry/events/bus.h"
#include "skerry/http/routes.h"

namespace skerry::events::internal {

/// The database and the options must outlive the routes. Without `allows_access`, only the root and the counts answer.
void add_waiting_routes(http::Routes& routes, sql::Database& database, const BusOptions& options, bool allows_access);

}  // namespace skerry::events::internal
