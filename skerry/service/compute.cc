// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/compute.h"

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include <algorithm>

#include "skerry/async/race.h"
#include "skerry/service/lifecycle/start_report.h"
#include "skerry/service/lifecycle/state.h"

namespace skerry::internal {
namespace {

// A name becomes a label, and that of a resource also a part of a path.
bool claim_name(ServiceState& state, std::set<std::string>& taken, std::string_view kind, const std::string& name) {
  const auto is_plain = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.'; };
  if (state.has_started()) {
    state.refuse(Error::failed_precondition("the {} {} was added too late; add it before run()", kind, name));
  } else if (name.empty() || !std::ranges::all_of(name, is_plain)) {
    state.refuse(
        Error::invalid_argument("{} \"{}\": a name consists of letters, digits, '-', '_' and '.'", kind, name));
  } else if (!taken.insert(name).second) {
    state.refuse(
        Error::invalid_argument("there are two {}s named {}; rename one, or share a copy of the first", kind, name));
  } else {
    return true;
  }
  return false;
}

http::Response status_response(const ResourceState& resource) {
  const ResourceStatus status = resource.status();
  return http::json(boost::json::serialize(boost::json::object{{"version", status.version},
                                                               {"loading", status.is_loading},
                                                               {"percent", static_cast<int>(100 * status.progress)},
                                                               {"error", status.error}}));
}

Task<> report_load(std::shared_ptr<ResourceState> resource) {
  const auto text = [&resource] {
    const double progress = resource->status().progress;
    return fmt::format("still loading {}{}", resource->name(),
                       progress > 0 ? fmt::format(" ({:.0f} %)", 100 * progress) : "");
  };
  // The reports end in time, so that the supervisor notices a function that never returns.
  (void)co_await with_timeout(resource->load_timeout(), keep_reporting_start("resource", text)).result();
  log::error("a resource is still loading after its load_timeout", {{"resource", resource->name()}});
  Event never;
  co_await never.wait();
}

constexpr std::chrono::days kLongestReloadRequest{1};

/// Belongs to the service, so that a load of minutes is not lost when the operator's client gives up.
class RequestedReload final : public Submission {
 public:
  RequestedReload(std::shared_ptr<ResourceState> resource, Completer<> done)
      : resource_(std::move(resource)), done_(std::move(done)) {}
  ~RequestedReload() override { done_(outcome_.value_or(fail(failure))); }

  Task<> run() override { outcome_ = co_await ResourceState::reload(resource_).result(); }

 private:
  const std::shared_ptr<ResourceState> resource_;
  const Completer<> done_;
  std::optional<Result<>> outcome_;
};

}  // namespace

ComputePool ServiceCompute::pool(ServiceState& state, const std::string& name, PoolOptions options) {
  ComputePool pool(name, options);
  ComputeParts& parts = state.compute();
  if (!claim_name(state, parts.pools, "pool", name)) return pool;
  telemetry::Metrics& metrics = state.telemetry().metrics();
  metrics.gauge("skerry_pool_threads", "The size of a pool", {{"pool", name}}).set(pool.load().threads);
  parts.metrics.push_back(metrics.gauge_callback("skerry_pool_busy_threads", "Threads of a pool that run a call",
                                                 {{"pool", name}}, [pool] { return pool.load().busy; }));
  parts.metrics.push_back(metrics.gauge_callback("skerry_pool_queued_calls", "Calls that wait for a pool",
                                                 {{"pool", name}},
                                                 [pool] { return static_cast<double>(pool.load().queued); }));
  return pool;
}

void ServiceCompute::add_resource(ServiceState& state, const std::shared_ptr<ResourceState>& resource) {
  const std::string& name = resource->name();
  ComputeParts& parts = state.compute();
  if (!claim_name(state, parts.resources, "resource", name)) return;
  parts.load_time += resource->load_timeout();
  state.add_start_hook([resource] { return race(ResourceState::reload(resource), report_load(resource)); });
  state.admin_routes().get("/resources/" + name,
                           [resource](http::Request) -> Task<http::Response> { co_return status_response(*resource); });
  state.admin_routes().post("/resources/" + name + "/reload",
                            [resource, &state](http::Request) -> Task<http::Response> {
                              const auto start = [&](Completer<> done) {
                                add_submission(state, std::make_unique<RequestedReload>(resource, std::move(done)));
                              };
                              co_await from_callback(start, kLongestReloadRequest);
                              co_return status_response(*resource);
                            });
  telemetry::Metrics& metrics = state.telemetry().metrics();
  parts.metrics.push_back(metrics.counter_callback(
      "skerry_resource_loads_total", "Versions of a resource that were loaded", {{"resource", name}},
      [resource] { return static_cast<double>(resource->status().version); }));
  parts.metrics.push_back(metrics.gauge_callback("skerry_resource_stale", "1 if the last load of a resource failed",
                                                 {{"resource", name}},
                                                 [resource] { return resource->status().error.empty() ? 0.0 : 1.0; }));
}

void ServiceCompute::add_submission(ServiceState& state, std::unique_ptr<Submission> submission) {
  state.submissions().add(std::move(submission));
}

}  // namespace skerry::internal
