// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs/loki/loki_api.h"

#include <algorithm>
#include <set>

#include "platform/collector/logs/log_parameters.h"
#include "platform/collector/logs/log_time.h"
#include "platform/collector/logs/loki/log_metrics.h"
#include "platform/collector/logs/loki/logql.h"
#include "platform/collector/logs/loki/loki_json.h"
#include "skerry/async/race.h"
#include "skerry/base/check.h"
#include "skerry/base/clock.h"
#include "skerry/base/json_writer.h"
#include "skerry/http/http_error.h"
#include "skerry/http/websocket.h"

namespace skerry::platform::collector {
namespace {

constexpr std::int64_t kLokiDefaultRange = 3600 * kLogTicksPerSecond;
constexpr std::int64_t kLokiDefaultLabelRange = 6 * kLokiDefaultRange;
constexpr std::int64_t kLokiDefaultSteps = 250;
constexpr std::size_t kLokiDefaultLimit = 100;
// Detected fields come from this many of the newest lines.
constexpr std::size_t kLokiSampleLines = 1000;
constexpr std::size_t kMaxLokiListed = 10'000;
constexpr std::size_t kMaxLokiListedBytes = 4096;
constexpr std::size_t kMaxLokiSelectors = 100;
constexpr std::size_t kMaxLokiFormBytes = 64 * 1024;
constexpr std::chrono::seconds kLokiTailWait{10};

struct LokiCall {
  LogSearcher* searcher;
  LogParameters parameters;
  /// The variable of the path.
  std::string name = {};
  bool categorized = false;
  std::int64_t start = 0;
  std::int64_t end = 0;

