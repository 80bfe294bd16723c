// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/auth/token_table.h"

#include <utility>

namespace skerry::platform::etcd {

void TokenTable::add(std::string token, std::string user, Time now) {
  while (!entries_.empty() && (entries_.front().end <= now || entries_.size() >= max_tokens_)) drop(entries_.begin());
  entries_.push_back({std::move(token), std::move(user), now + time_to_live_});
  by_token_.emplace(entries_.back().token, std::prev(entries_.end()));
}

const std::string* TokenTable::find(std::string_view token, Time now) {
  const auto found = by_token_.find(token);
  if (found == by_token_.end()) return nullptr;
  const Entries::iterator entry = found->second;
  if (entry->end <= now) {
    drop(entry);
    return nullptr;
  }
  entry->end = now + time_to_live_;
  entries_.splice(entries_.end(), entries_, entry);
  return &entry->user;
}

void TokenTable::drop_user(std::string_view user) {
  for (auto entry = entries_.begin(); entry != entries_.end();) {
    const auto next = std::next(entry);
    if (entry->user == user) drop(entry);
    entry = next;
  }
}

void TokenTable::clear() {
  by_token_.clear();
  entries_.clear();
}

void TokenTable::drop(Entries::iterator entry) {
  by_token_.erase(entry->token);
  entries_.erase(entry);
}

}  // namespace skerry::platform::etcd
