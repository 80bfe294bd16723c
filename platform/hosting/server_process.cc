// SPDX-License-Identifier: Apache-2.0
#include "platform/hosting/server_process.h"

#include <csignal>
#include <cstdio>

#include "platform/hosting/port_access.h"
#include "platform/hosting/stop_signals.h"
#include "skerry/async/internal/freed_memory.h"
#include "skerry/async/race.h"
#include "skerry/async/runtime.h"
#include "skerry/async/signals.h"
#include "skerry/async/sleep.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/http/server.h"
#include "skerry/net/internal/certificate_watch.h"
#include "skerry/otlp/internal/settings.h"
#include "skerry/process/internal/option_parsing.h"
#include "skerry/telemetry/runtime_metrics.h"

namespace skerry::platform {
namespace {

telemetry::TelemetryOptions server_telemetry(const ServerProcessOptions& options, LogFormat log_format) {
  // Without a URL, nothing can fail.
  return otlp::read_settings("none", process_variable)
      .value()
      .limits.applied_to({.service = options.telemetry_name.value_or(options.name),
                          .log = {.sink = make_log_sink(log_format, telemetry::LogTarget::kStderr)},
                          .sampling_rule = options.sampling_rule});
}

constexpr std::chrono::seconds kLogExportGrace{2};

Result<otlp::Settings> log_export_settings(const ServerProcessOptions& options) {
  const bool exports = !options.has_exporter && process_variable("OTEL_LOGS_EXPORTER").value_or("").contains("otlp");
  const std::string url = process_variable("OTEL_EXPORTER_OTLP_ENDPOINT").value_or("none");
  return otlp::read_settings(exports ? url : "none", [](const std::string& name) -> std::optional<std::string> {
    if (name == "OTEL_TRACES_EXPORTER" || name == "OTEL_METRICS_EXPORTER") return "none";
    return process_variable(name);
  });
}

}  // namespace

ServerProcess::ServerProcess(ServerProcessOptions options, std::chrono::milliseconds drain_delay, LogFormat log_format)
    : options_(std::move(options)),
      drain_delay_(drain_delay),
      telemetry_(server_telemetry(options_, log_format)),
      started_(readiness_.add("started")) {}

void ServerProcess::announce(const std::string& what) {
  started_.set(true);
  print_to(stdout, "ready: {}, admin http://{}\n", what, admin_address_);
}

Task<> ServerProcess::stop_requested() {
  co_await stop_.wait();
  if (*started_.get() && drain_delay_.count() > 0) co_await sleep(drain_delay_);
}

Task<> ServerProcess::run(std::function<Task<>(ServerProcess&)> serve) {
  telemetry::AttachTelemetry attached(telemetry_);
  const otlp::Settings settings = co_await log_export_settings(options_);
  const std::vector<telemetry::MetricCallback> metrics =
      telemetry::add_runtime_metrics(telemetry_.metrics(), Runtime::current());
  add_health_routes(admin_routes_, telemetry_, readiness_);
  add_debug_routes(admin_routes_);
  if (options_.add_admin_routes) options_.add_admin_routes(admin_routes_);
  const net::Address address = co_await address_of(options_.admin);
  http::Server admin(co_await guard_admin_changes(admin_routes_.handler(), address));
  const net::Address listening = co_await admin.listen(address);
  admin_address_ = listening.to_string();
  const std::unique_ptr<otlp::Exporter> exporter = otlp::start_export(telemetry_, settings);
  if (exporter != nullptr) log::info("starting", {{"admin", admin_address_}});
  Result<> ended = co_await race(serve(*this), net::internal::watch_certificates()).result();
  co_await admin.stop(kServerGrace);
  if (exporter != nullptr) co_await exporter->stop(kLogExportGrace);
  co_await std::move(ended);
}

Task<net::Address> address_of(std::string text) {
  co_return co_await net::resolve_first(co_await net::HostPort::parse(text));
}

int run_server(ServerProcessOptions options, std::function<Task<>(ServerProcess&)> serve) {
  ServerSignals signals;
  std::signal(SIGPIPE, SIG_IGN);
  // At a limit on file sizes, a write then fails as on a full disk.
  std::signal(SIGXFSZ, SIG_IGN);
  const auto report = [name = options.name](const Error& error) {
    print_to(stderr, "skerry {}: {}\n", name, error.message());
    return error.code() == Code::kInvalidArgument ? 2 : 1;
  };
  const Result<std::chrono::milliseconds> drain_delay = parse_drain_delay(options.drain_delay);
  if (!drain_delay) return report(drain_delay.error());
  const Result<LogFormat> log_format = parse_log_format(options.log_format);
  if (!log_format) return report(log_format.error());
  ServerProcess process(std::move(options), *drain_delay, *log_format);
  const auto log_report = [&process](const std::string& text) {
    process.telemetry().logger().write(telemetry::LogLevel::kWarning, "runtime report", {{"report", text}});
  };
  Runtime runtime({.stall_threshold = kStallThreshold, .on_report = log_report});
  const auto stop = [&](int) {
    process.readiness_.stop();
    process.stop_.set();
  };
  const Result<> outcome = runtime.run([&] {
    return race(signals.watch(stop), skerry::internal::keep_returning_freed_memory(), process.run(std::move(serve)));
  });
  return outcome ? 0 : report(outcome.error());
}

}  // namespace skerry::platform