  Result<> read_range(std::int64_t default_range) {
    end = parameters.time("end", log_clock_now());
    start = parameters.time("start", std::max<std::int64_t>(end - parameters.duration("since", default_range), 0));
    if (end < start) parameters.refuse("end", "a time after 'start'");
    return parameters.check();
  }
};

// An empty text selects every line.
Result<LogPipeline> loki_pipeline_of(const std::string& text) {
  Result<Logql> query = parse_logql(text.empty() ? "{}" : text);
  if (!query) return fail(std::move(query));
  if (query->expression) return fail(Error::invalid_argument("expected a log query, got a metric query"));
  return std::move(query->pipeline);
}

Task<std::string> loki_evaluate(LogSearcher* searcher, Logql query, LogSteps steps, bool instant) {
  co_return co_await searcher->run([&](const LogStore& store) -> Result<std::string> {
    Result<std::vector<promql::Series>> series = evaluate_log_metrics(store, query, steps);
    if (!series) return fail(std::move(series));
    if (series->size() > searcher->max_series()) {
      return fail(Error::invalid_argument(
          "the query has more than {} series; aggregate it with sum by (...), or raise telemetry.logs.max_query_series",
          searcher->max_series()));
    }
    return loki_metrics_json(*series, steps, instant);
  });
}

// Clients take fewer lines than their limit as the end of the results, so this goes on where the store ends a page.
Result<std::string> loki_select_lines(const LogStore& store, const LogPipeline& pipeline, const LokiCall& call,
                                      LogPaging paging) {
  LogQuery query = pipeline.selection(call.start, call.end);
  query.deadline = steady_now() + kLogQueryTimeout;
  LokiStreams streams(pipeline, call.categorized);
  do {
    Result<LogPage> page = search_in_time(store, query, paging);
    if (!page) return fail(std::move(page));
    for (const LogLine& line : page->lines) {
      if (streams.bytes() >= kMaxLokiStreamsBytes) {
        return streams.query_json(
            fmt::format("the response ends after {} lines, because it has reached {} bytes; narrow the query",
                        streams.lines(), kMaxLokiStreamsBytes));
      }
      if (steady_now() > query.deadline) return fail(log_query_timeout());
      streams.add(line);
    }
    paging.limit -= page->lines.size();
    paging.after = page->next;
  } while (paging.after && paging.limit > 0);
  return streams.query_json({});
}

std::string loki_list_warning(bool is_incomplete) {
  if (!is_incomplete) return {};
  return fmt::format("the list is incomplete: it holds at most {} entries of up to {} bytes; narrow the query",
                     kMaxLokiListed, kMaxLokiListedBytes);
}

Task<std::string> loki_instant_query(LokiCall call) {
  const std::int64_t time = call.parameters.time("time", log_clock_now());
  co_await call.parameters.check();
  Logql query = co_await parse_logql(call.parameters.text("query"));
  if (!query.expression) co_return Error::invalid_argument("a log query needs the query type 'range'");
  co_return co_await loki_evaluate(call.searcher, std::move(query), {.start = time}, true);
}

Task<std::string> loki_range_query(LokiCall call) {
  co_await call.read_range(kLokiDefaultRange);
  Logql query = co_await parse_logql(call.parameters.text("query"));
  const std::int64_t range = call.end - call.start;
  if (query.expression) {
    const std::int64_t seconds = std::max<std::int64_t>(range / kLokiDefaultSteps / kLogTicksPerSecond, 1);
    const std::int64_t step = call.parameters.duration("step", seconds * kLogTicksPerSecond);
    if (step == 0 || static_cast<std::size_t>(range / step) > kMaxLogSteps) {
      call.parameters.refuse("step", fmt::format("a step that gives at most {} points", kMaxLogSteps));
    }
    co_await call.parameters.check();
    const LogSteps steps{call.start, step, static_cast<std::size_t>(range / step) + 1};
    co_return co_await loki_evaluate(call.searcher, std::move(query), steps, false);
  }
  const std::string direction = call.parameters.text("direction");
  const bool forward = direction == "forward" || direction == "FORWARD";
  if (!forward && !direction.empty() && direction != "backward" && direction != "BACKWARD") {
    call.parameters.refuse("direction", "forward or backward");
  }
  const LogPaging paging{.limit = call.parameters.limit(kLokiDefaultLimit),
                         .order = forward ? LogOrder::kOldestFirst : LogOrder::kNewestFirst};
  co_await call.parameters.check();
  co_return co_await call.searcher->run(
      [&](const LogStore& store) { return loki_select_lines(store, query.pipeline, call, paging); });
}

Task<std::string> loki_labels(LokiCall call) {
  co_await call.read_range(kLokiDefaultLabelRange);
  co_return loki_list_json(std::set<std::string>(kStreamLabels.begin(), kStreamLabels.end()));
}

Task<std::string> loki_label_values(LokiCall call) {
  co_await call.read_range(kLokiDefaultLabelRange);
  const std::string selector = call.parameters.text("query");
  const LogPipeline pipeline = co_await loki_pipeline_of(selector);
  co_return co_await call.searcher->run([&](const LogStore& store) -> Result<std::string> {
    std::set<std::string> values;
    if (call.name == "service_name" && selector.empty()) {
      for (ServiceLogUsage& usage : store.services(call.start, call.end)) values.insert(std::move(usage.service));
      return loki_list_json(values);
    }
    bool is_incomplete = false;
    Result<> scanned = scan_in_time(store, pipeline.candidates(call.start, call.end), [&](const LogLine& line) {
      LineLabels labels(line);
      std::string value = pipeline.run(line, labels) ? labels.get(call.name) : std::string();
      if (value.empty() || values.contains(value)) return true;
      const bool is_full = values.size() == kMaxLokiListed;
      if (is_full || value.size() > kMaxLokiListedBytes) {
        is_incomplete = true;
      } else {
        values.insert(std::move(value));
      }
      return !is_full;
    });
    if (!scanned) return fail(std::move(scanned));
    return loki_list_json(values, loki_list_warning(is_incomplete));
  });
}

Task<std::string> loki_series(LokiCall call) {
  co_await call.read_range(kLokiDefaultLabelRange);
  std::vector<std::string> selectors = call.parameters.all("match[]");
  if (selectors.empty()) selectors.push_back(call.parameters.text("match"));
  if (selectors.size() > kMaxLokiSelectors) {
    co_return Error::invalid_argument("parameter 'match[]': expected at most {} selectors, got {}", kMaxLokiSelectors,
                                      selectors.size());
  }
  co_return co_await call.searcher->run([&](const LogStore& store) -> Result<std::string> {
    const auto deadline = steady_now() + kLogQueryTimeout;
    std::set<LokiLabels> streams;
    bool is_incomplete = false;
    for (const std::string& selector : selectors) {
      Result<LogPipeline> pipeline = loki_pipeline_of(selector);
      if (!pipeline) return fail(std::move(pipeline));
      LogQuery query = pipeline->selection(call.start, call.end);
      query.deadline = deadline;
      Result<> scanned = scan_in_time(store, std::move(query), [&](const LogLine& line) {
        LokiLabels stream = LineLabels(line).of_kind(LineLabels::Kind::kStream);
        is_incomplete = is_incomplete || (streams.size() == kMaxLokiListed && !streams.contains(stream));
        if (!is_incomplete) streams.insert(std::move(stream));
        return !is_incomplete;
      });
      if (!scanned) return fail(std::move(scanned));
    }
    return loki_series_json(streams, loki_list_warning(is_incomplete));
  });
}

// An estimate from the block headers, as in Loki, which Grafana shows while a query is being typed.
Task<std::string> loki_index_stats(LokiCall call) {
  co_await call.read_range(kLokiDefaultRange);
  const LogPipeline pipeline = co_await loki_pipeline_of(call.parameters.text("query"));
  const std::vector<std::string> services = pipeline.candidates(call.start, call.end).services;
  co_return co_await call.searcher->run([&](const LogStore& store) -> Result<std::string> {
    ServiceLogUsage total;
    std::size_t streams = 0;
    for (const ServiceLogUsage& usage : store.services(call.start, call.end)) {
      if (!services.empty() && std::ranges::find(services, usage.service) == services.end()) continue;
      ++streams;
      total.blocks += usage.blocks;
      total.lines += usage.lines;
      total.bytes += usage.bytes;
    }
    return fmt::format(R"({{"streams":{},"chunks":{},"entries":{},"bytes":{}}})", streams, total.blocks, total.lines,
                       total.bytes);
  });
}

Task<std::string> loki_detected_fields(LokiCall call) {
  const std::size_t limit = call.parameters.limit(kLokiSampleLines);
  co_await call.read_range(kLokiDefaultRange);
  const LogPipeline pipeline = co_await loki_pipeline_of(call.parameters.text("query"));
  const LogPage page =
      co_await call.searcher->search(pipeline.selection(call.start, call.end), {.limit = kLokiSampleLines});
  if (call.name.empty()) co_return loki_detected_fields_json(page.lines, limit);
  std::set<std::string> values;
  for (const LogLine& line : page.lines) {
    LineLabels labels(line);
    extract_json(labels);
    extract_logfmt(labels);
    if (std::string value = labels.get(call.name); !value.empty() && values.size() < limit) values.insert(value);
  }
  JsonWriter json;
  json.begin_object().key("values").begin_array();
  for (const std::string& value : values) json.value(value);
  json.end_array().key("limit").value(limit).end_object();
  co_return std::move(json).text();
}

Task<> send_loki_tail(http::WebSocket* socket, LokiCall call) {
  const std::size_t limit = call.parameters.limit(kLokiDefaultLimit);
  co_await call.read_range(kLokiDefaultRange);
  const LogPipeline pipeline = co_await loki_pipeline_of(call.parameters.text("query"));
  LogQuery query = pipeline.selection(call.start, LogQuery().to);
  LogPage page = co_await call.searcher->search(query, {.limit = limit});
  std::ranges::reverse(page.lines);
  query.after_sequence = page.last_sequence;
  LokiStreams streams(pipeline, false);
  while (!call.searcher->is_stopping()) {
    for (const LogLine& line : page.lines) {
      streams.add(line);
      // Parsed labels can make the message many times larger than the page.
      if (&line == &page.lines.back() || streams.bytes() >= kMaxLogPageBytes)
        co_await socket->send(streams.take_tail_json());
    }
    page = co_await call.searcher->follow(query, kLokiSampleLines, kLokiTailWait);
    query.after_sequence = page.resume_after();
  }
}

Task<> until_loki_tail_closes(http::WebSocket* socket) {
  for (bool open = true; open;) open = (co_await socket->receive()).has_value();
}

Task<> loki_tail(LogSearcher* searcher, http::WebSocket* socket, http::Request request) {
  // The protocol's limit on a close reason, and its code for a policy violation.
  constexpr std::size_t kMaxReasonBytes = 123;
  constexpr std::uint16_t kRefused = 1008;
  const LokiCall call{searcher, LogParameters(request.query())};
  const Result<> ended = co_await race(send_loki_tail(socket, call), until_loki_tail_closes(socket)).result();
  if (ended || socket->closed() != nullptr) co_return;
  std::string reason = ended.error().message().substr(0, kMaxReasonBytes);
  std::ranges::replace_if(reason, [](unsigned char c) { return c >= 0x80; }, '?');
  co_await socket->close(kRefused, std::move(reason));
}

using LokiHandler = Task<std::string> (*)(LokiCall);

Task<http::Response> answer_loki(LogSearcher* searcher, LokiHandler handler, http::Request request) {
  std::string form(request.query());
  if (request.method == "POST") {
    const std::string body = co_await request.body.read_all(kMaxLokiFormBytes);
    form += "&" + body;
  }
  const bool categorized =
      request.headers.get("x-loki-response-encoding-flags").value_or("").contains("categorize-labels");
  Result<std::string> body =
      co_await handler({searcher, LogParameters(form), request.param("name"), categorized}).result();
  if (!body) co_return http::text(body.error().message(), http::status_of(body.error()));
  co_return http::json(*std::move(body));
}

}  // namespace

void add_loki_routes(http::Routes& routes, LogSearcher& searcher) {
  const auto add = [&](const std::string& path, LokiHandler handler) {
    for (const std::string_view method : {"GET", "POST"}) {
      const Result<> added = routes.add(method, "/loki/api/v1/" + path, [&searcher, handler](http::Request request) {
        return answer_loki(&searcher, handler, std::move(request));
      });
      SKERRY_CHECK(added.has_value(), "duplicate Loki API route");
    }
  };
  add("query", loki_instant_query);
  add("query_range", loki_range_query);
  add("labels", loki_labels);
  add("label/{name}/values", loki_label_values);
  add("series", loki_series);
  add("index/stats", loki_index_stats);
  add("detected_fields", loki_detected_fields);
  add("detected_field/{name}/values", loki_detected_fields);
  routes.get("/loki/api/v1/tail",
             http::websocket(http::WebSocketHandler([&searcher](http::WebSocket& socket, http::Request request) {
               return loki_tail(&searcher, &socket, std::move(request));
             })));
}

}  // namespace skerry::platform::collector
