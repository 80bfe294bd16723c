// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/api/query_proxy.h"

#include <optional>
#include <utility>

#include "platform/dashboard/api/response.h"
#include "skerry/async/timeout.h"
#include "skerry/http/response_error.h"

namespace skerry::platform::dashboard {
namespace {

/// The server's path prefix, without a trailing slash.
std::string base_path(const http::Uri& server) {
  return server.path.ends_with('/') ? server.path.substr(0, server.path.size() - 1) : server.path;
}

Task<> relay_stream(http::Body from, http::BodyWriter to) {
  for (;;) {
    std::optional<std::string> chunk = co_await from.read();
    if (!chunk) co_return;
    co_await to.write(*std::move(chunk));
  }
}

struct PrometheusRefusal {
  std::string error;
};
BOOST_DESCRIBE_STRUCT(PrometheusRefusal, (), (error))

// Alertmanager's errors are JSON strings.
std::string refusal_in(const std::string& body) {
  if (const Result<PrometheusRefusal> refusal = parse_json<PrometheusRefusal>(body)) return refusal->error;
  return parse_json<std::string>(body).value_or("the collector refused the request");
}

}  // namespace

QueryProxy::QueryProxy(http::Client& client, http::Uri server, std::string token)
    : client_(client), server_(std::move(server)), token_(std::move(token)) {}

Task<http::Response> QueryProxy::send(std::string target, std::string method, std::string json) {
  http::Request query;
  query.method = std::move(method);
  if (!json.empty()) {
    co_await query.headers.set("content-type", "application/json");
    query.body = http::Body(std::move(json));
  }
  query.scheme = server_.scheme;
  query.authority = server_.authority();
  query.target = base_path(server_) + target;
  co_await query.headers.set("accept", "application/json");
  if (!token_.empty()) co_await query.headers.set("authorization", "Bearer " + token_);

  Result<http::Response> answer = co_await with_timeout(kTraceQueryTimeout, client_.send(std::move(query))).result();
  if (!answer && answer.error().code() == Code::kDeadlineExceeded) {
    co_return Error::deadline_exceeded("the request to the trace store at {} timed out", server_.authority());
  }
  if (!answer) {
    co_return Error::unavailable("the trace store at {} cannot be reached", server_.authority())
        .caused_by(std::move(answer).error());
  }
  // A 401 from the dashboard would ask the visitor to sign in again, which would not help.
  if (answer->status == 401) {
    co_return Error::unavailable("the trace store at {} rejects the dashboard's token; set SKERRY_QUERY_TOKEN",
                                 server_.authority());
  }
  co_return *std::move(answer);
}

Task<http::Response> QueryProxy::pass_on(http::Request request, std::string path) {
  if (!request.query().empty()) path.append("?").append(request.query());
  http::Response answer = co_await send(std::move(path));
  const std::string_view type = answer.headers.get("content-type").value_or("application/json");
  http::Response response(answer.status);
  if (type.starts_with("text/event-stream") || type.starts_with("application/x-ndjson")) {
    response.producer = [body = std::move(answer.body)](http::BodyWriter writer) mutable {
      return relay_stream(std::move(body), std::move(writer));
    };
    response.ends_with_server = true;
  } else {
    response.body = std::move(answer.body);
  }
  set_header(response, "content-type", type);
  co_return response;
}

http::Handler QueryProxy::forward_to(std::string path) {
  return [this, path = std::move(path)](http::Request request) { return pass_on(std::move(request), path); };
}

Task<std::string> QueryProxy::get_text(std::string target) { return change("GET", std::move(target)); }

Task<std::string> QueryProxy::change(std::string method, std::string target, std::string json) {
  const bool has_own_errors = target.starts_with("/api/v1/") || target.starts_with("/api/v2/");
  http::Response answer = co_await send(std::move(target), std::move(method), std::move(json));
  if (has_own_errors && (answer.status == 400 || answer.status == 422)) {
    const std::string body = co_await answer.body.read_all(kMaxQueryResponseBytes);
    co_return Error(Code::kInvalidArgument, refusal_in(body));
  }
  answer = co_await http::error_for_status(std::move(answer));
  co_return co_await answer.body.read_all(kMaxQueryResponseBytes);
}

}  // namespace skerry::platform::dashboard
