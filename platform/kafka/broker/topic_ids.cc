// SPDX-License-Identifier: Apache-2.0
#include "platform/kafka/broker/topic_ids.h"

#include "skerry/auth/internal/crypto.h"

namespace skerry::platform::kafka {

TopicIds::TopicIds(std::string_view cluster_id)
    : prefix_(auth::internal::sha256(cluster_id).substr(0, sizeof(protocol::Uuid) - sizeof(log::TopicId))) {
  // In Base64 the id must not start with '-', which tools would take for an option.
  prefix_[0] = static_cast<char>(prefix_[0] & 0x7f);
}

protocol::Uuid TopicIds::uuid_of(log::TopicId id) const {
  protocol::Uuid uuid{};
  if (id == 0) return uuid;
  std::string bytes = prefix_;
  protocol::Writer(bytes).integer(static_cast<std::int64_t>(id));
  bytes.copy(uuid.data(), uuid.size());
  return uuid;
}

std::optional<log::TopicId> TopicIds::id_of(const protocol::Uuid& uuid) const {
  const std::string_view bytes(uuid.data(), uuid.size());
  if (!bytes.starts_with(prefix_)) return std::nullopt;
  return static_cast<log::TopicId>(protocol::Reader(bytes.substr(prefix_.size())).integer<std::int64_t>());
}

}  // namespace skerry::platform::kafka
