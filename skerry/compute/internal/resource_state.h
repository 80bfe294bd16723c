// SPDX-License-Identifier: Apache-2.0
//
// What the copies of a Resource share, without the type of its value.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "skerry/async/sync.h"
#include "skerry/async/task.h"

namespace skerry {
class LoadProgress;
struct ResourceStatus;
}  // namespace skerry

namespace skerry::internal {

struct ResourceRecipe {
  std::string name;
  std::function<Result<std::shared_ptr<void>>(LoadProgress&)> load;
  std::function<Task<>(std::shared_ptr<void>)> warm_up;
  std::chrono::milliseconds load_timeout{0};
  std::chrono::milliseconds release_timeout{0};
};

/// Thread-safe.
class ResourceState {
 public:
  explicit ResourceState(ResourceRecipe recipe) : recipe_(std::move(recipe)) {}

  const std::string& name() const { return recipe_.name; }
  std::chrono::milliseconds load_timeout() const { return recipe_.load_timeout; }
  std::shared_ptr<void> get() const;
  ResourceStatus status() const;
  static Task<> reload(std::shared_ptr<ResourceState> self);

 private:
  /// The one that serves, and either its successor or its predecessor.
  static constexpr std::size_t kMaxVersions = 2;

  Task<> replace();
  Task<std::shared_ptr<void>> make_version();

  const ResourceRecipe recipe_;
  const std::shared_ptr<Semaphore> room_ = std::make_shared<Semaphore>(kMaxVersions);
  std::atomic<double> progress_ = 0;
  std::atomic<bool> is_loading_ = false;

  Mutex loading_;
  std::atomic<std::uint64_t> loads_begun_ = 0;
  std::uint64_t last_good_load_ = 0;  // guarded by loading_

  mutable std::mutex mutex_;  // guards the rest
  std::shared_ptr<void> value_;
  std::uint64_t version_ = 0;
  std::string error_;
};

}  // namespace skerry::internal
