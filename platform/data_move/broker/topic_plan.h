// SPDX-License-Identifier: Apache-2.0
//
// The settings of a topic on the target, while it is filled and afterwards. Does no I/O.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "skerry/kafka/admin.h"

namespace skerry::platform::data_move {

using TopicConfig = std::map<std::string, std::string>;

/// The topic as a service with these client properties would create it, with the source's partitions and settings. The
/// embedded broker's retention and size limit become settings, so that the target's defaults drop no event.
Result<skerry::kafka::TopicSpec> plan_topic(const skerry::kafka::TopicSpec& source,
                                            const skerry::kafka::Properties& properties,
                                            std::int64_t max_message_bytes);

/// `config` with what makes the topic keep every record as it is sent.
TopicConfig while_copying(TopicConfig config, std::int64_t largest_record_bytes);
/// `planned`, and the topic's `present` settings that neither it nor while_copying() has.
TopicConfig after_copying(TopicConfig planned, TopicConfig present);

}  // namespace skerry::platform::data_move
