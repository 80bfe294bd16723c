// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/lifecycle/admin_port.h"

#include <algorithm>

#include "skerry/async/internal/other_workers.h"
#include "skerry/async/runtime.h"
#include "skerry/async/sleep.h"
#include "skerry/auth/internal/crypto.h"
#include "skerry/auth/internal/service_token.h"
#include "skerry/base/json.h"
#include "skerry/durable/internal/agenda.h"
#include "skerry/http/internal/client_error.h"
#include "skerry/http/internal/hand_over.h"
#include "skerry/http/uri.h"
#include "skerry/process/admin_routes.h"
#include "skerry/process/internal/due_work.h"
#include "skerry/service/lifecycle/grpc_refusal.h"

namespace skerry::durable {
// Null unless the program has durable work, which links it together with the SQL engines.
// NOLINTNEXTLINE(readability-redundant-declaration)
[[gnu::weak]] Task<std::optional<std::chrono::milliseconds>> time_until_work(std::chrono::milliseconds most);
}  // namespace skerry::durable

namespace skerry::internal {
namespace {

constexpr std::chrono::seconds kAdminStopGrace{10};
// Counting looks instead of time keeps a pause of the whole process from looking like a hang.
constexpr int kLooksUntilHung = 15;

Task<http::Response> refuse_host() {
  co_return http::error_response(
      Error::permission_denied("on loopback, /debug answers only to localhost and IP addresses in the Host header"));
}

// A web page can point its own name at 127.0.0.1 and then read the answers.
http::Handler refuse_rebinding(const std::atomic<bool>& is_local, http::Handler handler) {
  return [&is_local, handler = std::move(handler)](http::Request&& request) {
    const bool may_be_debug = request.path().starts_with("/debug") || request.path().contains('%');
    if (is_local && may_be_debug && !request.authority.empty()) {
      const Result<http::Authority> server = http::Authority::parse(request.authority);
      if (!server || (server->host != "localhost" && !net::Address::from_ip(server->host, 0))) return refuse_host();
    }
    return handler(std::move(request));
  };
}

// Probes and scrapers only read, and need no token.
http::Handler guard_changes(const std::string& token, bool guards_reads, http::Handler handler) {
  if (token.empty()) return handler;
  return [expected = "Bearer " + token, guards_reads, handler = std::move(handler)](http::Request&& request) {
    const bool is_read = request.method == "GET" || request.method == "HEAD";
    if ((is_read && !(guards_reads && is_remote_inspection(request))) ||
        auth::internal::is_same_secret(request.headers.get("authorization").value_or(""), expected)) {
      return handler(std::move(request));
    }
    return http_refusal(Error::unauthenticated("{} needs the service's {}; send it as \"Authorization: Bearer TOKEN\"",
                                               is_read ? "a request from another machine" : "a change",
                                               kServiceTokenVariable));
  };
}

Worker* free_worker(Runtime& runtime) {
  for (std::size_t i = runtime.worker_count(); i-- > 0;) {
    if (runtime.worker(i).is_sleeping()) return &runtime.worker(i);
  }
  return &runtime.least_loaded();
}

Task<http::Response> tell_due_work(http::Request) {
  if (&durable::time_until_work == nullptr) co_return http::json(to_json(DueWork()));
  const auto time = co_await durable::time_until_work(kMaxSleepWithDurableWork);
  co_return http::json(to_json(time ? DueWork{time->count()} : DueWork()));
}

struct WatchedWorker {
  std::uint64_t step = 0;
  int looks = 0;

