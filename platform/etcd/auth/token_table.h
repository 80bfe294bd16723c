// SPDX-License-Identifier: Apache-2.0
//
// TokenTable maps authentication tokens to users. Each lookup resets the token's TTL. Tokens are not part of the
// replicated state and do not survive a restart; a client logs in again when its token is rejected. Pure: the caller
// supplies tokens and the time.
//
//   tokens.add(token, "alice", now);
//   if (const std::string* user = tokens.find(token, now)) ...
#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>

#include "platform/etcd/auth/secret.h"
#include "platform/etcd/engine_options.h"
#include "skerry/base/internal/lru_map.h"

namespace skerry::platform::etcd {

/// Beyond this limit, the least recently used token is evicted.
inline constexpr std::size_t kMaxTokens = 100'000;

class TokenTable {
 public:
  using Time = std::chrono::steady_clock::time_point;
  explicit TokenTable(std::chrono::seconds time_to_live = kTokenTimeToLive, std::size_t max_tokens = kMaxTokens)
      : time_to_live_(time_to_live), max_tokens_(max_tokens) {}
  TokenTable(const TokenTable&) = delete;
  TokenTable& operator=(const TokenTable&) = delete;

  /// Precondition: the token is a new one.
  void add(std::string token, std::string user, Time now);
  /// Returns the token's user, or null if the token is unknown or expired. Valid until the table changes.
  const std::string* find(std::string_view token, Time now);
  /// Drops all tokens of the user.
  void drop_user(std::string_view user);
  void clear();
  std::size_t size() const { return entries_.size(); }

 private:
  struct Entry {
    std::string user;
    Time end;
  };

  const std::chrono::seconds time_to_live_;
  const std::size_t max_tokens_;
  // By token, in expiry order, since all have the same TTL.
  LruMap<std::string, Entry, std::hash<std::string_view>, SameSecret> entries_;
};

}  // namespace skerry::platform::etcd
