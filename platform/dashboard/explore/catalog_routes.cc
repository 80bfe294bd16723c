// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/explore/catalog_routes.h"

#include <boost/json/value.hpp>
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <utility>

#include "platform/dashboard/api/registry_view.h"
#include "platform/dashboard/explore/call_target.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/encoding.h"
#include "skerry/base/internal/saved_text.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/utf8.h"
#include "skerry/grpc/internal/remote_openapi.h"
#include "skerry/grpc/internal/transcoder.h"
#include "skerry/telemetry/trace_id.h"

namespace skerry::platform::dashboard {
namespace {

/// For each of the two ways to ask. The gateway first asks all its services.
constexpr std::chrono::seconds kDescribeTimeout{6};
constexpr std::size_t kMaxDocumentBytes = std::size_t{16} << 20;
constexpr std::size_t kMaxDocumentDepth = 128;
constexpr std::array<std::string_view, 8> kTrialMethods{"GET",    "HEAD",    "POST",  "PUT",
                                                        "DELETE", "OPTIONS", "PATCH", "QUERY"};

struct CatalogTarget {
  std::string name;
  std::vector<std::string> instances = {};
};
BOOST_DESCRIBE_STRUCT(CatalogTarget, (), (name, instances))

struct CatalogTargets {
  std::vector<CatalogTarget> targets;
};
BOOST_DESCRIBE_STRUCT(CatalogTargets, (), (targets))

struct TrialHeader {
  std::string name;
  std::string value;
};
BOOST_DESCRIBE_STRUCT(TrialHeader, (), (name, value))

struct TrialCall {
  std::string instance;
  std::string method = "GET";
  std::string path;
  std::vector<TrialHeader> headers;
  std::string body;
  /// Convert the JSON body to gRPC, by server reflection.
  bool grpc = false;

