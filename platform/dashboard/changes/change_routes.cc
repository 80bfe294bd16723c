// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/changes/change_routes.h"

#include <utility>

#include "platform/dashboard/api/response.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"

namespace skerry::platform::dashboard {
namespace {

struct ChangeFilter {
  std::size_t limit = 200;
};
BOOST_DESCRIBE_STRUCT(ChangeFilter, (), (limit))

bool is_change(const http::Request& request) {
  if (request.method == "GET" || request.method == "HEAD" || request.method == "OPTIONS") return false;
  return !request.route.empty() && !request.route.ends_with("/check") && !request.route.ends_with("/preview");
}

std::string client_address_of(const http::Request& request) {
  if (request.connection == nullptr) return {};
  const std::string& peer = request.connection->peer;
  return peer.substr(0, peer.rfind(':'));
}

Task<http::Response> run_and_record(ChangeLog* log, http::Request request, http::Next next) {
  Change change{.time = format_time(system_now()), .actor = actor_of(request), .address = client_address_of(request)};
  change.request = fmt::format("{} {}", request.method, request.path());
  change.what = change.request;
  Result<http::Response> response = co_await with_timeout(kChangeTimeout, next(std::move(request))).result();
  if (!response) {
    change.error = response.error().message();
  } else {
    if (const auto what = response->headers.get(kChangeHeader)) change.what = http::percent_decode(*what).value_or("");
    response->headers.remove(kChangeHeader);
    if (response->status >= 400) {
      change.error = fmt::format("{} {}", response->status, http::reason_phrase(response->status));
    }
  }
  co_await log->record(std::move(change));
  co_return co_await std::move(response);
}

}  // namespace

void ChangeRoutes::add_routes(http::Routes& routes) {
  routes.get("/api/changes", [this](http::FromQuery<ChangeFilter> filter) -> Task<ChangeList> {
    co_return ChangeList{log_.latest(filter->limit)};
  });
}

Task<std::vector<Problem>> ChangeRoutes::problems() {
  std::vector<Problem> problems;
  if (std::string error = log_.disk_error(); !error.empty()) {
    problems.push_back({.id = "changes/disk",
                        .title = "The change log cannot be written",
                        .cause = std::move(error),
                        .link = "#/changes",
                        .link_text = "Show changes"});
  }
  co_return problems;
}

http::Middleware record_changes(ChangeLog& log) {
  return [&log](http::Request request, http::Next next) {
    if (!is_change(request)) return next(std::move(request));
    return shielded(2 * kChangeTimeout, run_and_record(&log, std::move(request), next));
  };
}

}  // namespace skerry::platform::dashboard
