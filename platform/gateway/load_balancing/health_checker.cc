// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/load_balancing/health_checker.h"

#include <algorithm>
#include <utility>

#include "platform/gateway/load_balancing/upstream_client.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/async/scope.h"
#include "skerry/base/clock.h"
#include "skerry/discovery/internal/probes.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::size_t kMaxHealthResponseBytes = 64 * 1024;

class HealthChecker {
 public:
  explicit HealthChecker(UpstreamOptions upstream)
      : upstream_(std::move(upstream)),
        settings_(*upstream_.settings.health_check),
        client_(upstream_client_options(upstream_)) {}

  Task<> check_all(std::shared_ptr<const InstanceList> list) {
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (const InstancePtr& instance : list->instances) scope.go([this, instance] { return check(instance); });
      co_return;
    });
  }

 private:
  Task<> check(InstancePtr instance) {
    net::HostPort address = instance->address;
    if (!address.is_unix()) address.port = settings_.port.value_or(address.port);
    http::RequestHead head = settings_.grpc ? head_for("POST", "/") : head_for("GET", settings_.path);
    if (instance->is_secure && address == instance->address) head.scheme = "https";
    Task<> asking = settings_.grpc ? discovery::probe_grpc(client_, std::move(head), address, settings_.grpc_service)
                                   : ask_http(std::move(head), address);
    const Result<> passed = co_await with_timeout(settings_.timeout, std::move(asking)).result();
    const bool healthy = !instance->health->is_tripped(steady_now());
    const discovery::CheckThresholds thresholds{settings_.unhealthy_threshold, settings_.healthy_threshold};
    if (!instance->checks.decides(healthy, passed.has_value(), thresholds) || passed.has_value() == healthy) co_return;
    if (passed) {
      instance->health->clear();
      // The outage that the checks saw is over, so an ejection for it need not run its course.
      if (instance->ejection) instance->ejection->clear();
    } else if (passed.error().code() == Code::kDeadlineExceeded) {
      instance->health->trip("unhealthy", fmt::format("no response within {} ms", settings_.timeout.count()),
                             Mechanism::kUntilCleared);
    } else {
      instance->health->trip("unhealthy", passed.error().message(), Mechanism::kUntilCleared);
    }
  }

  http::RequestHead head_for(std::string method, std::string target) const {
    http::RequestHead head{.method = std::move(method),
                           .target = std::move(target),
                           .authority = upstream_.settings.host.empty() ? upstream_.authority : upstream_.settings.host,
                           .scheme = upstream_.scheme};
    head.headers.add_validated("user-agent", "skerry-health-check");
    return head;
  }

  Task<> ask_http(http::RequestHead head, net::HostPort address) {
    http::Exchange exchange = co_await client_.open(std::move(head), true, std::move(address));
    const int status = (co_await exchange.head()).status;
    const bool passed = settings_.statuses.empty() ? status < 400 : std::ranges::count(settings_.statuses, status) > 0;
    if (!passed) co_await Error::unavailable("the check returned status {}", status);
    // Reading the body keeps the connection reusable.
    http::Body body = std::move(exchange).into_body();
    (void)co_await body.read_all(kMaxHealthResponseBytes).result();
  }

  const UpstreamOptions upstream_;
  const HealthCheckSettings& settings_;
  /// Separate connections, so that a check does not queue behind requests.
  http::Client client_;
};

}  // namespace

Task<> run_health_checks(UpstreamOptions upstream, Live<InstanceList> instances) {
  const std::chrono::nanoseconds interval = upstream.settings.health_check->interval;
  if (upstream.settings.health_check->grpc) upstream.protocol = http::Protocol::kHttp2;
  HealthChecker checker(std::move(upstream));
  co_await skerry::internal::run_periodically({interval}, [&] { return checker.check_all(instances.get()); });
}

}  // namespace skerry::platform::gateway
