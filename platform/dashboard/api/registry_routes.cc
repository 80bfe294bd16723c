// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/api/registry_routes.h"

#include <utility>

#include "platform/dashboard/api/response.h"
#include "skerry/async/timeout.h"

namespace skerry::platform::dashboard {

void RegistryRoutes::add_routes(http::Routes& routes) {
  routes.get("/api/registry/services",
             [this](http::Request) -> Task<http::Response> { co_return current_json(to_json(co_await view())); });
}

Task<RegistryView> RegistryRoutes::view() {
  Result<std::vector<RegistryEntry>> entries =
      co_await with_timeout(kRegistryTimeout, options_.read_registry()).result();
  if (!entries) {
    const std::string reason = entries.error().message();
    co_return Error::unavailable("cannot read the registry: {}", reason).caused_by(std::move(entries).error());
  }
  RegistryView registered = view_of(*entries);
  if (options_.ask_health) registered = co_await health_.fill(std::move(registered));
  co_return registered;
}

}  // namespace skerry::platform::dashboard
