// SPDX-License-Identifier: Apache-2.0
//
// The parts of the dead letter format that only this module uses; see skerry/events/dead_letter.h. Does no I/O.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "skerry/events/dead_letter.h"

namespace skerry::events::internal {

/// A redrive with this header also redrives the letters of its key that are only held. The value says where the record
/// comes from: "all" for DeadLetters, and "copy" for the subscriber's own copy, whose letter is still unresolved.
inline constexpr std::string_view kRedriveRestHeader = "dlq_redrive_rest";

/// Adds that header to a result of redriven().
void redrive_rest(kafka::Record& record);
bool redrives_rest(const kafka::Record& record);
/// Returns the redrive that the subscriber stores for an event that is only held.
kafka::Record held_copy(kafka::Record record, const DeathCertificate& death);
bool is_held_copy(const kafka::Record& record);

/// Formats the header `dlq_timestamp`: as RFC 3339, or in milliseconds if parse_time() could not read that.
std::string format_record_time(kafka::Timestamp timestamp);
std::optional<kafka::Timestamp> parse_record_time(std::string_view text);

/// Names a record within its topic. The timestamp tells the records of a re-created topic apart.
std::string event_name(const kafka::Record& original);
/// Like resolution(), for a writer that knows the original record but not the offset of its letter.
kafka::Record event_resolution(const kafka::Record& original, std::string_view group, std::string_view how);
/// Returns the event_name() in a result of event_resolution(), or null.
const std::string* resolved_event(const kafka::Record& record);

}  // namespace skerry::events::internal
