// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/promql/api/prometheus_api.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "platform/collector/metrics/promql/api/endpoints.h"
#include "platform/collector/metrics/promql/api/responses.h"
#include "platform/collector/metrics/promql/literals.h"
#include "platform/collector/metrics/promql/parser.h"
#include "skerry/async/blocking.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform::collector::promql {
namespace {

/// Percent-encoding can triple the size of an expression.
constexpr std::size_t kMaxFormBytes = 4 * kMaxExpressionBytes;

// Parameters in the body take precedence over those in the URL.
Task<http::Query> read_parameters(http::Request& request) {
  std::string form;
  if (request.method != "GET") form = co_await request.body.read_all(kMaxFormBytes);
  co_return co_await http::Query::parse(form.append("&").append(request.query()));
}

// Never returns. blocking() cannot interrupt its function, so this task passes the cancellation on as a flag.
Task<ApiAnswer> set_when_cancelled(std::atomic<bool>& flag) {
  const Defer set([&flag] { flag = true; });
  while (true) co_await sleep(std::chrono::hours(24));
}

class AnswerReader final : public http::BodyReader {
 public:
  explicit AnswerReader(ApiAnswer answer) : first_(std::move(answer.text)), rest_(*std::move(answer.rest)) {}

  Task<std::optional<std::string>> read() override {
    // Small enough to write on the worker.
    constexpr std::size_t kPartBytes = 64 * 1024;
    if (!first_.empty()) co_return std::optional(std::exchange(first_, {}));
    co_await yield();
    co_return rest_.is_complete() ? std::nullopt : std::optional(rest_.next_part(kPartBytes));
  }
  http::Headers& trailers() override { return trailers_; }

 private:
  std::string first_;
  QueryJson rest_;
  http::Headers trailers_;
};

http::Response error_envelope(const Error& error) {
  switch (error.code()) {
    case Code::kInvalidArgument:
      return http::json(error_json("bad_data", error.message()), 400);
    case Code::kFailedPrecondition:
    case Code::kResourceExhausted:
      return http::json(error_json("execution", error.message()), 422);
    case Code::kCancelled:
      return http::json(error_json("canceled", error.message()), 499);
    case Code::kDeadlineExceeded:
      return http::json(error_json("timeout", error.message()), 503);
    case Code::kUnavailable:
      return http::json(error_json("unavailable", error.message()), 503);
    default:
      return http::json(error_json("internal", error.message()), 500);
  }
}

}  // namespace

PrometheusApi::PrometheusApi(const SeriesStorage& storage, QuerySettings settings, Deleter deleter)
    : storage_(storage), settings_(settings), deleter_(std::move(deleter)), turns_(settings.max_concurrent) {}

void PrometheusApi::add_routes(http::Routes& routes) {
  const auto add = [&](std::string_view pattern, Endpoint endpoint) {
    for (const std::string_view method : {"GET", "POST"}) {
      routes.route(method, pattern,
                   [this, endpoint](http::Request request) { return handle(endpoint, std::move(request)); });
    }
  };
  add("/api/v1/query", answer_query);
  add("/api/v1/query_range", answer_query_range);
  add("/api/v1/query_exemplars", answer_exemplars);
  add("/api/v1/series", answer_series);
  add("/api/v1/labels", answer_label_names);
  add("/api/v1/label/{name}/values", answer_label_values);
  add("/api/v1/metadata", answer_metadata);
  for (const std::string_view method : {"POST", "PUT"}) {
    routes.route(method, "/api/v1/admin/tsdb/delete_series",
                 [this](http::Request request) { return administer(true, std::move(request)); });
    // A deletion leaves no tombstones, but scripts for Prometheus call this after it.
    routes.route(method, "/api/v1/admin/tsdb/clean_tombstones",
                 [this](http::Request request) { return administer(false, std::move(request)); });
  }
  routes.get("/api/v1/status/buildinfo",
             [](http::Request) -> Task<http::Response> { co_return http::json(build_info_json()); });
  // Grafana probes for Mimir's API for editing rules, and recognizes its absence by this text.
  routes.get("/api/v1/rules/{namespace}/{group}",
             [](http::Request) -> Task<http::Response> { co_return http::text("404 page not found\n", 404); });
}

