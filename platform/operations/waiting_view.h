// SPDX-License-Identifier: Apache-2.0
//
// The JSON of the events that wait in a service's database, for `skerry ctl` and the dashboard. Pure.
#pragma once

#include <boost/json/object.hpp>

#include <string>

#include "platform/operations/message_view.h"
#include "skerry/events/internal/waiting_events.h"

namespace skerry::platform {

/// When the event was created or is due: a time, "now", or nothing if it waits behind another.
std::string waiting_time_text(const events::internal::WaitingEvent& event);

/// With the whole record, so that an operator can keep what is discarded, and the fields of add_event_fields().
boost::json::object waiting_json(events::internal::WaitingPlace place, const events::internal::WaitingEvent& event,
                                 const grpc::RemoteType* type = nullptr);

}  // namespace skerry::platform
