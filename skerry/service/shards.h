// SPDX-License-Identifier: Apache-2.0
//
// Include this header for Service::slot, Service::shards and Service::lead, for a service whose instances each hold a
// part of the data, or elect one of them for a task (docs/build/shards.md).
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "skerry/async/scope.h"
#include "skerry/service/service.h"

namespace skerry {

/// An instance's place among those of its service. Without `slots` in the project file, it is the only one. When the
/// count grows from 3 to 4, a quarter of the keys move to the new slot. The balancing policy `consistent_hash` sends a
/// key to its owner too, but to another slot while that one is down, which suits a cache.
struct Slot {
  /// From 0.
  std::uint32_t index = 0;
  std::uint32_t count = 1;
  /// Such as "index-slot-0", for a consumer group of its own.
  std::string name = {};
  /// Exists, and no other instance uses it while this one runs. Leave the file .skerry-id in it alone: by that file,
  /// Skerry notices a directory that was lost. The directory of a removed slot stays.
  std::filesystem::path directory = {};

  /// True in exactly one slot: that which Shards::owner_of and consistent hashing choose for the key.
  bool owns(std::string_view key) const;
};

struct GatherOptions {
  /// How long to wait for each slot. It is at most nine tenths of the caller's own time, so that the caller can still
  /// use a partial result.
  std::chrono::milliseconds timeout{1'000};
  /// With this, only the failure of all slots is an error.
  bool allow_partial = false;
};

/// Each slot is in one of the two maps.
template <class T>
struct Gathered {
  std::map<std::uint32_t, T> answers;
  std::map<std::uint32_t, Error> failures;
};

namespace internal {

/// The part of Shards that does not depend on the interface.
struct ShardCaller {
  using Call = std::function<Task<>(std::uint32_t slot, std::shared_ptr<grpc::Channel>)>;

  static Task<std::shared_ptr<grpc::Channel>> owner_of(ShardCaller self, std::string key);
  /// Returns the failures.
  static Task<std::map<std::uint32_t, Error>> gather(ShardCaller self, GatherOptions options, Call call);

  ServiceState* state;
  std::string service;
  grpc::ClientInterceptors interceptors;
};

}  // namespace internal

/// A thread-safe handle to the slots of a service. Its calls fail with UNAVAILABLE while the service has no instance,
/// and with FAILED_PRECONDITION if the instances have no slots. A "host:port" as the service counts as one slot.
template <grpc::Service S>
class Shards {
 public:
  explicit Shards(internal::ShardCaller caller) : caller_(std::move(caller)) {}

  /// Returns a client for the slot that owns the key. While that slot is down, its calls fail with UNAVAILABLE.
  SKERRY_COPIES_ARGUMENTS Task<std::shared_ptr<S>> owner_of(std::string key) const {
    return client_on(internal::ShardCaller::owner_of(caller_, std::move(key)));
  }

  /// Runs call(S&), which returns a Task<T>, for all slots at once, and waits for each. Fails with the error of the
  /// lowest slot that failed, unless the options allow a partial result.
  template <class F, class T = typename std::invoke_result_t<F&, S&>::value_type>
  SKERRY_COPIES_ARGUMENTS Task<Gathered<T>> gather(GatherOptions options, F call) const {
    return gather_by<T>(caller_, options, std::move(call));
  }

 private:
  static Task<std::shared_ptr<S>> client_on(Task<std::shared_ptr<grpc::Channel>> channel) {
    co_return grpc::make_client<S>(co_await std::move(channel));
  }

  template <class T, class F>
  static Task<Gathered<T>> gather_by(internal::ShardCaller caller, GatherOptions options, F call) {
    Gathered<T> gathered;
    gathered.failures = co_await internal::ShardCaller::gather(
        std::move(caller), options, [&](std::uint32_t slot, std::shared_ptr<grpc::Channel> channel) -> Task<> {
          const std::unique_ptr<S> client = grpc::make_client<S>(std::move(channel));
          gathered.answers.emplace(slot, co_await call(*client));
        });
    co_return std::move(gathered);
  }

  internal::ShardCaller caller_;
};

namespace internal {

struct ServiceShards {
  static Slot slot(ServiceState& state);

  template <class S>
  static Shards<S> shards(ServiceState& state, std::string service, grpc::ClientInterceptors interceptors) {
    prepare(state, service);
    return Shards<S>({&state, std::move(service), std::move(interceptors)});
  }

  static void lead(ServiceState& state, std::string role, std::function<Task<>(std::int64_t)> task);
  static void lead(ServiceState& state, std::string role, std::function<Task<>()> task) {
    lead(state, std::move(role), [task = std::move(task)](std::int64_t) { return task(); });
  }

 private:
  static void prepare(ServiceState& state, const std::string& service);
};

}  // namespace internal
}  // namespace skerry
