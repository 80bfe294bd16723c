// SPDX-License-Identifier: Apache-2.0
#include "skerry/cache/internal/untyped_cache.h"

#include <algorithm>
#include <cctype>

#include "skerry/async/finally.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/internal/clock_shift.h"
#include "skerry/base/json.h"
#include "skerry/cache/internal/hit_ratio.h"
#include "skerry/cache/tiers/listener.h"
#include "skerry/cache/tiers/redis_tier.h"
#include "skerry/resilience/backoff.h"
#include "skerry/telemetry/ambient.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::cache::internal {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kMaxCacheDuration = std::chrono::years(10);
constexpr BackoffPolicy kLeasePolling{.first = milliseconds(2), .max = milliseconds(50)};
constexpr int kMaxInvalidationAttempts = 3;
// The nodes of the list and the index, and the allocation of the value.
constexpr std::size_t kEntryOverheadBytes = 256;
// Stored among the details of an error whose message is private.
constexpr const char* kPrivateMark = "skerry_private_message";

Result<> check_cache_options(const Options& options, const ValueType& type) {
  const auto invalid = [&](std::string_view problem) {
    return fail(Error::invalid_argument("cache \"{}\": {}", options.name, problem));
  };
  const auto is_allowed = [](unsigned char c) { return std::isalnum(c) != 0 || c == '.' || c == '_' || c == '-'; };
  if (options.name.empty() || !std::ranges::all_of(options.name, is_allowed)) {
    return invalid("the name must consist of letters, digits, '.', '_' and '-'");
  }
  for (const milliseconds duration :
       {options.ttl, options.negative_ttl, options.stale_if_error, options.redis_timeout, options.lease_time}) {
    if (duration.count() < 0 || duration > kMaxCacheDuration) return invalid("durations must be from 0 to 10 years");
  }
  if (!(options.jitter >= 0 && options.jitter <= 1)) return invalid("jitter must be from 0 to 1");
  if (!options.redis.url.empty() && type.encode == nullptr) return invalid("values on Redis need a codec");
  if (options.max_memory_bytes > 0 && type.encode == nullptr) return invalid("max_memory_bytes needs a codec");
  return {};
}

// Whether the source has answered, with a value or with NOT_FOUND.
bool is_answer(const Entry& entry) {
  if (entry.outcome) return true;
  return entry.outcome.error().code() == Code::kNotFound && !entry.outcome.error().is_server_fault();
}

// A stale value must not hide a refusal such as PERMISSION_DENIED.
bool is_outage(const Error& error) {
  constexpr Code kOutages[] = {Code::kUnavailable, Code::kDeadlineExceeded, Code::kResourceExhausted,
                               Code::kAborted,     Code::kInternal,         Code::kUnknown};
  return std::ranges::count(kOutages, error.code()) != 0;
}

milliseconds time_until(std::chrono::steady_clock::time_point time) {
  return std::max(milliseconds(0), std::chrono::floor<milliseconds>(time - skerry::internal::expiry_now()));
}

}  // namespace

struct UntypedCache::SharedState {
  std::optional<Entry> entry;
  /// Empty if the entry is fresh or the shared tier has failed.
  std::string token;
};

Result<std::shared_ptr<UntypedCache>> UntypedCache::make(Options options, ValueType type) {
  if (Result<> checked = check_cache_options(options, type); !checked) return fail(std::move(checked));
  std::shared_ptr<SharedTier> shared;
  if (!options.redis.url.empty()) {
    Result<redis::Client> client = redis::Client::make(options.redis);
    if (!client) return fail(std::move(client));
    shared = std::make_shared<RedisTier>(*std::move(client), options);
  }
  return std::make_shared<UntypedCache>(std::move(options), type, std::move(shared));
}

UntypedCache::UntypedCache(Options options, ValueType type, std::shared_ptr<SharedTier> shared)
    : options_(std::move(options)),
      type_(type),
      memory_(std::make_shared<MemoryTier>(options_.max_entries, options_.max_memory_bytes, shared == nullptr)),
      shared_(std::move(shared)) {
  if (shared_ && options_.max_entries > 0) listener_ = std::make_shared<Listener>(shared_, memory_);
}

UntypedCache::~UntypedCache() {
  if (listener_) listener_->stop();
}

