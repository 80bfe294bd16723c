// SPDX-License-Identifier: Apache-2.0
//
// The order in which a service starts and stops.
#include <cstring>

#include "skerry/async/race.h"
#include "skerry/async/runtime.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/http/internal/route_warnings.h"
#include "skerry/otlp/internal/settings.h"
#include "skerry/service/lifecycle/state.h"
#include "skerry/telemetry/runtime_metrics.h"

namespace skerry::internal {

namespace {

using namespace std::chrono_literals;

// How long startup waits for configuration from the registry before it continues with the other layers.
constexpr auto kConfigWait = 3s;
// The time between deregistering and closing the listeners, so that callers' watches see the change.
constexpr auto kDefaultDrainDelay = 100ms;
// How long shutdown waits for in-flight requests.
constexpr auto kStopGrace = 10s;
// How long shutdown waits for the last spans to be exported.
constexpr auto kExportGrace = 2s;

// Metric scrapes and readiness probes are frequent and would flood the trace store.
Task<net::Address> listen_untraced(http::Server& server, net::Address address) {
  telemetry::AttachTelemetry none(telemetry::Telemetry::none());
  co_return co_await server.listen(address);
}

// The error names the option that the address came from.
Task<net::Address> naming(std::string_view option, Task<net::Address> listening) {
  Result<net::Address> address = co_await std::move(listening).result();
  if (!address) co_return std::move(address).error().annotate(option);
  co_return *address;
}

}  // namespace

Task<> ServiceState::serve() {
  telemetry::AttachTelemetry attached(*telemetry_);
  const std::vector<telemetry::MetricCallback> metrics =
      telemetry::add_runtime_metrics(telemetry_->metrics(), Runtime::current());
  exporter_ = otlp::start_export(*telemetry_, otlp_);
  Result<> outcome = co_await race(run_queued(&watches_), serve_observed()).result();
  if (outcome) {
    log::info("stopped");
  } else {
    log::error("service failed", {{"error", outcome.error().to_string()}});
  }
  if (exporter_ != nullptr) co_await exporter_->stop(kExportGrace);
  co_await std::move(outcome);
}

Task<> ServiceState::serve_observed() {
  Result<> ended = co_await with_scope([this](Scope& scope) { return start_and_stay(scope); }).result();
  const bool in_order = stop_.is_set();
  // Runs on every path; does nothing if the server never listened.
  co_await stop_serving();
  for (std::size_t i = 0; const Hook* hook = element_at(stop_hooks_, i); ++i) {
    Result<> done = co_await (*hook)().result();
    if (!done) log::error("on_stop hook failed", {{"error", done.error().to_string()}});
  }
  co_await admin_server_.stop(kStopGrace);
  if (failure_) co_await std::move(*failure_);
  // A graceful shutdown cancels the scope, which is not a failure.
  if (!in_order) co_await std::move(ended);
}

Task<> ServiceState::start_and_stay(Scope& scope) {
  scope.go([this, &scope] {
    return stop_by_signal(signals_, [this, &scope](int signal) {
      log::info("stopping", {{"signal", ::sigdescr_np(signal)}});
      stop_.set();
      // During startup there is nothing to drain.
      if (!*started_.get()) scope.cancel();
    });
  });
  co_await load_configs();
  co_await run_start_hooks();
  http::internal::log_route_warnings(routes_);
  co_await listen();
  initial_background_ = background_.take();
  for (const NamedTask& task : initial_background_) run_beside(scope, task.name, task.run);
  scope.go([this] { return run_queued(&background_); });
  started_.set(true);
  log::info("serving", {{"address", address_}, {"admin", admin_address_}, {"instance", options_.instance}});
  co_await stay_registered();
  co_await stop_serving();
  scope.cancel();
}

void ServiceState::run_beside(Scope& scope, std::string what, Hook task) {
  scope.go([this, what = std::move(what), task = std::move(task)]() -> Task<> {
    Result<> ended = co_await task().result();
    if (ended) co_return;
    if (!failure_) failure_ = std::move(ended).error().annotate(what);
    stop_.set();
  });
}

Task<> ServiceState::run_queued(TaskQueue* queue) {
  co_await with_scope([this, queue](Scope& scope) -> Task<> {
    for (;;) {
      for (NamedTask& task : queue->take()) run_beside(scope, std::move(task.name), std::move(task.run));
      co_await queue->wait();
    }
  });
}

Task<> ServiceState::run_start_hooks() {
  // A hook may add hooks, routes and configurations.
  for (std::size_t i = 0; const Hook* hook = element_at(start_hooks_, i); ++i) co_await (*hook)();
  co_await check_setup();
  {
    std::lock_guard lock(mutex_);
    start_hooks_done_ = true;
  }
  co_await load_configs();
}

Task<> ServiceState::load_configs() {
  const auto deadline = steady_now() + kConfigWait;
  Result<> loaded;
  for (; config::RegistrySource* source = element_at(configs_, configs_awaited_); ++configs_awaited_) {
    if (loaded) loaded = co_await with_deadline(deadline, source->loaded()).result();
  }
  if (!loaded) {
    log::warning("timed out loading configuration from the registry; starting without it",
                 {{"registry", options_.etcd}});
  }
}

Task<> ServiceState::listen() {
  add_health_routes(routes_, *telemetry_, readiness_);
  add_health_routes(admin_routes_, *telemetry_, readiness_);
  add_debug_routes(admin_routes_);
  add_call_route(admin_routes_, grpc_.dispatcher(), listed_channels_);
  const net::Address admin =
      co_await naming("--admin", listen_untraced(admin_server_, co_await net::resolve_first(options_.admin)));
  admin_address_ = admin.to_string();
  const net::Address served =
      co_await naming("--listen", server_->listen(co_await net::resolve_first(options_.listen)));
  address_ = served.to_string();
  if (options_.advertise) {
    net::HostPort advertised = *options_.advertise;
    if (advertised.port == 0) advertised.port = served.port();
    address_ = advertised.to_string();
  }
}

Task<> ServiceState::stay_registered() {
  Result<> ended = co_await with_scope([this](Scope& scope) -> Task<> {
                     scope.go([this]() -> Task<> { co_await report_health(); });
                     if (registrar_ != nullptr) {
                       run_beside(scope, "registration", [this] { return registrar_->run(Live(instance())); });
                     }
                     co_await stop_.wait();
                     readiness_.stop();
                     health_->stop();
                     // Deregisters the instance.
                     scope.cancel();
                   }).result();
  if (!stop_.is_set()) co_await std::move(ended);
}

Task<> ServiceState::report_health() {
  return readiness_.follow([this](bool ready) {
    const grpc::ServingStatus status = ready ? grpc::ServingStatus::kServing : grpc::ServingStatus::kNotServing;
    for (const auto& service : grpc_.dispatcher()->service_names()) health_->set(std::string(service), status);
    health_->set(name_, status);
    health_->set("", status);
  });
}

Task<> ServiceState::stop_serving() {
  if (std::exchange(stopped_serving_, true)) co_return;
  const std::chrono::milliseconds delay =
      options_.drain_delay.value_or(registrar_ != nullptr ? kDefaultDrainDelay : 0ms);
  if (*started_.get() && delay > 0ms) co_await sleep(delay);
  co_await server_->stop(kStopGrace);
}

}  // namespace skerry::internal
