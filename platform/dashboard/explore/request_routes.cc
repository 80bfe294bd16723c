// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/explore/request_routes.h"

#include <fmt/core.h>

#include <optional>
#include <utility>

namespace skerry::platform::dashboard {
namespace {

struct FoundRequest {
  std::string trace_id;
  std::string operation;
  std::string method;
  std::string route;
  std::optional<int> status;
  std::string result;
  std::string outcome;
  std::string reason;
  std::string order_id;
};
BOOST_DESCRIBE_STRUCT(FoundRequest, (), (trace_id, operation, method, route, status, result, outcome, reason, order_id))

struct FoundRequests {
  std::vector<FoundRequest> requests;
  std::optional<std::string> next_cursor;
};
BOOST_DESCRIBE_STRUCT(FoundRequests, (), (requests, next_cursor))

SearchHit hit_for(const FoundRequest& request, const std::string& text) {
  std::string detail = request.outcome.empty() ? request.result : request.outcome;
  if (!request.reason.empty()) detail += ": " + request.reason;
  if (request.status) detail += fmt::format(" (status {})", *request.status);
  return {.kind = request.order_id == text ? "order" : "trace",
          .title = request.route.empty() ? request.operation : request.method + " " + request.route,
          .detail = std::move(detail),
          .link = "#/trace/" + request.trace_id};
}

}  // namespace

void RequestRoutes::add_routes(http::Routes& routes) {
  routes.get("/api/requests", query_.forward_to("/api/requests"));
  for (const std::string suffix : {"", "/related"}) {
    routes.get("/api/requests/{id}" + suffix, [this, suffix](http::Request request) {
      std::string path = "/api/requests/" + http::percent_encode(request.param("id")) + suffix;
      return query_.pass_on(std::move(request), std::move(path));
    });
  }
}

Task<std::vector<SearchHit>> RequestRoutes::search(std::string text) {
  std::vector<SearchHit> hits;
  if (text.find_first_not_of("0123456789abcdefABCDEF") == std::string::npos) {
    Result<FoundRequest> trace = co_await query_.get<FoundRequest>("/api/requests/" + text).result();
    if (trace) {
      hits.push_back(hit_for(*trace, text));
      co_return hits;
    }
    const Code code = trace.error().code();
    if (code != Code::kNotFound && code != Code::kInvalidArgument) co_return std::move(trace).error();
  }
  const FoundRequests found =
      co_await query_.get<FoundRequests>("/api/requests?internal=true&limit=20&id=" + http::percent_encode(text));
  if (found.requests.empty() && found.next_cursor) {
    co_return Error::deadline_exceeded("only the newer traces were searched; the Traces page can search further back");
  }
  for (const FoundRequest& request : found.requests) hits.push_back(hit_for(request, text));
  co_return hits;
}

}  // namespace skerry::platform::dashboard
