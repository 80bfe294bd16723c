// SPDX-License-Identifier: Apache-2.0
#include "platform/control/dashboard_client.h"

#include <utility>

#include "platform/control/change_note.h"
#include "skerry/http/client.h"
#include "skerry/http/response_error.h"

namespace skerry::platform {
namespace {

/// Longer than the dashboard waits for a change.
constexpr std::chrono::seconds kDashboardTimeout{75};
constexpr std::size_t kMaxDashboardResponseBytes = std::size_t{64} << 20;

}  // namespace

Task<std::string> call_dashboard(DashboardArguments arguments, std::string method, std::string target,
                                 std::string json) {
  const DashboardTarget dashboard = co_await dashboard_of(arguments, arguments.dashboard);
  const bool has_body = !json.empty();
  http::Request request = co_await http::request_to(std::move(method), dashboard.url + target, std::move(json));
  const std::string actor = arguments.actor.empty() ? ctl_actor() : arguments.actor;
  co_await request.headers.set("x-skerry-actor", http::percent_encode(actor));
  co_await request.headers.set("accept", "application/json");
  if (has_body) co_await request.headers.set("content-type", "application/json");
  if (!dashboard.token.empty()) co_await request.headers.set("authorization", "Bearer " + dashboard.token);
  http::Client client({.total_timeout = kDashboardTimeout});
  Result<http::Response> sent = co_await client.send(std::move(request)).result();
  if (!sent) co_return std::move(sent).error().annotate("the dashboard at " + dashboard.url);
  if (sent->status == 401) {
    co_return Error::unauthenticated("the dashboard at {} needs its token in SKERRY_DASHBOARD_TOKEN", dashboard.url);
  }
  http::Response response = co_await http::error_for_status(*std::move(sent));
  co_return co_await response.body.read_all(kMaxDashboardResponseBytes);
}

}  // namespace skerry::platform
