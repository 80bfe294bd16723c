// SPDX-License-Identifier: Apache-2.0
//
// TopicIds converts between the log's topic numbers and the UUIDs that clients see (KIP-516). A UUID is half a hash of
// the cluster id and half the topic's number. It therefore needs no storage, never changes, and is not reused by a
// re-created topic or by another data directory.
//
//   protocol::Uuid uuid = ids.uuid_of(topic.id);
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "platform/kafka/log/types.h"
#include "platform/kafka/protocol/codec.h"

namespace skerry::platform::kafka {

class TopicIds {
 public:
  explicit TopicIds(std::string_view cluster_id);

  /// Zero for the number 0, which no topic has.
  protocol::Uuid uuid_of(log::TopicId id) const;
  /// Nullopt for a UUID that this cluster cannot have made.
  std::optional<log::TopicId> id_of(const protocol::Uuid& uuid) const;

 private:
  std::string prefix_;
};

}  // namespace skerry::platform::kafka
