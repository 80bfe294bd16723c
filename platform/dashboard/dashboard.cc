// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/dashboard.h"

#include <utility>

#include "platform/dashboard/api/health.h"
#include "platform/dashboard/api/registry_view.h"
#include "platform/dashboard/api/response.h"
#include "platform/dashboard/api/trace_proxy.h"
#include "platform/dashboard/page/page.h"
#include "skerry/async/timeout.h"
#include "skerry/base/check.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform::dashboard {

Result<std::unique_ptr<Dashboard>> Dashboard::make(DashboardOptions options) {
  if (!options.read_registry) return fail(Error::invalid_argument("DashboardOptions::read_registry is required"));
  Result<http::Uri> trace_query = http::Uri::parse(options.trace_query);
  if (!trace_query) return fail(std::move(trace_query).error().annotate("invalid trace query server URL"));
  return std::unique_ptr<Dashboard>(new Dashboard(std::move(options), *std::move(trace_query)));
}

Dashboard::Dashboard(DashboardOptions options, http::Uri trace_query)
    : options_(std::move(options)),
      page_(std::make_unique<Page>(options_.page_directory)),
      traces_(std::make_unique<TraceProxy>(client_, std::move(trace_query))),
      health_(std::make_unique<HealthBoard>(client_)),
      server_(routes_.handler()) {
  add_routes();
}

Dashboard::~Dashboard() = default;

void Dashboard::add_routes() {
  const auto add = [this](std::string_view pattern, http::Handler handler) {
    const Result<> added = routes_.add("GET", pattern, std::move(handler));
    SKERRY_CHECK(added.has_value(), "invalid built-in dashboard route");
  };
  const auto pass = [this](std::string path) {
    return [this, path = std::move(path)](http::Request request) { return traces_->pass_on(std::move(request), path); };
  };
  add("/api/registry/services", [this](http::Request) { return registry_services(); });
  add("/api/services", pass("/api/services"));
  add("/api/operations", pass("/api/operations"));
  add("/api/dependencies", pass("/api/dependencies"));
  add("/api/traces", pass("/api/traces"));
  // Path parameters are re-encoded so that each stays a single path segment.
  add("/api/services/{service}/operations", [this](http::Request request) {
    std::string path = "/api/services/" + http::percent_encode(request.param("service")) + "/operations";
    return traces_->pass_on(std::move(request), std::move(path));
  });
  const auto pass_id = [this](std::string path) {
    return [this, path = std::move(path)](http::Request request) {
      std::string target = path + http::percent_encode(request.param("id"));
      return traces_->pass_on(std::move(request), std::move(target));
    };
  };
  add("/api/traces/{id}", pass_id("/api/traces/"));
  add("/api/lineage/{id}", pass_id("/api/lineage/"));
  add("/api/{rest...}", [](http::Request request) -> Task<http::Response> { co_return http::not_found(request); });
  add("/{path...}", [this](http::Request request) { return page_->serve(std::move(request)); });
}

Task<net::Address> Dashboard::listen(net::Address address) {
  telemetry::AttachTelemetry unobserved(telemetry::Telemetry::none());
  co_return co_await server_.listen(address);
}

Task<> Dashboard::stop(std::chrono::nanoseconds limit) {
  co_await server_.stop(limit);
  co_await health_->close();
}

Task<http::Response> Dashboard::registry_services() {
  Result<std::vector<RegistryEntry>> entries =
      co_await with_timeout(kRegistryTimeout, options_.read_registry()).result();
  if (!entries) {
    co_return Error::unavailable("cannot read the registry: {}", entries.error().message())
        .caused_by(std::move(entries).error());
  }
  RegistryView view = view_of(*entries);
  if (options_.ask_health) view = co_await health_->fill(std::move(view));
  co_return current_json(to_json(view));
}

}  // namespace skerry::platform::dashboard
