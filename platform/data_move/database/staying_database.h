// SPDX-License-Identifier: Apache-2.0
//
// A database that does not move with the broker is not written to, so it must hold no offset that changes.
#pragma once

#include "platform/data_move/database/service_database.h"
#include "platform/data_move/report.h"
#include "skerry/events/internal/moved_events.h"

namespace skerry::platform::data_move {

/// FAILED_PRECONDITION names a table with such an offset. MySQL is not read, and gets a note. The arguments must
/// outlive the task.
Task<> check_offsets_stay(const ServiceDatabase* database, const events::internal::MovedEvents* renumbered,
                          const Report* report);

}  // namespace skerry::platform::data_move
