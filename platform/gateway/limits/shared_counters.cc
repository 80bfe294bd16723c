// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/limits/shared_counters.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "platform/gateway/protection/mechanism_board.h"
#include "platform/gateway/stage/dry_run.h"
#include "platform/gateway/stage/setup.h"
#include "skerry/async/go.h"
#include "skerry/async/sync.h"
#include "skerry/async/timeout.h"
#include "skerry/base/ids.h"
#include "skerry/redis/script.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform::gateway {
namespace {

/// LimitRule's arithmetic, in microseconds. A concurrency limit is a sorted set of leases by expiry. ARGV has the
/// lease's ID and time, then kind, requests, period and burst per key. Returns allowed, remaining and reset per key.
constexpr std::string_view kChargeScript = R"lua(
local time = redis.call('TIME')
local now = time[1] * 1e6 + time[2]
local replies, writes, all = {}, {}, true
local function ms(us) return string.format('%d', math.ceil(us / 1000)) end
for i, key in ipairs(KEYS) do
  local kind, requests, per, burst = ARGV[4 * i - 1], ARGV[4 * i], ARGV[4 * i + 1] * 1000, ARGV[4 * i + 2]
  local remaining, reset
  if kind == 'rate_limit' then
    local interval = math.max(1, math.floor(per / requests))
    reset = math.max((redis.call('GET', key) or 0) - now, 0) + interval
    remaining = burst - math.ceil(reset / interval)
    table.insert(writes, {'SET', key, string.format('%d', now + reset), 'PX', ms(reset)})
    if remaining < 0 then reset = reset - burst * interval end
  elseif kind == 'quota' then
    reset = per - now % per
    remaining = requests - (redis.call('HGET', key, ms(now + reset)) or 0) - 1
    table.insert(writes, {'HINCRBY', key, ms(now + reset), 1})
    table.insert(writes, {'HDEL', key, ms(now + reset - per)})
    table.insert(writes, {'PEXPIRE', key, ms(reset)})
  else
    reset = 0
    remaining = requests - redis.call('ZCOUNT', key, ms(now), '+inf') - 1
    table.insert(writes, {'ZADD', key, ms(now + ARGV[2] * 1000), ARGV[1]})
    table.insert(writes, {'ZREMRANGEBYSCORE', key, 0, '(' .. ms(now)})
    table.insert(writes, {'PEXPIRE', key, ARGV[2]})
  end
  all = all and remaining >= 0
  replies[i] = {remaining >= 0 and 1 or 0, math.max(remaining, 0), reset}
end
if all then
  for _, write in ipairs(writes) do redis.call(unpack(write)) end
end
return replies
)lua";

/// Also restores a lease that Redis has lost or never saw.
constexpr std::string_view kRenewScript = R"lua(
local time = redis.call('TIME')
redis.call('ZADD', KEYS[1], string.format('%d', time[1] * 1000 + time[2] / 1000 + ARGV[2]), ARGV[1])
return redis.call('PEXPIRE', KEYS[1], ARGV[2])
)lua";

constexpr int kRenewalsPerLease = 3;

/// Holds a place of a shared concurrency limit until it is destroyed. If the gateway dies, the place expires.
class SharedLease {
 public:
  SharedLease(redis::Client client, std::string key, std::string id, std::chrono::milliseconds time) {
    go_named("gateway limit lease", &SharedLease::hold, std::move(client), std::move(key), std::move(id), time, ended_);
  }
  ~SharedLease() { ended_->set(); }
  SharedLease(const SharedLease&) = delete;
  SharedLease& operator=(const SharedLease&) = delete;

