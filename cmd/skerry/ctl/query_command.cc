// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/query_command.h"

#include <boost/json/value.hpp>

#include <algorithm>
#include <cmath>
#include <map>
#include <utility>
#include <vector>

#include "platform/operations/printable_text.h"
#include "platform/settings/setting_types.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/base/json.h"
#include "skerry/base/utf8.h"
#include "skerry/http/client.h"
#include "skerry/http/response_error.h"

namespace skerry::cmd {
namespace {

/// Longer than the collector's default timeout, so that its error arrives first.
constexpr std::chrono::minutes kPromqlTimeout{3};
constexpr std::size_t kMaxPromqlResponseBytes = 256 * 1024 * 1024;
/// A deletion may rewrite every file of the store.
constexpr std::chrono::minutes kDeletionTimeout{30};
constexpr int kDefaultPromqlSteps = 20;

/// [seconds, "value"], or [seconds, histogram].
using PromqlPoint = std::vector<boost::json::value>;

struct PromqlSeries {
  std::map<std::string, std::string> metric;
  PromqlPoint value;
  std::vector<PromqlPoint> values;
  PromqlPoint histogram;
  std::vector<PromqlPoint> histograms;
};
BOOST_DESCRIBE_STRUCT(PromqlSeries, (), (metric, value, values, histogram, histograms))

struct PromqlHistogram {
  std::string count;
  std::string sum;
  /// Which ends are closed, the lower and the upper bound, and the count.
  std::vector<std::vector<boost::json::value>> buckets;
};
BOOST_DESCRIBE_STRUCT(PromqlHistogram, (), (count, sum, buckets))

struct PromqlData {
  std::string resultType;
  boost::json::value result;
};
BOOST_DESCRIBE_STRUCT(PromqlData, (), (resultType, result))

struct PromqlResponse {
  std::string status;
  std::string errorType;
  std::string error;
  PromqlData data;
  std::vector<std::string> warnings;
  std::vector<std::string> infos;
};
BOOST_DESCRIBE_STRUCT(PromqlResponse, (), (status, errorType, error, data, warnings, infos))

struct SeriesListing {
  std::string status;
  std::string error;
  std::vector<std::map<std::string, std::string>> data;
};
BOOST_DESCRIBE_STRUCT(SeriesListing, (), (status, error, data))

std::string promql_histogram_text(const boost::json::value& json) {
  const Result<PromqlHistogram> histogram = from_json<PromqlHistogram>(json);
  if (!histogram) return "?";
  std::string text = fmt::format("{{count:{}, sum:{}", histogram->count, histogram->sum);
  for (const auto& bucket : histogram->buckets) {
    if (bucket.size() != 4 || !bucket[1].is_string() || !bucket[2].is_string() || !bucket[3].is_string()) return "?";
    const auto part = [&](std::size_t index) { return std::string_view(bucket[index].get_string()); };
    text += fmt::format(", {}{},{}{}:{}", bucket[0] == 1 || bucket[0] == 3 ? '[' : '(', part(1), part(2),
                        bucket[0] == 0 || bucket[0] == 3 ? ']' : ')', part(3));
  }
  return platform::is_plain_text(text) ? text + "}" : "?";
}

std::string point_value(const PromqlPoint& point) {
  if (point.size() == 2 && point[1].is_object()) return promql_histogram_text(point[1]);
  return point.size() == 2 && point[1].is_string() ? platform::one_line(point[1].get_string()) : "?";
}

double point_seconds(const PromqlPoint& point) {
  return !point.empty() && point[0].is_number() ? point[0].to_number<double>() : 0;
}

std::string point_time(const PromqlPoint& point) {
  const std::chrono::milliseconds time(std::llround(point_seconds(point) * 1000));
  return platform::time_text(std::chrono::sys_time<std::chrono::milliseconds>(time));
}

std::string promql_series_text(const std::map<std::string, std::string>& metric) {
  std::string name;
  std::string labels;
  for (const auto& [label, value] : metric) {
    if (label == "__name__") {
      name = value;
      continue;
    }
    labels += (labels.empty() ? "" : ", ") + label + "=";
    append_json_string(labels, value);
  }
  const std::string text = name.empty() || !labels.empty() ? name + "{" + labels + "}" : name;
  return platform::is_plain_text(text) ? text : platform::escaped_bytes(text);
}

// Not a table, because a table would cut off the labels that tell series apart.
Result<std::string> promql_text(const PromqlData& data) {
  if (data.resultType == "scalar" || data.resultType == "string") {
    Result<PromqlPoint> point = from_json<PromqlPoint>(data.result);
    if (!point) return fail(std::move(point));
    return point_value(*point) + "\n";
  }
  Result<std::vector<PromqlSeries>> all_series = from_json<std::vector<PromqlSeries>>(data.result);
  if (!all_series) return fail(std::move(all_series));
  std::size_t width = 0;
  for (const PromqlSeries& series : *all_series) width = std::max(width, point_value(series.value).size());
  std::string text;
  for (PromqlSeries& series : *all_series) {
    if (!series.value.empty()) text += fmt::format("{:>{}}  ", point_value(series.value), width);
    text += promql_series_text(series.metric) + "\n";
    // A histogram is too long to stand before its series.
    if (!series.histogram.empty()) text += "  " + point_value(series.histogram) + "\n";
    series.values.insert(series.values.end(), series.histograms.begin(), series.histograms.end());
    std::ranges::sort(series.values, {}, point_seconds);
    for (const PromqlPoint& point : series.values) text += "  " + point_time(point) + "  " + point_value(point) + "\n";
  }
  return text.empty() ? "no series matches\n" : text;
}

// Stores the response's text in `body`, also if it reports an error.
Task<PromqlResponse> post_promql(http::Headers headers, std::string url, http::Query form, std::string& body) {
  http::Client client({.headers = std::move(headers), .total_timeout = kPromqlTimeout});
  Result<http::Response> answer =
      co_await client.post(url, form.to_string(), "application/x-www-form-urlencoded").result();
  if (!answer) co_await Error(answer.error()).annotate("the collector's query port");
  if (answer->status == 401 || answer->status == 403) co_await http::error_for_status(std::move(*answer));
  body = co_await answer->body.read_all(kMaxPromqlResponseBytes);
  Result<PromqlResponse> response = parse_json<PromqlResponse>(body, {.bytes_max = kMaxPromqlResponseBytes});
  if (!response || response->status.empty()) {
    body.clear();
    co_await Error::failed_precondition("{} does not serve Prometheus's API; pass the collector's query port", url);
  }
  if (response->status != "success") {
    co_await Error(response->errorType == "bad_data" ? Code::kInvalidArgument : Code::kUnknown, response->error);
  }
  co_return *std::move(response);
}

http::Query instant_form(std::string expression, const std::string& time) {
  http::Query form;
  form.add("query", std::move(expression));
  if (!time.empty()) form.add("time", time);
  return form;
}

Task<PromqlResponse> evaluate_promql(QueryArguments arguments, std::string& body) {
  const std::string url = co_await platform::collector_of(arguments, arguments.collector) + "/api/v1/query";
  if (arguments.since.empty()) {
    co_return co_await post_promql(platform::collector_headers(arguments, arguments.collector), url,
                                   instant_form(arguments.expression, arguments.time), body);
  }
  const Result<std::chrono::milliseconds> since = platform::parse_duration_setting(arguments.since);
  if (!since) co_await Error(since.error()).annotate("--since");
  const double length = std::chrono::duration<double>(*since).count();
  // The server reads the time, so that "now" is its own.
  const PromqlResponse clock = co_await post_promql(platform::collector_headers(arguments, arguments.collector), url,
                                                    instant_form("time()", arguments.time), body);
  body.clear();
  const double end = point_seconds(co_await from_json<PromqlPoint>(clock.data.result));
  const double step = std::max(length / kDefaultPromqlSteps, 1.0);
  http::Query form = instant_form(arguments.expression, "");
  form.add("start", fmt::format("{:.3f}", end - length));
  form.add("end", fmt::format("{:.3f}", end));
  form.add("step", arguments.step.empty() ? fmt::format("{:.3f}", step) : arguments.step);
  co_return co_await post_promql(platform::collector_headers(arguments, arguments.collector), url + "_range",
                                 std::move(form), body);
}

}  // namespace

Task<> run_query_command(QueryArguments arguments, std::string& output) {
  std::string body;
  Result<PromqlResponse> outcome = co_await evaluate_promql(arguments, body).result();
  if (arguments.json && !body.empty()) output += body + "\n";
  const PromqlResponse response = co_await std::move(outcome);
  if (arguments.json) co_return;
  for (const std::string& warning : response.warnings) print_to(stderr, "{}\n", warning);
  for (const std::string& info : response.infos) print_to(stderr, "{}\n", info);
  output += co_await promql_text(response.data);
}

Task<> run_delete_series_command(DeleteSeriesArguments arguments, std::string& output) {
  const std::string collector = co_await platform::collector_of(arguments, arguments.collector);
  http::Query form;
  for (const std::string& selector : arguments.selectors) form.add("match[]", selector);
  if (!arguments.from.empty()) form.add("start", arguments.from);
  if (!arguments.to.empty()) form.add("end", arguments.to);
  const std::string url = collector + (arguments.dry_run ? "/api/v1/series" : "/api/v1/admin/tsdb/delete_series");
  http::Client client(
      {.headers = platform::collector_headers(arguments, arguments.collector), .total_timeout = kDeletionTimeout});
  Result<http::Response> sent =
      co_await client.post(url, form.to_string(), "application/x-www-form-urlencoded").result();
  if (!sent) co_await Error(sent.error()).annotate("the collector's query port");
  http::Response& answer = *sent;
  const std::string body = co_await answer.body.read_all(kMaxPromqlResponseBytes);
  if (answer.status == 204) {
    // Prometheus does not say how many.
    const auto samples = parse_number<std::uint64_t>(answer.headers.get("skerry-deleted-samples").value_or(""));
    if (arguments.json) output += samples ? fmt::format(R"({{"deleted_samples":{}}})", *samples) : "{}";
    if (!arguments.json) output += samples ? fmt::format("deleted {} samples", *samples) : "deleted";
    output += "\n";
    co_return;
  }
  const Result<SeriesListing> listing = parse_json<SeriesListing>(body, {.bytes_max = kMaxPromqlResponseBytes});
  if (!listing || listing->status.empty()) {
    co_await Error::failed_precondition("{} answered {}; pass the collector's query port, and its token", url,
                                        answer.status);
  }
  if (listing->status != "success") {
    co_await Error(answer.status == 400 ? Code::kInvalidArgument : Code::kFailedPrecondition, listing->error);
  }
  if (arguments.json) {
    output += body + "\n";
    co_return;
  }
  for (const auto& series : listing->data) output += promql_series_text(series) + "\n";
  output += fmt::format("{} series match; nothing was deleted\n", listing->data.size());
}

}  // namespace skerry::cmd
