// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/instance_admin.h"

#include <algorithm>

#include "skerry/discovery/internal/settings.h"

namespace skerry::platform {

Task<discovery::RegistryListing> InstanceAdmin::list() {
  discovery::RegistryListing listing = co_await registry_.list(name_.service, name_.namespace_);
  for (const std::string& warning : listing.warnings) warn_(warning);
  co_return listing;
}

Task<discovery::Instance> InstanceAdmin::find() {
  co_await discovery::check_names(name_);
  const discovery::RegistryListing listing = co_await list();
  const auto at = std::ranges::find(listing.instances, name_.id, &discovery::Instance::id);
  if (at != listing.instances.end()) co_return *at;
  co_return Error::not_found(
      "{0} has no instance {1}; see `skerry ctl instances list {0}`, or `skerry ctl ps {0}` for one that is not ready",
      name_.service, name_.id);
}

Task<> InstanceAdmin::add(discovery::Instance instance) {
  co_await instance.validate();
  if (const Result<discovery::Instance> known = co_await find().result(); known && !known->status.persistent)
    co_await Error::already_exists("a running process has registered {}; choose another id", name_.id);
  co_await registry_.add(instance);
}

Task<> InstanceAdmin::remove() {
  const discovery::Instance instance = co_await find();
  if (!instance.status.persistent)
    co_await Error::failed_precondition("{} is ephemeral and would register again; stop its process, or drain it",
                                        name_.id);
  co_await registry_.remove(name_);
}

Task<> InstanceAdmin::heartbeat(std::string problem) {
  const discovery::Instance instance = co_await find();
  // A check that another tool has registered in Consul is not part of the instance.
  if (instance.check ? instance.check->kind != discovery::CheckKind::kTtl : registry_.health_store() != nullptr)
    co_await Error::failed_precondition("{} has no TTL check; register it with --check ttl", name_.id);
  co_await registry_.heartbeat(name_, std::move(problem));
}

}  // namespace skerry::platform
