// SPDX-License-Identifier: Apache-2.0
//
// A cache in front of a slow source: in memory, on Redis, or both. Guide: docs/build/cache.md.
//
//   const auto users = co_await cache::Cache<User>::make({.name = "users"});
//   User user = co_await users.get(id, [&] { return load(id); });
//   co_await users.invalidate(id);  // after changing the user in the source
#pragma once

#include <concepts>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "skerry/async/task.h"
#include "skerry/cache/codec.h"
#include "skerry/cache/internal/untyped_cache.h"
#include "skerry/cache/options.h"

namespace skerry::cache {

/// A string or an integer.
struct Key {
  Key(std::string key) : text(std::move(key)) {}
  Key(std::string_view key) : text(key) {}
  Key(const char* key) : text(key) {}
  Key(std::integral auto key) : text(std::to_string(key)) {}

  std::string text;
};

/// A handle that all workers may use. Copies share the entries. With void as the codec, T can be any copyable type, but
/// the cache cannot use Redis.
template <std::copyable T, class Codec = DefaultCodec<T>>
class Cache {
 public:
  /// Fails with INVALID_ARGUMENT for invalid options. Connects to Redis on first use.
  static Result<Cache> make(Options options) {
    auto cache = internal::UntypedCache::make(std::move(options), value_type());
    if (!cache) return fail(std::move(cache));
    return Cache(*std::move(cache));
  }

  /// Returns the cached value, or else the result of `load`, which returns a Task<T>. Concurrent calls for a key share
  /// one load. `load` runs within this call, so it may capture by reference; it must not get the same key. Of its
  /// errors, only NOT_FOUND is cached. A failure of Redis does not fail the call. With Redis, the instances share a
  /// load too. If the task that runs it is cancelled, another caller takes over. The label `result` of
  /// cache_requests_total is memory_hit, redis_hit, coalesced (for a shared load) or miss.
  template <class Load>
  Task<T> get(Key key, Load load) const {
    static_assert(std::same_as<std::invoke_result_t<Load&>, Task<T>>, "Cache<T>::get: `load` must return Task<T>");
    const internal::Value value = co_await cache_->get(std::move(key.text), [&load] { return share(load()); });
    co_return unwrap(value);
  }

  /// Removes the entry everywhere, and keeps loads in progress from storing theirs. Call it after the change has been
  /// committed. It completes even if the caller is cancelled, and fails if Redis may still hold the old value.
  /// Afterwards, this instance never returns the old value to a new call.
  Task<> invalidate(Key key) const { return cache_->invalidate(std::move(key.text)); }

  /// Removes all entries. On Redis, this scans the whole database.
  Task<> clear() const { return cache_->clear(); }

 private:
  explicit Cache(std::shared_ptr<internal::UntypedCache> cache) : cache_(std::move(cache)) {}

  static Task<internal::Value> share(Task<T> load) { co_return std::make_shared<const T>(co_await load); }
  static const T& unwrap(const internal::Value& value) { return *static_cast<const T*>(value.get()); }

  static internal::ValueType value_type() {
    internal::ValueType type;
    if constexpr (requires { requires std::same_as<T, std::optional<typename T::value_type>>; }) {
      type.is_absent = [](const internal::Value& value) { return !unwrap(value).has_value(); };
    }
    if constexpr (!std::is_void_v<Codec>) {
      type.encode = [](const internal::Value& value) { return Codec::encode(unwrap(value)); };
      type.decode = [](const std::string& bytes) -> internal::Value {
        Result<T> value = Codec::decode(bytes);
        return value ? std::make_shared<const T>(*std::move(value)) : nullptr;
      };
    }
    return type;
  }

  std::shared_ptr<internal::UntypedCache> cache_;
};

}  // namespace skerry::cache
