// SPDX-License-Identifier: Apache-2.0
//
// Formats dead letters as text and as JSON. The functions are pure.
#pragma once

#include <boost/json/fwd.hpp>

#include <string>
#include <vector>

#include "skerry/events/dead_letters.h"

namespace skerry::cmd {

/// {"topic":"shop.orders","group":"payment","letters":3}
boost::json::value queue_json(const events::DeadLetterQueue& queue);
/// All fields of the dead letter. "key" and "value" hold textual data; "key_base64" and "value_base64" hold the raw
/// bytes, or null if the record has none.
boost::json::value letter_json(const events::DeadLetter& letter);

/// Formats a table, or a message if the list is empty.
std::string queues_text(const std::vector<events::DeadLetterQueue>& queues);
std::string letters_text(const std::vector<events::DeadLetter>& letters);
/// Formats all fields of the dead letter on multiple lines.
std::string letter_text(const events::DeadLetter& letter);

}  // namespace skerry::cmd
