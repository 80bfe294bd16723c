// SPDX-License-Identifier: Apache-2.0
//
// Finds the dead letters that their key has overtaken: the topic has a later event of the key which is neither an
// unresolved nor a discarded letter. Redriving such a letter would apply an old event after a newer one.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "skerry/events/dead_letter.h"
#include "skerry/kafka/admin.h"

namespace skerry::events::internal {

/// By the original position of the letter: what shows that it was overtaken, or why that cannot be ruled out.
using OvertakenLetters = std::map<RecordPosition, std::string>;

/// `unhandled` has the original positions of the unresolved and the discarded letters. A letter that holds its key is
/// never overtaken. The arguments must outlive the task.
Task<OvertakenLetters> find_overtaken(kafka::Admin& admin, std::string topic, const std::vector<DeadLetter>* letters,
                                      const std::set<RecordPosition>* unhandled);

}  // namespace skerry::events::internal