// SingleFlight does not fit here: its call may outlive the caller, whose variables `load` refers to.
Task<Value> UntypedCache::get(std::string key, Loader load) {
  std::call_once(meters_registered_, [this] { register_meters(); });
  if (listener_) listener_->start();
  if (key.size() > kMaxKeyBytes) co_return co_await (co_await load_entry(load)).outcome;

  for (bool has_waited = false;; has_waited = true) {
    MemoryTier::Lookup found = memory_->look_up(key);
    if (!found.flight) {
      meters_.memory_hits.increment();
      co_return co_await std::move(found.entry->outcome);
    }
    Flight& flight = *found.flight;
    if (found.leads) {
      const Defer finish([&] { meters_.evictions.add(static_cast<double>(memory_->finish(key, flight))); });
      Entry entry = co_await fetch(key, load, std::move(found.entry));
      if (options_.max_memory_bytes > 0) entry.bytes = kEntryOverheadBytes + key.size() + encode(entry).bytes.size();
      flight.entry = std::move(entry);
      co_return co_await flight.entry->outcome;
    }
    co_await flight.ended.wait();
    // A flight that began before this call may predate an invalidation by another instance. The next one cannot.
    if (flight.entry && (found.is_coherent || has_waited || !is_answer(*flight.entry))) {
      meters_.coalesced.increment();
      co_return co_await flight.entry->outcome;
    }
  }
}

Task<> UntypedCache::invalidate(std::string key) {
  // Memory comes last, because until then a concurrent call can copy the old value from the shared tier.
  const Defer forget([&] { memory_->invalidate(key); });
  if (!shared_) co_return;
  std::call_once(meters_registered_, [this] { register_meters(); });
  for (int attempt = 1;; ++attempt) {
    const Result<> removed = co_await shielded(options_.redis.timeout, shared_->invalidate(key)).result();
    if (removed) co_return;
    note_shared_failure(removed.error());
    if (attempt == kMaxInvalidationAttempts || removed.error().code() != Code::kUnavailable) {
      co_await Error(removed.error())
          .annotate("cache " + options_.name + " may hold the old value until it expires")
          .as_server_fault();
    }
  }
}

Task<> UntypedCache::clear() {
  const Defer forget([&] { memory_->clear(); });
  if (shared_) co_await shared_->clear();
}

// Not in the constructor, which may run before a Telemetry is attached.
void UntypedCache::register_meters() {
  telemetry::Metrics& metrics = telemetry::current().metrics();
  const std::string_view name = options_.name;
  const telemetry::CounterFamily requests =
      metrics.counters("cache_requests_total", "Cache lookups by how they were answered", {"cache", "result"});
  const auto counter = [&](std::string_view metric, std::string_view help) {
    return metrics.counter(metric, help, {{"cache", name}});
  };
  meters_ = {
      .memory_hits = requests.with({name, "memory_hit"}),
      .redis_hits = requests.with({name, "redis_hit"}),
      .coalesced = requests.with({name, "coalesced"}),
      .misses = requests.with({name, "miss"}),
      .stale_answers = counter("cache_stale_answers_total", "Failed loads that an expired value replaced"),
      .evictions = counter("cache_evictions_total", "Entries dropped from memory to make room"),
      .redis_errors = counter("cache_redis_errors_total", "Failed cache operations on Redis"),
      .load_seconds = metrics.histogram("cache_load_seconds", "Duration of loads from the source", {{"cache", name}}),
  };
  register_hit_ratio(metrics, name, {meters_.memory_hits, meters_.redis_hits, meters_.coalesced}, meters_.misses);
}

Task<Entry> UntypedCache::fetch(std::string_view key, Loader& load, std::optional<Entry> expired) {
  SharedState shared;
  if (shared_) shared = co_await ask_shared(key);
  if (shared.entry && shared.token.empty()) {
    meters_.redis_hits.increment();
    co_return *std::move(shared.entry);
  }
  if (shared.entry) expired = std::move(shared.entry);

  std::optional<Entry> loaded;
  if (shared.token.empty()) {
    loaded = co_await load_entry(load);
  } else {
    // Only a clean-up that exceeds its own time limit can fail this.
    (void)co_await finally([&]() -> Task<> { loaded = co_await load_entry(load); },
                           [&] { return finish_shared(key, shared.token, loaded); })
        .result();
  }
  if (!loaded->outcome && is_outage(loaded->outcome.error()) && expired &&
      skerry::internal::expiry_now() < expired->usable_until) {
    meters_.stale_answers.increment();
    co_return *std::move(expired);
  }
  co_return *std::move(loaded);
}

