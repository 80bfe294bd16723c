// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/listing.h"

#include <chrono>
#include <utility>

#include "skerry/async/race.h"
#include "skerry/async/timeout.h"
#include "skerry/base/defer.h"

namespace skerry::platform {
namespace {

constexpr std::chrono::seconds kRegistryCheckTimeout{5};

// An etcd that is out of space still answers reads. The lease expires on its own.
Task<> check_can_register(std::shared_ptr<discovery::Registry> registry, std::string service) {
  (void)co_await registry->list(std::move(service));
  const std::shared_ptr<skerry::etcd::Client> store = registry->health_store();
  if (store != nullptr) (void)co_await store->grant(kRegistryCheckTimeout);
}

}  // namespace

Task<std::string> registry_trouble(std::shared_ptr<discovery::Registry> registry, std::string service) {
  const Result<> checked =
      co_await with_timeout(kRegistryCheckTimeout, check_can_register(std::move(registry), std::move(service)))
          .result();
  if (checked) co_return std::string();
  const bool is_full = checked.error().code() == Code::kResourceExhausted;
  co_return std::string(is_full ? "the registry refuses writes" : kRegistryIsDown);
}

Task<> Listing::run(discovery::Instance entry) {
  entry.admin_address = context_.admin_address;
  entry.started_at = discovery::utc_now();
  for (;;) {
    toggled_.reset();
    if (is_wanted_) {
      is_kept_.set(true);
      const Defer ended([this] {
        is_registered_ = false;
        is_kept_.set(false);
      });
      co_await race(keep(entry), toggled_.wait());
    }
    co_await toggled_.wait();
  }
}

Task<> Listing::keep(discovery::Instance entry) {
  const std::string id = entry.id;
  discovery::RegistrarOptions options;
  options.on_state = [this](const Result<>& state) {
    is_registered_ = state && !toggled_.is_set();
    on_change_();
  };
  const Live<discovery::Instance> live(std::move(entry));
  const Result<> ended = co_await context_.directory->registry()->keep_registered(live, std::move(options)).result();
  if (ended || toggled_.is_set()) co_return;
  context_.terminal->say(fmt::format("warning: cannot register {}: {}", id, ended.error().message()));
}

void Listing::set_wanted(bool wanted) {
  if (std::exchange(is_wanted_, wanted) == wanted) return;
  is_registered_ = false;
  toggled_.set();
}

Task<> Listing::withdrawn() {
  Live<bool>::Watcher watcher = is_kept_.watch();
  while (*is_kept_.get()) (void)co_await watcher.changed();
}

}  // namespace skerry::platform
