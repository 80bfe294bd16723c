// SPDX-License-Identifier: Apache-2.0
//
// Turns a record without CloudEvents headers, as most Kafka producers write it, into an event.
#pragma once

#include <optional>

#include "skerry/events/subscriber/handling.h"

namespace skerry::events::internal {

/// True if the record is a CloudEvent neither in binary nor in structured mode.
bool is_plain(const kafka::Record& record);

/// True if the record only deletes its key from a compacted topic.
bool is_tombstone(const kafka::Record& record);

/// Gives the event the type and format of the topic's handler. Fails with INVALID_ARGUMENT if there are several
/// handlers.
Result<CloudEvent> event_of_plain_record(const kafka::Record& record, const TopicSubscription& topic,
                                         const std::optional<Redrive>& redrive);

}  // namespace skerry::events::internal