  bool is_held() const { return looks >= kLooksUntilHung; }
};

}  // namespace

AdminPort::AdminPort(const std::string& token, bool guards_reads, Readiness& readiness)
    : readiness_(readiness),
      server_(http::wrap(
          http::internal::show_private_messages(),
          guard_changes(token, guards_reads, refuse_rebinding(is_local_, std::bind_front(&AdminPort::handle, this))))) {
  responsive_.set();
}

void AdminPort::prepare_for_start(telemetry::Telemetry& telemetry, std::chrono::milliseconds allowance) {
  // An orchestrator that has seen /health pass would otherwise wait for ever for a start that hangs.
  starting_routes_.get("/health", [end = deadline_after(allowance)](http::Request) -> Task<http::Response> {
    if (steady_now() >= end)
      co_return Error::unavailable("the start hangs, or needs a longer start_timeout; see /debug/tasks");
    co_return http::json(R"({"status":"ok"})");
  });
  add_health_routes(starting_routes_, telemetry, readiness_);
  add_debug_routes(starting_routes_);
}

void AdminPort::open_routes(telemetry::Telemetry& telemetry) {
  own_routes_ = routes_.names().size();
  add_health_routes(routes_, telemetry, readiness_);
  add_debug_routes(routes_);
  (void)routes_.add("GET", kDueWorkPath, tell_due_work);  // unless the service has this route itself
  has_open_routes_ = true;
}

Task<net::Address> AdminPort::listen(net::Address address) {
  is_local_ = address.is_loopback();
  // Metric scrapes and readiness probes are frequent and would flood the trace store.
  const telemetry::AttachTelemetry none(telemetry::Telemetry::none());
  co_await run_on(&worker_for_upkeep(), [&]() -> Task<> { address = co_await server_.listen(address); });
  co_return address;
}

Task<> AdminPort::stop() { return server_.stop(kAdminStopGrace); }

Task<http::Response> AdminPort::handle(http::Request request) {
  const http::Routes& routes = has_open_routes_ ? routes_ : starting_routes_;
  const bool is_probe = request.path() == "/health" || request.path() == "/ready";
  if (is_probe) co_await responsive_.wait();
  const bool is_standard_probe = is_probe && (&routes != &routes_ || routes.index_of(request) >= own_routes_);
  Runtime& runtime = Runtime::current();
  if (runtime.control_worker() == nullptr || is_standard_probe) co_return co_await routes.handle(std::move(request));
  if (!http::internal::can_hand_over(request))
    co_return Error::unimplemented("the admin port takes no upgrade; use the service port, or clear control_worker");
  co_return co_await http::internal::hand_over(std::bind_front(run_on, free_worker(runtime)),
                                               std::bind_front(&http::Routes::handle, &routes), std::move(request));
}

Task<> AdminPort::watch_workers() {
  Runtime& runtime = Runtime::current();
  const std::chrono::milliseconds timeout = runtime.options().hang_timeout;
  std::vector<WatchedWorker> watched(runtime.all_worker_count() - 1);
  const auto spares = std::span(watched).subspan(runtime.worker_count());
  std::optional<Live<bool>> condition;
  while (timeout.count() > 0) {
    co_await sleep(timeout / kLooksUntilHung);
    for (std::size_t i = 0; i < watched.size(); ++i) {
      const std::uint64_t step = runtime.worker(i).steps();
      watched[i] = {step, step == watched[i].step && !runtime.worker(i).is_sleeping() ? watched[i].looks + 1 : 0};
    }
    // The other spare workers take over from one that is held.
    const bool hangs = std::ranges::any_of(std::span(watched).first(runtime.worker_count()), &WatchedWorker::is_held) ||
                       (!spares.empty() && std::ranges::all_of(spares, &WatchedWorker::is_held));
    if (hangs != responsive_.is_set()) continue;
    if (!condition) condition = readiness_.add("responsive");
    condition->set(!hangs);
    if (hangs) {
      responsive_.reset();
      log::error(
          "a task holds its worker beyond hang_timeout, so the instance fails its probes; move such work to a pool",
          {{"hang_timeout_ms", timeout.count()}});
    } else {
      responsive_.set();
      log::info("the workers respond again");
    }
  }
}

}  // namespace skerry::internal
