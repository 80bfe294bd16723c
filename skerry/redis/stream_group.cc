// SPDX-License-Identifier: Apache-2.0
#include "skerry/redis/stream_group.h"

#include <algorithm>

#include "skerry/async/finally.h"
#include "skerry/async/internal/request_label.h"
#include "skerry/async/recover.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/sync.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/ids.h"
#include "skerry/base/internal/text.h"
#include "skerry/resilience/backoff.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::redis {
namespace {

constexpr std::chrono::milliseconds kMinClaimInterval{10};
constexpr std::chrono::milliseconds kMaxClaimInterval{1000};
constexpr std::chrono::seconds kSettleTimeout{5};
constexpr std::size_t kMaxDeadLetterErrorBytes = 1024;

// Returns the id, the fields and the attempt of each entry; XAUTOCLAIM does not tell the attempt. An entry that was
// trimmed has no fields. Also forgets idle members without entries, which Redis would keep for ever.
constexpr const char* kClaimScript = R"(
local stream, group, member, timeout = KEYS[1], ARGV[1], ARGV[2], ARGV[3]
local claimed = {}
for i, pending in ipairs(redis.call('XPENDING', stream, group, 'IDLE', timeout, '-', '+', ARGV[4])) do
  local entry = redis.call('XCLAIM', stream, group, member, 0, pending[1])[1]
  claimed[i] = {pending[1], entry and entry[2] or {}, pending[4] + 1}
end
for _, other in ipairs(redis.call('XINFO', 'CONSUMERS', stream, group)) do
  local name, entries, idle = other[2], other[4], other[6]
  if name ~= member and entries == 0 and idle > tonumber(timeout) then
    redis.call('XGROUP', 'DELCONSUMER', stream, group, name)
  end
end
return claimed
)";

// Backdates an entry so that it is claimed early, unless another member has it. XCLAIM would silently drop a trimmed
// entry, so that is left to the next claim, which reports it.
constexpr const char* kHandBackScript = R"(
local stream, group, member, id = KEYS[1], ARGV[1], ARGV[2], ARGV[3]
if redis.call('XPENDING', stream, group, id, id, 1, member)[1] and redis.call('XRANGE', stream, id, id)[1] then
  redis.call('XCLAIM', stream, group, member, 0, id, 'IDLE', ARGV[4], 'RETRYCOUNT', ARGV[5], 'JUSTID')
end
)";

StreamEntry stream_entry_of(const Reply& reply) {
  StreamEntry entry{.id = reply[0].text(), .fields = {}, .attempt = reply[2].to_integer().value_or(1)};
  for (auto& [name, value] : reply[1].pairs())
    entry.fields.emplace_back(std::move(name).text(), std::move(value).text());
  return entry;
}

Result<> check_group_options(const StreamGroupOptions& options) {
  const auto invalid = [&](std::string_view problem) {
    return fail(Error::invalid_argument("stream \"{}\": {}", options.stream, problem).as_server_fault());
  };
  if (options.stream.empty() || options.group.empty()) return invalid("the stream and the group need a name");
  if (options.concurrency < 1 || options.attempts < 1) return invalid("concurrency and attempts must be positive");
  if (options.claim_timeout > std::chrono::years(1)) return invalid("claim_timeout must be at most a year");
  if (options.attempt_timeout.count() <= 0 || options.attempt_timeout >= options.claim_timeout) {
    return invalid("attempt_timeout must be positive and less than claim_timeout");
  }
  if (options.retry_delay.count() < 0 || options.retry_delay > options.claim_timeout) {
    return invalid("retry_delay must be from 0 to claim_timeout");
  }
  return {};
}

class StreamMember {
 public:
  StreamMember(Client client, StreamGroupOptions options, std::function<Task<>(StreamEntry)> handler)
      : client_(std::move(client)), options_(std::move(options)), handler_(std::move(handler)) {}

  Task<> run(Scope& scope) {
    for (Backoff backoff;;) {
      // It asks only for entries that can start at once, because their claim_timeout runs from the delivery.
      co_await slots_.acquire();
      slots_.release();
      const Result<Reply> entries = co_await fetch(slots_.available()).result();
      if (!entries) {
        co_await recover_from(entries.error());
        co_await sleep(backoff.next());
        continue;
      }
      backoff.reset();
      for (const Reply& entry : entries->elements()) {
        co_await slots_.acquire();
        scope.go([this](StreamEntry own) { return handle(std::move(own)); }, stream_entry_of(entry));
      }
    }
  }

 private:
  Task<Reply> fetch(std::size_t limit) {
    static const Script kClaim(kClaimScript);
    if (start_after_ == "$") {
      // A group that Redis loses must not start again at a later end, behind entries that nobody has handled.
      const Reply last = co_await client_.call("XREVRANGE", options_.stream, "+", "-", "COUNT", 1);
      start_after_ = last.elements().empty() ? "0" : last[0][0].text();
    }
    if (!has_group_) {
      const Result<Reply> created =
          co_await client_.call("XGROUP", "CREATE", options_.stream, options_.group, start_after_, "MKSTREAM").result();
      // A server that is out of memory refuses this even if the group exists, and can still be read.
      const std::string_view refusal = created ? std::string_view() : created.error().detail("redis_error");
      if (!created && refusal != "BUSYGROUP" && refusal != "OOM") co_return created.error();
      has_group_ = true;
    }
    const std::chrono::milliseconds interval = std::clamp(options_.retry_delay, kMinClaimInterval, kMaxClaimInterval);
    if (steady_now() >= next_claim_) {
      Reply claimed =
          co_await client_.eval(kClaim, keys_, options_.group, name_, options_.claim_timeout.count(), limit);
      if (claimed.elements().size() < limit) next_claim_ = steady_now() + interval;
      co_return std::move(claimed);
    }
    const Reply streams = co_await client_.call("XREADGROUP", "GROUP", options_.group, name_, "COUNT", limit, "BLOCK",
                                                interval.count(), "STREAMS", options_.stream, ">");
    co_return streams.field(options_.stream);
  }

