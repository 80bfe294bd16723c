// SPDX-License-Identifier: Apache-2.0
#include "skerry/cache/tiers/redis_tier.h"

#include "skerry/base/ids.h"
#include "skerry/cache/tiers/memory_tier.h"

namespace skerry::cache::internal {
namespace {

// How long a token outlasts the lease. The result of a slower load is not stored on Redis.
constexpr std::chrono::milliseconds kTokenGrace = std::chrono::minutes(1);

constexpr const char* kReadClock = R"(
  local time = redis.call('TIME')
  local now = time[1] * 1000 + math.floor(time[2] / 1000))";

constexpr const char* kLookUpScript = R"(
  local new_token, lease_time, token_time = unpack(ARGV)
  local value, is_error, fresh_until, token, leased_until =
    unpack(redis.call('HMGET', KEYS[1], 'value', 'is_error', 'fresh_until', 'token', 'leased_until'))
  local fresh_for = (fresh_until or now) - now
  if fresh_for > 0 then return {value, is_error, fresh_for} end
  local leases = (leased_until or now) - now <= 0
  if leases then
    token = token or new_token
    redis.call('HSET', KEYS[1], 'token', token, 'leased_until', now + lease_time)
    if redis.call('PTTL', KEYS[1]) < tonumber(token_time) then redis.call('PEXPIRE', KEYS[1], token_time) end
  end
  return {value, is_error, fresh_for, token, leases})";

constexpr const char* kFillScript = R"(
  local token, value, is_error, fresh_for, keep_for = unpack(ARGV)
  if redis.call('HGET', KEYS[1], 'token') ~= token then return end
  redis.call('HSET', KEYS[1], 'value', value, 'is_error', is_error, 'fresh_until', now + fresh_for)
  redis.call('HDEL', KEYS[1], 'token', 'leased_until')
  redis.call('PEXPIRE', KEYS[1], keep_for))";

constexpr const char* kReleaseScript = R"(
  if redis.call('HGET', KEYS[1], 'token') == ARGV[1] then redis.call('HDEL', KEYS[1], 'leased_until') end)";

constexpr const char* kInvalidateScript = R"(
  redis.call('DEL', KEYS[1])
  redis.call('PUBLISH', ARGV[1], KEYS[1]))";

}  // namespace

RedisTier::RedisTier(redis::Client client, const Options& options)
    : client_(std::move(client)),
      channel_("cache:" + options.name),
      prefix_(channel_ + ":"),
      lease_time_(options.lease_time),
      look_up_(std::string(kReadClock) + kLookUpScript),
      fill_(std::string(kReadClock) + kFillScript),
      release_(kReleaseScript),
      invalidate_(kInvalidateScript) {}

Task<SharedLookup> RedisTier::look_up(std::string_view key) {
  const redis::Reply reply = co_await client_.eval(look_up_, {redis_key(key)}, random_u64(), lease_time_.count(),
                                                   (lease_time_ + kTokenGrace).count());
  SharedLookup lookup{.token = reply[3].text(), .holds_lease = reply[4].to_integer().value_or(0) != 0};
  if (reply[0].type() == redis::Reply::Type::kString) {
    lookup.entry = SharedEntry{reply[0].text(), reply[1].to_integer().value_or(0) != 0,
                               std::chrono::milliseconds(reply[2].to_integer().value_or(0))};
  }
  co_return std::move(lookup);
}

Task<> RedisTier::fill(std::string_view key, std::string token, SharedEntry entry, std::chrono::milliseconds keep_for) {
  co_await client_.eval(fill_, {redis_key(key)}, token, entry.bytes, entry.is_error ? 1 : 0, entry.fresh_for.count(),
                        keep_for.count());
}

Task<> RedisTier::release(std::string_view key, std::string token) {
  co_await client_.eval(release_, {redis_key(key)}, token);
}

Task<> RedisTier::invalidate(std::string_view key) { co_await client_.eval(invalidate_, {redis_key(key)}, channel_); }

Task<> RedisTier::clear() {
  co_await client_.scan(prefix_ + "*", [this](std::vector<std::string> keys) -> Task<> {
    std::vector<redis::Command> deletions;
    for (const std::string& key : keys) deletions.emplace_back("DEL", key);
    for (const redis::Reply& reply : co_await client_.pipeline(std::move(deletions))) {
      if (reply.is_error()) co_await reply.error();
    }
  });
  co_await client_.call("PUBLISH", channel_, "all");
}

Task<> RedisTier::forward_invalidations(MemoryTier& memory) {
  // GCC 14 crashes on this initializer list inside a co_await expression.
  Task<redis::Subscription> subscribing = client_.subscribe({.channels = {channel_}, .report_gaps = true});
  redis::Subscription subscription = co_await std::move(subscribing);
  memory.clear(/*coherent=*/true);
  for (;;) {
    const redis::Message message = co_await subscription.next();
    if (message.kind != redis::Message::Kind::kPublished) co_return;
    if (message.payload.starts_with(prefix_)) {
      memory.invalidate(message.payload.substr(prefix_.size()));
    } else {
      memory.clear();
    }
  }
}

}  // namespace skerry::cache::internal
