// SPDX-License-Identifier: Apache-2.0
#include "skerry/compute/internal/resource_state.h"

#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/go.h"
#include "skerry/async/timeout.h"
#include "skerry/base/defer.h"
#include "skerry/compute/resource.h"
#include "skerry/telemetry/log.h"

namespace skerry::internal {
namespace {

constexpr const char* kLoadCancelled = "its caller was cancelled, or ran out of time";

/// Holds one permit of `room` until its value has been destroyed.
struct ResourceVersion {
  ~ResourceVersion() {
    value.reset();
    room->release();
  }
  std::shared_ptr<Semaphore> room;
  std::shared_ptr<void> value = nullptr;
};

Task<> free_in_background(std::unique_ptr<ResourceVersion> version) {
  co_await shielded(std::chrono::nanoseconds::max(), blocking([&version] { version.reset(); }));
}

void free_off_the_workers(ResourceVersion* version) {
  std::unique_ptr<ResourceVersion> owned(version);
  if (Worker::current() != nullptr) go_named("free a resource", free_in_background, std::move(owned));
}

}  // namespace

std::shared_ptr<void> ResourceState::get() const {
  const std::lock_guard lock(mutex_);
  if (value_ == nullptr)
    panic(fmt::format(
        "the resource {} is not loaded yet; use it in a handler, or in an on_start hook that is added after it",
        name()));
  return value_;
}

ResourceStatus ResourceState::status() const {
  const std::lock_guard lock(mutex_);
  return {.version = version_, .is_loading = is_loading_, .progress = progress_, .error = error_};
}

Task<> ResourceState::reload(std::shared_ptr<ResourceState> self) {
  const std::uint64_t begun_before = self->loads_begun_;
  const Mutex::Guard guard = co_await self->loading_.lock();
  // A load that began after this call has seen whatever the caller had changed.
  if (self->last_good_load_ > begun_before) co_return;
  const std::uint64_t number = ++self->loads_begun_;
  co_await self->replace();
  self->last_good_load_ = number;
}

Task<> ResourceState::replace() {
  const auto start = steady_now();
  progress_ = 0;
  is_loading_ = true;
  std::string error = kLoadCancelled;
  const Defer ended([&] {
    if (!error.empty()) log::error("cannot load a resource", {{"resource", name()}, {"error", error}});
    const std::lock_guard lock(mutex_);
    error_ = error;
    is_loading_ = false;
  });
  Result<std::shared_ptr<void>> made;
  try {
    made = co_await with_timeout(recipe_.load_timeout, make_version()).result();
  } catch (...) {
    made = fail(error_of_library("exception"));
  }
  if (!made) {
    const bool is_late = steady_now() - start >= recipe_.load_timeout;
    if (is_late)
      made =
          fail(Error::deadline_exceeded("not loaded within {} ms; raise load_timeout", recipe_.load_timeout.count()));
    error = made.error().to_string();
    co_await std::move(made).error().annotate("resource " + name()).as_server_fault();
    co_return;
  }
  error.clear();
  progress_ = 1;
  {
    const std::lock_guard lock(mutex_);
    value_.swap(*made);
    ++version_;
  }
  log::info("resource loaded", {{"resource", name()},
                                {"version", status().version},
                                {"seconds", std::chrono::duration<double>(steady_now() - start).count()}});
}

Task<std::shared_ptr<void>> ResourceState::make_version() {
  if (!co_await with_timeout(recipe_.release_timeout, room_->acquire()).result()) {
    co_return Error::failed_precondition(
        "the version before the current one is still in use after {} ms; keep the pointer from get() only for one "
        "request, or raise release_timeout",
        recipe_.release_timeout.count());
  }
  const std::shared_ptr<ResourceVersion> version(new ResourceVersion{room_}, free_off_the_workers);
  co_await blocking([&]() -> Result<> {
    LoadProgress progress(progress_);
    Result<std::shared_ptr<void>> loaded = recipe_.load(progress);
    if (!loaded) return fail(std::move(loaded));
    // A function that has noticed the cancellation may have loaded only a part.
    if (is_cancelled()) return fail(Error(Code::kCancelled, kLoadCancelled));
    version->value = *std::move(loaded);
    return {};
  });
  if (version->value == nullptr) co_return Error::internal("its function returned a null pointer");
  std::shared_ptr<void> value(version, version->value.get());
  if (recipe_.warm_up) co_await recipe_.warm_up(value);
  co_return value;
}

}  // namespace skerry::internal