Task<UntypedCache::SharedState> UntypedCache::ask_shared(std::string_view key) {
  const auto wait_until = steady_now() + options_.lease_time;
  for (Backoff polling(kLeasePolling);;) {
    Result<SharedLookup> found = co_await with_timeout(options_.redis_timeout, shared_->look_up(key)).result();
    if (!found) {
      note_shared_failure(found.error());
      co_return SharedState{};
    }
    SharedState state{found->entry ? decode(*found->entry) : std::nullopt, std::move(found->token)};
    if (!state.entry && state.token.empty()) {
      note_shared_failure(Error::data_loss("an entry cannot be decoded; rename the cache when its type changes"));
      (void)co_await with_timeout(options_.redis_timeout, shared_->invalidate(key)).result();
    }
    if (state.token.empty() || found->holds_lease || steady_now() >= wait_until) co_return std::move(state);
    co_await sleep(polling.next());
  }
}

Task<Entry> UntypedCache::load_entry(Loader& load) {
  meters_.misses.increment();
  const auto start = steady_now();
  Entry entry;
  entry.outcome = co_await load().result();
  meters_.load_seconds.observe(steady_now() - start);
  if (!is_answer(entry)) {
    // An error caused by this caller's deadline must not reach the others.
    co_await skerry::internal::EndIfCancelled();
    co_return std::move(entry);
  }
  const milliseconds ttl = is_negative(entry) ? std::min(options_.negative_ttl, options_.ttl) : options_.ttl;
  set_lifetime(entry, std::chrono::ceil<milliseconds>(ttl * (1 - options_.jitter * random_fraction())));
  co_return std::move(entry);
}

Task<> UntypedCache::finish_shared(std::string_view key, std::string token, std::optional<Entry> loaded) {
  const auto finish = [&] {
    if (!loaded || !is_answer(*loaded)) return shared_->release(key, token);
    SharedEntry entry = encode(*loaded);
    if (entry.bytes.size() > options_.max_value_bytes) return shared_->fill(key, token, {}, milliseconds(0));
    return shared_->fill(key, token, std::move(entry), time_until(loaded->usable_until));
  };
  const Result<> finished = co_await with_timeout(options_.redis_timeout, finish()).result();
  if (!finished) note_shared_failure(finished.error());
}

void UntypedCache::note_shared_failure(const Error& error) {
  meters_.redis_errors.increment();
  if (!warnings_.allows()) return;
  log::warning("a cache operation on Redis failed", {{"cache", options_.name}, {"error", error.to_string()}});
}

bool UntypedCache::is_negative(const Entry& entry) const {
  return !entry.outcome || (type_.is_absent != nullptr && type_.is_absent(*entry.outcome));
}

void UntypedCache::set_lifetime(Entry& entry, milliseconds fresh_for) const {
  entry.fresh_until = skerry::internal::expiry_now() + fresh_for;
  entry.usable_until = entry.fresh_until + (is_negative(entry) ? milliseconds(0) : options_.stale_if_error);
}

// An error is a JSON array: the message, then the name and the value of each detail.
SharedEntry UntypedCache::encode(const Entry& entry) const {
  if (entry.outcome) return {type_.encode(*entry.outcome), false, time_until(entry.fresh_until)};
  std::vector<std::string> words{entry.outcome.error().message()};
  for (const auto& [name, value] : entry.outcome.error().details()) words.insert(words.end(), {name, value});
  if (entry.outcome.error().has_private_message()) words.insert(words.end(), {kPrivateMark, "true"});
  return {to_json(words), true, time_until(entry.fresh_until)};
}

std::optional<Entry> UntypedCache::decode(const SharedEntry& stored) const {
  Entry entry;
  if (stored.is_error) {
    const auto words = parse_json<std::vector<std::string>>(stored.bytes);
    if (!words || words->size() % 2 == 0) return std::nullopt;
    Error error(Code::kNotFound, words->front());
    for (std::size_t i = 1; i < words->size(); i += 2) {
      error = (*words)[i] == kPrivateMark ? std::move(error).with_private_message()
                                          : std::move(error).with_detail((*words)[i], (*words)[i + 1]);
    }
    entry.outcome = fail(std::move(error));
  } else {
    entry.outcome = type_.decode(stored.bytes);
    if (*entry.outcome == nullptr) return std::nullopt;
  }
  set_lifetime(entry, std::clamp(stored.fresh_for, -kMaxCacheDuration, options_.ttl));
  return entry;
}

}  // namespace skerry::cache::internal
