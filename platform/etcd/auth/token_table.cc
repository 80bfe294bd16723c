// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/auth/token_table.h"

#include <utility>

namespace skerry::platform::etcd {

void TokenTable::add(std::string token, std::string user, Time now) {
  while (!entries_.empty() && (entries_.begin()->value.end <= now || entries_.size() >= max_tokens_)) {
    entries_.erase(entries_.begin());
  }
  entries_.insert(std::move(token), {std::move(user), now + time_to_live_});
}

const std::string* TokenTable::find(std::string_view token, Time now) {
  const auto entry = entries_.find(token);
  if (entry == entries_.end()) return nullptr;
  if (entry->value.end <= now) {
    entries_.erase(entry);
    return nullptr;
  }
  entry->value.end = now + time_to_live_;
  entries_.touch(entry);
  return &entry->value.user;
}

void TokenTable::drop_user(std::string_view user) {
  entries_.erase_if([user](const std::string&, const Entry& entry) { return entry.user == user; });
}

void TokenTable::clear() { entries_.clear(); }

}  // namespace skerry::platform::etcd
