// SPDX-License-Identifier: Apache-2.0
//
// Formats dead letters as text. The functions are pure.
#pragma once

#include <string>
#include <vector>

#include "skerry/events/dead_letters.h"

namespace skerry::cmd {

/// Formats a table, or a message if the list is empty.
std::string queues_text(const std::vector<events::DeadLetterQueue>& queues);
std::string letters_text(const std::vector<events::DeadLetter>& letters);
/// Formats all fields of the dead letter on multiple lines.
std::string letter_text(const events::DeadLetter& letter);

}  // namespace skerry::cmd
