// SPDX-License-Identifier: Apache-2.0
//
// A Resource holds large data, such as a model or an index, that is replaced while requests use it. It is loaded and
// freed off the workers, and at most two versions exist at once. In a service, get it from Service::resource, which
// also loads it at the start (docs/build/existing-code.md).
//
//   Resource<Index> index("index", [] { return Index::read("index.bin"); });
//   co_await index.reload();
//   std::shared_ptr<Index> current = index.get();
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>

#include "skerry/async/context.h"
#include "skerry/compute/internal/calling.h"
#include "skerry/compute/internal/resource_state.h"

namespace skerry {

namespace internal {
struct ServiceCompute;
}

/// Lets a function that loads tell the operator how far it is. Thread-safe, and valid until the function returns.
class LoadProgress {
 public:
  explicit LoadProgress(std::atomic<double>& fraction) : fraction_(fraction) {}
  void report(std::uint64_t done, std::uint64_t total) const {
    fraction_ = done < total ? static_cast<double>(done) / static_cast<double>(total) : 1;
  }

 private:
  std::atomic<double>& fraction_;
};

struct ResourceStatus {
  /// The number of loads that have succeeded.
  std::uint64_t version = 0;
  bool is_loading = false;
  /// Of the latest load, from 0 to 1.
  double progress = 0;
  /// Why the last load that has ended failed, or empty.
  std::string error = {};
};

template <class T>
struct ResourceOptions {
  /// Gets each version before any request does, to fill caches or to check an answer. An error rejects the version.
  std::function<Task<>(std::shared_ptr<T>)> warm_up = nullptr;
  /// The limit for a load with its warm-up. During the start, /health fails SKERRY_START_TIMEOUT after the sum of these
  /// limits.
  std::chrono::milliseconds load_timeout = std::chrono::minutes(30);
  /// How long a load waits for the last users of the version before the current one.
  std::chrono::milliseconds release_timeout = std::chrono::minutes(1);
};

/// A thread-safe handle: copies share the value. Use a const T unless its changing members are safe for your threads.
template <class T>
class Resource {
 public:
  /// `load` takes nothing or a LoadProgress&, may block and throw, and should give up once is_cancelled(). It returns a
  /// T or a smart pointer to one, or a Result of these. Nothing is loaded before the first reload().
  template <class F>
  Resource(std::string name, F load, ResourceOptions<T> options = {}) {
    internal::ResourceRecipe recipe;
    recipe.name = std::move(name);
    recipe.load = [shared = std::make_shared<F>(std::move(load))](LoadProgress& progress) {
      return make(*shared, progress);
    };
    recipe.load_timeout = options.load_timeout;
    recipe.release_timeout = options.release_timeout;
    if (options.warm_up) {
      recipe.warm_up = [warm_up = std::move(options.warm_up)](const std::shared_ptr<void>& value) {
        return warm_up(std::static_pointer_cast<T>(value));
      };
    }
    state_ = std::make_shared<internal::ResourceState>(std::move(recipe));
  }

  /// The current version, which lives as long as the pointer. Keep that for one request. Panics before the first load.
  std::shared_ptr<T> get() const { return std::static_pointer_cast<T>(state_->get()); }
  /// Loads a new version and makes it the current one. If that fails or is cancelled, the current one stays. Loads run
  /// one at a time, and calls that arrive during one share the next. Call it in a background task, because a request's
  /// deadline would cancel it, and take its error with .result(), because a background task that fails stops the
  /// service.
  SKERRY_COPIES_ARGUMENTS Task<> reload() const { return internal::ResourceState::reload(state_); }
  ResourceStatus status() const { return state_->status(); }

 private:
  friend struct internal::ServiceCompute;
  using Plain = std::remove_const_t<T>;

  template <class F>
  static Result<std::shared_ptr<void>> make(F& load, LoadProgress& progress) {
    if constexpr (std::is_same_v<decltype(internal::call_with_optional(load, progress)), Plain>) {
      // Unlike make_shared, this also takes a type that cannot be moved.
      return std::shared_ptr<void>(new Plain(internal::call_with_optional(load, progress)));
    } else {
      auto loaded = internal::call_for_result(load, progress);
      if (!loaded) return fail(std::move(loaded));
      if constexpr (std::is_convertible_v<decltype(*std::move(loaded)), std::shared_ptr<T>>) {
        return std::const_pointer_cast<Plain>(std::shared_ptr<T>(*std::move(loaded)));
      } else {
        return std::make_shared<Plain>(*std::move(loaded));
      }
    }
  }

  std::shared_ptr<internal::ResourceState> state_;
};

}  // namespace skerry
