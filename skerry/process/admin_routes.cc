// SPDX-License-Identifier: Apache-2.0
#include "skerry/process/admin_routes.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/runtime.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/media_type.h"
#include "skerry/process/reports/call_report.h"
#include "skerry/process/reports/task_report.h"
#include "skerry/profile/internal/profile_routes.h"
#include "skerry/telemetry/internal/prometheus_protobuf.h"

namespace skerry {

namespace {

// Ignores conflicts: a route that the service has defined itself takes precedence.
void add_if_free(http::Routes& routes, std::string_view pattern, http::Handler handler) {
  (void)routes.add("GET", pattern, std::move(handler));
}

// The `format` parameter decides. Without it, text is chosen if Accept lists text/plain but not JSON.
Result<bool> wants_text(const http::Request& request) {
  Result<std::optional<std::string>> format = request.query_param("format");
  if (!format) return fail(std::move(format).error());
  if (*format == "text") return true;
  if (*format == "json") return false;
  if (*format) return fail(Error::invalid_argument("format={}: use text or json", **format));
  const std::string_view accept = request.headers.get("accept").value_or("");
  return accept.contains("text/plain") && !accept.contains("json");
}

// The highest weight that Accept gives to the media type by name.
double accept_weight(std::string_view accept, std::string_view media_type) {
  double highest = 0;
  while (!accept.empty()) {
    std::string_view entry = accept.substr(0, accept.find(','));
    accept.remove_prefix(std::min(entry.size() + 1, accept.size()));
    entry = trim_start(entry, " ");
    const Result<http::ParameterizedValue> parsed = http::ParameterizedValue::parse(entry);
    if (!parsed || parsed->value != media_type) continue;
    const std::string_view text = parsed->get("q").value_or("1");
    double weight = 0;
    std::from_chars(text.begin(), text.end(), weight);
    highest = std::max(highest, weight);
  }
  return highest;
}

// The page, and its type.
std::pair<std::string, std::string_view> metrics_page(const telemetry::Metrics& metrics, std::string_view accept) {
  const double plain = accept_weight(accept, "text/plain");
  const double open = accept_weight(accept, "application/openmetrics-text");
  const double protobuf = accept_weight(accept, telemetry::internal::kProtobufMediaType);
  if (protobuf > 0 && protobuf >= std::max(open, plain)) {
    std::optional<std::string> page = telemetry::internal::prometheus_protobuf(metrics);
    if (page) return {*std::move(page), telemetry::internal::kProtobufContentType};
  }
  if (open > 0 && open >= plain) return {metrics.open_metrics_text(), telemetry::kOpenMetricsContentType};
  return {metrics.text(), telemetry::kMetricsContentType};
}

Task<http::Response> list_tasks(http::Request request) {
  const bool as_text = co_await wants_text(request);
  std::vector<TaskInfo> tasks = co_await Runtime::current().tasks();
  const std::size_t total = tasks.size();
  if (tasks.size() > kMaxListedTasks) tasks.resize(kMaxListedTasks);
  // Runs on the blocking pool, because the first call loads the program's symbols.
  std::string body = co_await blocking([tasks = std::move(tasks), total, as_text] {
    return as_text ? fmt::format("{} tasks\n\n{}", total, tasks_text(tasks)) : internal::tasks_json(tasks, total);
  });
  co_return as_text ? http::text(std::move(body)) : http::json(std::move(body));
}

}  // namespace

void add_health_routes(http::Routes& routes, telemetry::Telemetry& telemetry, const Readiness& readiness) {
  add_if_free(routes, "/metrics", [&telemetry](http::Request request) -> Task<http::Response> {
    auto page = metrics_page(telemetry.metrics(), request.headers.get("accept").value_or(""));
    http::Response response = http::text(std::move(page.first));
    co_await response.headers.set("content-type", std::string(page.second));
    co_await response.headers.set("vary", "accept");
    co_return std::move(response);
  });
  add_if_free(routes, "/health",
              [](http::Request) -> Task<http::Response> { co_return http::json(R"({"status":"ok"})"); });
  add_if_free(routes, "/ready", [&readiness](http::Request) -> Task<http::Response> {
    const Readiness::State state = readiness.state();
    co_return http::json(state.json(), state.ready ? 200 : 503);
  });
}

void add_debug_routes(http::Routes& routes) {
  add_if_free(routes, "/debug/tasks", list_tasks);
  profile::add_profile_routes(routes);
}

void add_call_route(http::Routes& routes, std::shared_ptr<const grpc::Dispatcher> dispatcher,
                    std::vector<std::weak_ptr<grpc::Channel>> channels) {
  add_call_route(routes, std::move(dispatcher), Live(std::move(channels)));
}

void add_call_route(http::Routes& routes, std::shared_ptr<const grpc::Dispatcher> dispatcher,
                    Live<std::vector<std::weak_ptr<grpc::Channel>>> channels) {
  add_if_free(
      routes, "/debug/grpc",
      [dispatcher = std::move(dispatcher), channels = std::move(channels)](http::Request) -> Task<http::Response> {
        std::vector<grpc::ChannelInfo> open;
        const auto listed = channels.get();
        for (const std::weak_ptr<grpc::Channel>& weak : *listed) {
          if (const auto channel = weak.lock()) open.push_back(co_await channel->describe());
        }
        co_return http::json(internal::calls_json(dispatcher->calls(), open));
      });
}

}  // namespace skerry