 private:
  static Task<> hold(redis::Client client, std::string key, std::string id, std::chrono::milliseconds time,
                     std::shared_ptr<Event> ended) {
    static const redis::Script kRenew{std::string(kRenewScript)};
    // This task may outlive the gateway's telemetry.
    const telemetry::AttachTelemetry untraced(telemetry::Telemetry::none());
    while (true) {
      (void)co_await with_timeout(time / kRenewalsPerLease, ended->wait()).result();
      if (ended->is_set()) break;
      (void)co_await client.eval(kRenew, {key}, id, time.count()).result();
    }
    (void)co_await client.call("ZREM", key, id).result();
  }

  const std::shared_ptr<Event> ended_ = std::make_shared<Event>();
};

}  // namespace

// The braces are a hash tag: in a cluster, the keys of one script must be in one slot.
SharedCounters::SharedCounters(redis::Client client, const LimitStoreSettings& settings, MechanismPtr mechanism)
    : client_(std::move(client)),
      key_prefix_("{" + settings.key_prefix + "}:"),
      timeout_(settings.timeout),
      lease_time_(settings.lease_time),
      mechanism_(std::move(mechanism)) {}

Result<std::shared_ptr<SharedCounters>> SharedCounters::of(Setup& setup) {
  const LimitStoreSettings& settings = setup.settings<LimitStoreKeys>().limit_store;
  if (settings.redis.value.empty() || setup.settings<DryRun>().is_on) return nullptr;
  const MechanismPtr mechanism = MechanismBoard::of(setup)->get("limit_store", "redis");
  return setup.component<SharedCounters>("", settings, [&]() -> Result<std::shared_ptr<SharedCounters>> {
    redis::ClientOptions options{.url = settings.redis.value, .timeout = settings.timeout};
    options.password = settings.password.value;
    options.tls.ca = settings.ca.value;
    Result<redis::Client> client = redis::Client::make(std::move(options));
    if (!client) return fail(std::move(client).error().annotate("limit_store.redis"));
    return std::make_shared<SharedCounters>(*std::move(client), settings, mechanism);
  });
}

Task<> SharedCounters::charge(RequestContext* context, std::span<LimitCharge> charges) {
  static const redis::Script kCharge{std::string(kChargeScript)};
  const auto is_shared = [](const LimitCharge& charge) { return !charge.limit->settings().local; };
  if (!mechanism_->is_enabled() || std::ranges::none_of(charges, is_shared)) co_return;
  const std::string lease = random_id();
  std::vector<std::string> keys;
  std::vector<std::string> arguments = {lease, std::to_string(lease_time_.count())};
  for (const LimitCharge& charge : charges) {
    if (!is_shared(charge)) continue;
    const LimitRule& rule = charge.limit->settings().rule;
    keys.push_back(key_prefix_ + charge.limit->shared_key(*context));
    arguments.insert(arguments.end(), {std::string(limit_kind_name(rule.kind)), std::to_string(rule.requests),
                                       std::to_string(rule.per.count()), std::to_string(rule.burst)});
    // Before the call, which may take effect even if it fails or the request is cancelled.
    if (rule.kind == LimitKind::kConcurrency)
      context->keep(std::make_shared<SharedLease>(client_, keys.back(), lease, lease_time_));
  }
  // The client's own timeout detects a silent server, but not a long queue.
  const Result<redis::Reply> replies =
      co_await with_timeout(2 * timeout_, client_.eval(kCharge, {keys.begin(), keys.end()}, arguments)).result();
  if (!replies || replies->elements().size() != keys.size()) {
    mechanism_->trip("counting_locally", replies ? "Redis sent an unexpected reply" : replies.error().message(),
                     Mechanism::kUntilCleared);
    co_return;
  }
  mechanism_->clear();
  std::size_t index = 0;
  for (LimitCharge& charge : charges) {
    if (!is_shared(charge)) continue;
    const redis::Reply& reply = (*replies)[index++];
    charge.decision = {.allowed = reply[0].integer() != 0,
                       .remaining = static_cast<std::uint32_t>(reply[1].integer()),
                       .reset = std::chrono::microseconds(reply[2].integer())};
  }
}

}  // namespace skerry::platform::gateway
