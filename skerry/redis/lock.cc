// SPDX-License-Identifier: Apache-2.0
#include "skerry/redis/lock.h"

#include <algorithm>

#include "skerry/async/finally.h"
#include "skerry/async/internal/other_workers.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/base/ids.h"
#include "skerry/resilience/backoff.h"
#include "skerry/telemetry/log.h"

namespace skerry::redis {
namespace {

constexpr BackoffPolicy kLockPolling{.first = std::chrono::milliseconds(5), .max = std::chrono::milliseconds(200)};
constexpr std::chrono::seconds kUnlockTimeout{3};

// Returns the token, or 0 to anyone but the holder. Taking and renewing can be repeated after a lost reply.
//
// A token is at least the server's time in microseconds, so tokens keep rising after Redis has lost the key. The key
// outlives its lease by ten minutes, which covers a clock that steps back by less.
constexpr const char* kLockScript = R"(
local key, action, caller, lease = KEYS[1], ARGV[1], ARGV[2], tonumber(ARGV[3])
local time = redis.call('TIME')
local now = time[1] * 1000000 + time[2]
local lock = redis.call('HMGET', key, 'owner', 'token', 'expires')
local token = tonumber(lock[2]) or 0
if lock[1] ~= caller then
  if action ~= 'take' or (tonumber(lock[3]) or 0) > now then return 0 end
  token = math.max(token + 1, now)
end
if action == 'release' then
  redis.call('HDEL', key, 'owner', 'expires')
else
  -- A server at maxmemory refuses HSET only as a script's first write. A renewal needs no more memory.
  if action == 'renew' then redis.call('PEXPIRE', key, lease + 600000) end
  redis.call('HSET', key, 'owner', caller, 'token', string.format('%.0f', token),
             'expires', string.format('%.0f', now + lease * 1000))
  redis.call('PEXPIRE', key, lease + 600000)
end
return token
)";

class LockHolder {
 public:
  LockHolder(Client client, const std::string& name, LockOptions options)
      : client_(std::move(client)), key_("lock:" + name), options_(options) {}

  Task<std::int64_t> take() {
    const auto deadline = steady_now() + options_.wait_timeout;
    for (Backoff backoff(kLockPolling);;) {
      Result<std::int64_t> token = co_await ask("take").result();
      if (token && *token != 0) {
        if (steady_now() < valid_until()) co_return *token;
        token = fail(Error::unavailable("Redis answered after the lease_timeout of {}", key_).as_server_fault());
      }
      const bool is_late = steady_now() >= deadline;
      if (!token && (is_late || token.error().code() != Code::kUnavailable)) co_return token.error();
      if (is_late) co_return aborted("busy", "another holder kept it for the whole wait_timeout");
      co_await sleep_until(std::min(deadline, steady_now() + backoff.next()));
    }
  }

  /// Ends only with the loss of the lock.
  Task<> keep() {
    for (auto next = confirmed_at_ + options_.lease_timeout / 3;;) {
      co_await sleep_until(std::min(next, valid_until()));
      const Result<std::int64_t> token = co_await with_deadline(valid_until(), ask("renew")).result();
      co_await check(token);
      if (!token) warn("renew", token.error());
      next = token ? confirmed_at_ + options_.lease_timeout / 3 : steady_now() + options_.lease_timeout / 10;
    }
  }

  /// Also reports a loss since the last renewal.
  Task<> release() {
    const bool was_valid = steady_now() < valid_until();
    const Result<std::int64_t> token = co_await with_timeout(kUnlockTimeout, ask("release")).result();
    if (!token) warn("release", token.error());
    if (token || !was_valid) co_await check(token);
  }

 private:
  Task<std::int64_t> ask(const char* action) {
    static const Script kScript(kLockScript);
    const std::vector<std::string_view> keys{key_};
    const auto asked_at = steady_now();
    const Reply reply = co_await client_.eval(kScript, keys, action, owner_, options_.lease_timeout.count());
    const std::int64_t token = co_await reply.to_integer();
    if (token != 0) confirmed_at_ = asked_at;
    co_return token;
  }

  // The last tenth of the lease is for the work to end, and for clocks that drift.
  std::chrono::steady_clock::time_point valid_until() const { return confirmed_at_ + options_.lease_timeout * 9 / 10; }

  Result<> check(const Result<std::int64_t>& token) const {
    if (token && *token == 0) return fail(aborted("lost", "it was deleted or has another holder"));
    if (!token && steady_now() >= valid_until())
      return fail(aborted("lost", "it was not renewed within lease_timeout"));
    return {};
  }

  Error aborted(const char* state, std::string_view cause) const {
    return Error::aborted("{} is {}: {}", key_, state, cause).with_detail("lock", state).as_server_fault();
  }

  void warn(std::string_view action, const Error& error) const {
    log::warning("a call for a Redis lock failed", {{"lock", key_}, {"action", action}, {"error", error.to_string()}});
  }

  const Client client_;
  const std::string key_;
  const LockOptions options_;
  const std::string owner_ = random_id();
  std::chrono::steady_clock::time_point confirmed_at_;
};

}  // namespace

Task<> with_lock(Client client, std::string name, std::function<Task<>(std::int64_t)> work, LockOptions options) {
  if (options.lease_timeout < std::chrono::milliseconds(100) || options.lease_timeout > std::chrono::hours(24)) {
    co_await Error::invalid_argument("the lease_timeout of a lock must be from 100 ms to 24 hours").as_server_fault();
  }
  options.wait_timeout = std::clamp<std::chrono::milliseconds>(options.wait_timeout, {}, std::chrono::years(1));
  LockHolder holder(std::move(client), name, options);
  // A take() that fails or is cancelled may still have reached the server.
  co_await finally(
      [&]() -> Task<> {
        const std::int64_t token = co_await holder.take();
        co_await skerry::internal::with_upkeep(work(token), [&] { return holder.keep(); });
      },
      [&] { return holder.release(); });
}

}  // namespace skerry::redis
