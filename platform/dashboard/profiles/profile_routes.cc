// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/profiles/profile_routes.h"

#include <algorithm>
#include <utility>

#include "platform/dashboard/api/registry_view.h"
#include "platform/dashboard/api/response.h"
#include "skerry/async/blocking.h"
#include "skerry/base/ids.h"
#include "skerry/base/internal/number.h"
#include "skerry/profile/internal/own_profiles.h"
#include "skerry/profile/internal/pprof.h"
#include "skerry/profile/internal/profile_report.h"
#include "skerry/profile/internal/profile_routes.h"

namespace skerry::platform::dashboard {
namespace {

// The first instance that has an admin listener, and the id and version if the query names them.
Result<InstanceView> instance_to_profile(const RegistryView& registry, const http::Query& query) {
  const std::string_view service = query.get("service").value_or("");
  const std::string_view id = query.get("instance").value_or("");
  const std::string_view version = query.get("version").value_or("");
  if (service.empty()) return fail(Error::invalid_argument("service: expected a service's name"));
  bool has_any = false;
  for (const ServiceView& registered : registry.services) {
    for (const InstanceView& one : registered.instances) {
      if (registered.name != service || (!id.empty() && one.id != id) || (!version.empty() && one.version != version)) {
        continue;
      }
      if (!one.admin_address.empty()) return one;
      has_any = true;
    }
  }
  if (has_any)
    return fail(Error::failed_precondition("{} has no admin listener; only Skerry programs serve profiles", service));
  if (id.empty() && version.empty())
    return fail(Error::not_found("no instance of {} is registered; start the service", service));
  return fail(Error::not_found("{} has no such running instance or version; choose another", service));
}

}  // namespace

void ProfileRoutes::add_routes(http::Routes& routes) {
  for (const char* path : {"/api/profiles", "/api/profiles/services"})
    routes.get(path, context_.query.forward_to(path));
  routes.get("/api/profiles/live", [this](http::Request request) { return serve_live(std::move(request)); });
}

Task<ProfileRoutes::Taken> ProfileRoutes::take(http::Query query, profile::ProfileKind kind) {
  const int seconds = parse_number<int>(query.get("seconds").value_or("10")).value_or(0);
  if (seconds < 1 || seconds > kMaxLiveProfileSeconds) {
    co_return Error::invalid_argument("seconds: expected a whole number from 1 to {}", kMaxLiveProfileSeconds);
  }
  const RegistryView registry = view_of(co_await context_.options.read_registry());
  const InstanceView instance = co_await instance_to_profile(registry, query);
  // A client of its own follows no redirect, and has no timeout that is shorter than the profile.
  http::Client client({.redirects = {.max = 0}});
  Result<profile::Profile> fetched =
      co_await profile::fetch_profile(&client, instance.admin_address, kind, std::chrono::seconds(seconds),
                                      profile::kDefaultCpuRate)
          .result();
  if (!fetched) co_return std::move(fetched).error().annotate("cannot profile " + instance.id);
  std::string file = co_await blocking([&fetched] { return profile::to_pprof(*fetched); });
  Taken taken{random_id(), kind, instance.id, instance.version, std::move(file)};
  const std::scoped_lock lock(mutex_);
  if (kept_.size() == kMaxKeptLiveProfiles) kept_.pop_front();
  kept_.push_back(taken);
  co_return std::move(taken);
}

Result<ProfileRoutes::Taken> ProfileRoutes::find(std::string_view id) const {
  const std::scoped_lock lock(mutex_);
  const auto found = std::ranges::find(kept_, id, &Taken::id);
  if (found == kept_.end()) return fail(Error::not_found("this profile is no longer kept; take another"));
  return *found;
}

Task<http::Response> ProfileRoutes::serve_live(http::Request request) {
  const http::Query query = co_await http::Query::parse(request.query());
  profile::ProfileView view =
      co_await profile::ProfileView::read(query, {"service", "instance", "version", "seconds", "id"});
  Taken taken;
  if (const std::optional<std::string_view> id = query.get("id")) {
    taken = co_await find(*id);
  } else {
    taken = co_await take(query, view.kind);
  }
  view.kind = taken.kind;
  http::Response response = co_await blocking([&]() -> Result<http::Response> {
    Result<profile::Profile> read = profile::from_pprof(taken.file);
    if (!read) return fail(std::move(read));
    return profile::profile_answer(*read, nullptr, view, [&](profile::ProfileReport& report) {
      report.profiles = 1;
      report.instances = {taken.instance};
      if (!taken.version.empty()) report.versions = {taken.version};
      report.id = taken.id;
    });
  });
  set_header(response, "cache-control", "no-store");
  co_return std::move(response);
}

}  // namespace skerry::platform::dashboard
