// SPDX-License-Identifier: Apache-2.0
//
// The part of Cache<T> that does not depend on T. It asks memory, then the shared tier, then the source.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "skerry/async/task.h"
#include "skerry/base/internal/throttle.h"
#include "skerry/cache/options.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::cache::internal {

struct Entry;
class Listener;
class MemoryTier;
struct SharedEntry;
class SharedTier;

using Value = std::shared_ptr<const void>;
using Loader = std::function<Task<Value>()>;

/// Each function may be null.
struct ValueType {
  std::string (*encode)(const Value&) = nullptr;
  /// Returns null for malformed bytes.
  Value (*decode)(const std::string&) = nullptr;
  bool (*is_absent)(const Value&) = nullptr;
};

class UntypedCache {
 public:
  static Result<std::shared_ptr<UntypedCache>> make(Options options, ValueType type);
  /// `shared` may be null.
  UntypedCache(Options options, ValueType type, std::shared_ptr<SharedTier> shared);
  ~UntypedCache();

  Task<Value> get(std::string key, Loader load);
  Task<> invalidate(std::string key);
  Task<> clear();

 private:
  struct Meters {
    telemetry::Counter memory_hits, redis_hits, coalesced, misses, stale_answers, evictions, redis_errors;
    telemetry::Histogram load_seconds;
  };
  struct SharedState;

  void register_meters();
  Task<Entry> fetch(std::string_view key, Loader& load, std::optional<Entry> expired);
  Task<SharedState> ask_shared(std::string_view key);
  Task<Entry> load_entry(Loader& load);
  Task<> finish_shared(std::string_view key, std::string token, std::optional<Entry> loaded);
  void note_shared_failure(const Error& error);
  bool is_negative(const Entry& entry) const;
  void set_lifetime(Entry& entry, std::chrono::milliseconds fresh_for) const;
  SharedEntry encode(const Entry& entry) const;
  std::optional<Entry> decode(const SharedEntry& stored) const;

  const Options options_;
  const ValueType type_;
  const std::shared_ptr<MemoryTier> memory_;
  const std::shared_ptr<SharedTier> shared_;
  /// Null unless both tiers are in use.
  std::shared_ptr<Listener> listener_;
  std::once_flag meters_registered_;
  Meters meters_;
  skerry::internal::Throttle warnings_{std::chrono::minutes(1)};
};

}  // namespace skerry::cache::internal