  Result<> recover_from(const Error& error) {
    // Redis 6 wraps the error of a command in a script.
    const bool is_missing = error.message().contains("NOGROUP");
    if (!is_missing && error.code() != Code::kUnavailable && error.code() != Code::kResourceExhausted)
      return fail(error);
    if (is_missing) has_group_ = false;
    log::warning("cannot read a Redis stream; retrying", {{"stream", options_.stream}, {"error", error.to_string()}});
    return {};
  }

  Task<> handle(StreamEntry entry) {
    const Defer release([this] { slots_.release(); });
    std::optional<Result<>> outcome;
    const Result<> settled = co_await finally([&]() -> Task<> { outcome = co_await attempt(entry).result(); },
                                              [&] { return settle(entry, outcome); }, {.timeout = kSettleTimeout})
                                 .result();
    if (!settled) report(telemetry::LogLevel::kError, "stream entry stays pending", entry, settled.error());
  }

  Task<> attempt(StreamEntry& entry) {
    if (entry.fields.empty()) co_await Error::data_loss("the entry was trimmed or deleted before it was acknowledged");
    if (entry.attempt > options_.attempts) co_await Error::aborted("its last consumer crashed or could not settle it");
    const auto handled = co_await recovered(with_timeout(options_.attempt_timeout, call_handler(entry)));
    if (!handled) co_await handled.error().error();
  }

  // A handler that is no coroutine can panic before it has returned a task.
  Task<> call_handler(StreamEntry& entry) {
    const skerry::internal::RequestLabel label("stream", &options_.stream);
    co_await handler_(entry);
  }

  /// There is no outcome if this member was cancelled.
  Task<> settle(StreamEntry& entry, std::optional<Result<>> outcome) {
    if (!outcome) co_return co_await hand_back(entry.id, entry.attempt - 1, {});
    if (!*outcome) {
      const Error& error = outcome->error();
      const bool is_hopeless =
          entry.fields.empty() || error.code() == Code::kInvalidArgument || error.code() == Code::kUnimplemented;
      if (!is_hopeless && entry.attempt < options_.attempts) {
        report(telemetry::LogLevel::kWarning, "stream entry failed and will be retried", entry, error);
        count("retried");
        co_return co_await hand_back(entry.id, entry.attempt, options_.retry_delay);
      }
      report(telemetry::LogLevel::kError, "stream entry is a dead letter", entry, error);
      co_await add_dead_letter(entry, error.to_string());
    }
    count(*outcome ? "succeeded" : "dead");
    co_await client_.call("XACK", options_.stream, options_.group, entry.id);
  }

  Task<> hand_back(std::string id, std::int64_t attempts, std::chrono::milliseconds delay) {
    static const Script kHandBack(kHandBackScript);
    co_await client_.eval(kHandBack, keys_, options_.group, name_, id, (options_.claim_timeout - delay).count(),
                          attempts);
  }

  Task<> add_dead_letter(StreamEntry& entry, std::string error) {
    const std::string dead = fmt::format("{}:{}:dead", options_.stream, options_.group);
    const Reply length = co_await client_.call("XLEN", dead);
    if (length.integer() >= options_.max_dead_letters) {
      co_await Error::resource_exhausted("{} has reached max_dead_letters: trim it or raise the limit", dead);
    }
    co_await client_.call("XADD", dead, "*", entry.fields, "skerry-id", entry.id, "skerry-error",
                          utf8_prefix(error, kMaxDeadLetterErrorBytes));
  }

  void report(telemetry::LogLevel level, std::string_view message, const StreamEntry& entry, const Error& error) const {
    log::write(
        level, message,
        {{"stream", options_.stream}, {"group", options_.group}, {"entry", entry.id}, {"error", error.to_string()}});
  }

  void count(std::string_view outcome) const { attempts_.with({options_.stream, options_.group, outcome}).increment(); }

  const Client client_;
  const StreamGroupOptions options_;
  const std::function<Task<>(StreamEntry)> handler_;
  const std::vector<std::string_view> keys_{options_.stream};
  const std::string name_ = random_id();
  const telemetry::CounterFamily attempts_ = telemetry::current().metrics().counters(
      "redis_stream_attempts_total", "Attempts to handle a stream entry, by outcome", {"stream", "group", "outcome"});
  Semaphore slots_{options_.concurrency};
  std::string start_after_ = options_.start_after;
  bool has_group_ = false;
  std::chrono::steady_clock::time_point next_claim_;
};

}  // namespace

std::optional<std::string> StreamEntry::field(std::string_view name) const {
  for (const auto& [key, value] : fields) {
    if (key == name) return value;
  }
  return std::nullopt;
}

Task<> consume_stream(Client client, StreamGroupOptions options, std::function<Task<>(StreamEntry)> handler) {
  co_await check_group_options(options);
  StreamMember member(std::move(client), std::move(options), std::move(handler));
  co_await with_scope([&](Scope& scope) { return member.run(scope); });
}

}  // namespace skerry::redis