Task<http::Response> PrometheusApi::handle(Endpoint endpoint, http::Request request) {
  Result<ApiAnswer> body = co_await answer(endpoint, std::move(request)).result();
  if (!body) co_return error_envelope(body.error());
  if (!body->rest) co_return http::json(std::move(body->text));
  http::Response response = http::json(std::string());
  response.body = http::Body(std::make_unique<AnswerReader>(*std::move(body)));
  co_return std::move(response);
}

Task<ApiAnswer> PrometheusApi::answer(Endpoint endpoint, http::Request request) {
  const Defer leave([this] { --admitted_; });
  if (++admitted_ > settings_.max_concurrent + settings_.max_queued) {
    co_await Error::unavailable("too many queries are waiting; try again later, or raise telemetry.queries.max_queued");
  }
  std::atomic<bool> cancelled = false;
  http::Query parameters = co_await read_parameters(request);
  ApiCall call{
      .storage = storage_,
      .parameters = std::move(parameters),
      .label_name = request.param("name"),
      .now = std::chrono::floor<std::chrono::milliseconds>(system_now().time_since_epoch()).count(),
      .options = {
          .max_samples = settings_.max_samples, .cancelled = &cancelled, .max_bytes = settings_.max_memory.value}};
  call.options.lookback_delta = co_await duration_parameter(call, "lookback_delta", settings_.lookback_delta);
  const std::chrono::milliseconds requested = co_await duration_parameter(call, "timeout", settings_.timeout);
  const std::chrono::milliseconds timeout = call.options.timeout = std::min(requested, settings_.timeout);
  Result<ApiAnswer> body =
      co_await with_timeout(timeout, race(run_in_turn(endpoint, call), set_when_cancelled(cancelled))).result();
  if (!body && body.error().code() == Code::kDeadlineExceeded) {
    co_await Error::deadline_exceeded("the query timed out after {}; select fewer series or a shorter range",
                                      format_duration(timeout));
  }
  co_return co_await std::move(body);
}

Task<http::Response> PrometheusApi::administer(bool deletes, http::Request request) {
  if (deleter_ == nullptr) {
    co_return http::json(error_json("unavailable", "deleting series is off; set telemetry.metrics.allow_deletion"),
                         403);
  }
  http::Response response(204);
  if (!deletes) co_return std::move(response);
  const Result<std::uint64_t> samples = co_await delete_series(std::move(request)).result();
  if (!samples) co_return error_envelope(samples.error());
  co_await response.headers.add("skerry-deleted-samples", std::to_string(*samples));
  co_return std::move(response);
}

// It has no timeout, and goes on without its client.
Task<std::uint64_t> PrometheusApi::delete_series(http::Request request) {
  const Defer leave([this] { --admitted_; });
  if (++admitted_ > settings_.max_concurrent + settings_.max_queued) {
    co_await Error::unavailable("too many requests are waiting; try again later");
  }
  http::Query parameters = co_await read_parameters(request);
  const ApiCall call{.storage = storage_, .parameters = std::move(parameters), .label_name = {}, .options = {}};
  const DeletionRequest deletion = co_await deletion_request(call);
  co_await deletion_turn_.acquire();
  const Defer release([this] { deletion_turn_.release(); });
  log::info("deleting series", {{"request", call.parameters.to_string()}});
  co_return co_await blocking([&] { return deleter_(deletion.selectors, deletion.range); });
}

Task<ApiAnswer> PrometheusApi::run_in_turn(Endpoint endpoint, ApiCall& call) {
  co_await turns_.acquire();
  const Defer release([this] { turns_.release(); });
  co_return co_await blocking([endpoint, &call] { return endpoint(call); });
}

}  // namespace skerry::platform::collector::promql