  Result<> validate() const {
    if (std::ranges::find(kTrialMethods, method) == kTrialMethods.end()) {
      return fail(invalid_field("method", "expected GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS or QUERY"));
    }
    if (!path.starts_with('/') || !http::Uri::parse("http://target" + path)) {
      return fail(invalid_field("path", "expected a percent-encoded path such as /api/orders?limit=5, without a host"));
    }
    return {};
  }
};
BOOST_DESCRIBE_STRUCT(TrialCall, (), (instance, method, path, headers, body, grpc))

struct TrialResponse {
  int status = 0;
  std::vector<TrialHeader> headers = {};
  std::string body = {};
  /// The body is not text.
  bool base64 = false;
  /// Why the body is incomplete.
  std::optional<std::string> truncated = {};
  std::int64_t duration_us = 0;
  std::optional<std::string> trace_id = {};
};
BOOST_DESCRIBE_STRUCT(TrialResponse, (), (status, headers, body, base64, truncated, duration_us, trace_id))

Task<std::string> read_openapi(CallTarget* target) {
  http::Request request;
  request.target = "/openapi.json";
  http::Response response = co_await target->send(std::move(request));
  if (response.status != 200) co_return Error::not_found("status {}", response.status);
  std::string text = co_await response.body.read_all(kMaxDocumentBytes);
  text = without_bom(text);
  const JsonOptions limits{.bytes_max = kMaxDocumentBytes, .depth_max = kMaxDocumentDepth};
  const boost::json::value document = co_await parse_json_value(text, limits);
  if (!document.is_object() || !document.as_object().contains("paths")) co_return Error::not_found("it has no paths");
  co_return text;
}

Task<http::Response> send_as_grpc(CallTarget* target, http::Request request) {
  const grpc::Transcoder transcoder = co_await grpc::Transcoder::load(target->grpc_handler());
  if (!request.headers.contains("content-type")) co_await request.headers.set("content-type", "application/json");
  co_return co_await transcoder.handle(std::move(request), target->grpc_handler(), kTrialCallTimeout);
}

Task<> read_trial_body(http::Body* body, std::string* text) {
  for (;;) {
    const std::optional<std::string> chunk = co_await body->read();
    if (!chunk) co_return;
    *text += *chunk;
    if (text->size() <= kMaxTrialResponseBytes) continue;
    // A binary body loses no more bytes than a split character would.
    text->resize(std::max(utf8_prefix(*text, kMaxTrialResponseBytes).size(), kMaxTrialResponseBytes - 3));
    co_await Error::resource_exhausted("the body is larger than {} bytes", kMaxTrialResponseBytes);
  }
}

Task<TrialResponse> read_trial_response(http::Response response) {
  TrialResponse result{.status = response.status};
  for (const auto [name, value] : response.headers) {
    append_valid_utf8(result.headers.emplace_back(TrialHeader{std::string(name), ""}).value, value);
  }
  const Result<> read =
      co_await with_timeout(kTrialBodyTimeout, read_trial_body(&response.body, &result.body)).result();
  if (!read && read.error().code() == Code::kDeadlineExceeded) {
    result.truncated = fmt::format("the body had not ended after {} s", kTrialBodyTimeout.count());
  } else if (!read) {
    result.truncated = read.error().message();
  }
  result.base64 = !is_utf8(result.body);
  if (result.base64) result.body = base64_encode(result.body);
  const auto trace = telemetry::TraceId::from_hex(response.headers.get("x-trace-id").value_or(""));
  if (trace) result.trace_id = trace->to_hex();
  co_return result;
}

Result<http::Request> trial_request(const TrialCall& trial) {
  http::Request request;
  request.method = trial.method;
  request.target = trial.path;
  request.body = http::Body(trial.body);
  for (const TrialHeader& header : trial.headers) {
    // The message must not repeat the value, which may be a secret and would end up in the change log.
    if (!request.headers.add(header.name, header.value)) return fail(invalid_field("headers", "invalid name or value"));
  }
  return request;
}

}  // namespace

void CatalogRoutes::add_routes(http::Routes& routes) {
  routes.get("/api/catalog", [this](const http::Request&) { return list_targets(); });
  routes.get("/api/catalog/{target}", [this](http::Request request) { return describe(std::move(request)); });
  routes.post("/api/catalog/{target}/call", [this](http::Request request) { return call(std::move(request)); });
}

Task<http::Response> CatalogRoutes::list_targets() const {
  const RegistryView registry = view_of(co_await context_.options.read_registry());
  std::map<std::string, std::vector<std::string>> services;
  for (const ServiceView& service : registry.services) {
    for (const InstanceView& instance : service.instances) services[service.name].push_back(instance.id);
  }
  CatalogTargets list;
  if (!context_.options.gateway.empty()) {
    list.targets.push_back({kGatewayTarget});
    services.erase(kGatewayTarget);
  }
  for (auto& [name, instances] : services) list.targets.push_back({name, std::move(instances)});
  co_return http::json(list);
}

Task<http::Response> CatalogRoutes::describe(http::Request request) const {
  const std::optional<std::string> instance = co_await request.query_param("instance");
  const std::unique_ptr<CallTarget> target =
      co_await CallTarget::find(context_, request.param("target"), instance.value_or(""));
  std::string_view source = "openapi";
  Result<std::string> document = co_await with_timeout(kDescribeTimeout, read_openapi(target.get())).result();
  std::string problem = document ? "" : "GET /openapi.json: " + document.error().message();
  if (!document && target->instance().empty()) {
    problem += "; set `openapi: true` under `gateway` in the project file";
  } else if (!document) {
    source = "reflection";
    document = co_await with_timeout(kDescribeTimeout, grpc::read_remote_openapi(target->grpc_handler())).result();
    if (!document) problem += "; gRPC server reflection: " + document.error().message();
  }
  JsonWriter json;
  json.begin_object().key("url").value(target->url()).key("instance").value(target->instance());
  if (document) {
    json.key("source").value(source).key("document").raw(*document);
  } else {
    json.key("problem").value(problem);
  }
  json.end_object();
  co_return http::json(std::move(json).text());
}

Task<http::Response> CatalogRoutes::call(http::Request request) const {
  const TrialCall trial = co_await http::read_json<TrialCall>(request, http::kMaxBoundBodyBytes, true);
  const std::string name = request.param("target");
  const std::unique_ptr<CallTarget> target = co_await CallTarget::find(context_, name, trial.instance);
  http::Request outgoing = co_await trial_request(trial);
  // The query may hold a secret.
  const std::string what =
      fmt::format("{} {} on {}", trial.method, outgoing.path(), target->instance().empty() ? name : target->instance());
  std::optional<std::string> own_trace;
  if ((trial.grpc || !target->is_skerry()) && !outgoing.headers.contains("traceparent")) {
    own_trace = telemetry::TraceId::generate().to_hex();
    const std::string parent = fmt::format("00-{}-{}-01", *own_trace, telemetry::SpanId::generate().to_hex());
    co_await outgoing.headers.set("traceparent", parent);
  }
  const auto start = steady_now();
  Task<http::Response> sending =
      trial.grpc ? send_as_grpc(target.get(), std::move(outgoing)) : target->send(std::move(outgoing));
  Result<http::Response> response = co_await with_timeout(kTrialCallTimeout, std::move(sending)).result();
  if (!response) co_return std::move(response).error().annotate(what);
  TrialResponse result = co_await read_trial_response(*std::move(response));
  result.duration_us = std::chrono::duration_cast<std::chrono::microseconds>(steady_now() - start).count();
  if (!result.trace_id) result.trace_id = own_trace;
  co_return describe_change(http::json(result), fmt::format("called {}: status {}", what, result.status));
}

}  // namespace skerry::platform::dashboard
