// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/logs_command.h"

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "platform/hosting/endpoints_file.h"
#include "platform/terminal/terminal.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/json.h"
#include "skerry/http/json_client.h"

namespace skerry::cmd {
namespace {

// Longer than the collector's own timeout, so that its error arrives first.
constexpr std::chrono::minutes kLogSearchTimeout{2};
constexpr std::size_t kMaxLogResponseBytes = 128 * 1024 * 1024;
constexpr std::size_t kLogLinesPerRequest = 5000;
// A field may hold whatever OTLP can nest.
constexpr std::size_t kMaxLogResponseDepth = 128;

struct LogsResponse {
  std::vector<boost::json::value> lines;
  std::string next_cursor;
  std::string follow_cursor;
  static constexpr std::array<std::string_view, 2> kRequiredFields{"lines", "follow_cursor"};
};
BOOST_DESCRIBE_STRUCT(LogsResponse, (), (lines, next_cursor, follow_cursor))

struct ShownLogLine {
  std::string time;
  std::string level;
  std::string service;
  std::string trace_id;
  std::string message;
  boost::json::value fields;
};
BOOST_DESCRIBE_STRUCT(ShownLogLine, (), (time, level, service, trace_id, message, fields))

http::Query log_filters(const LogsArguments& arguments) {
  http::Query query;
  for (const std::string& service : arguments.services) query.add("service", service);
  for (const std::string& text : arguments.texts) query.add("text", text);
  for (const std::string& field : arguments.fields) query.add("field", field);
  query.add("instance", arguments.instance);
  query.add("level", arguments.level);
  query.add("trace_id", arguments.trace);
  query.add("since", arguments.since);
  query.add("from", arguments.from);
  query.add("to", arguments.to);
  return query;
}

std::string log_line_text(const boost::json::value& value) {
  constexpr std::size_t kMillisecondsEnd = std::string_view("2026-01-02T03:04:05.678").size();
  Result<ShownLogLine> line = from_json<ShownLogLine>(value, {.depth_max = kMaxLogResponseDepth});
  if (!line) return platform::readable_line(json_text(value));
  line->level = upper_case(line->level);
  std::string text = fmt::format("{}Z {:<{}} {:<7} {}", line->time.substr(0, kMillisecondsEnd), line->service,
                                 platform::kLabelWidth, line->level == "UNKNOWN" ? "-" : line->level, line->message);
  if (line->fields.is_object()) {
    for (const boost::json::key_value_pair& field : line->fields.get_object()) {
      text +=
          fmt::format("  {}={}", std::string_view(field.key()),
                      field.value().is_string() ? std::string(field.value().get_string()) : json_text(field.value()));
    }
  }
  if (!line->trace_id.empty()) text += "  trace=" + line->trace_id;
  // readable_line would take a carriage return for a progress bar, and hide what is before it.
  std::erase(text, '\r');
  return platform::readable_line(text);
}

// Returns false if the reader, such as `head`, has seen enough.
Result<bool> print_log_lines(const std::vector<boost::json::value>& lines, bool as_json) {
  std::string text;
  for (const boost::json::value& line : lines) text += (as_json ? json_text(line) : log_line_text(line)) + "\n";
  if (print_to(stdout, "{}", text)) return true;
  if (errno == EPIPE) return false;
  return fail(Error::unavailable("cannot write to standard output"));
}

Task<LogsResponse> get_logs(http::Client* client, std::string url) {
  Result<http::Response> sent = co_await client->get(std::move(url)).result();
  if (!sent) co_return std::move(sent).error().annotate("the collector's query port");
  if (sent->status == 404) co_return Error::not_found("this is not a collector's query port; check --collector");
  http::Response response = co_await http::error_for_status(*std::move(sent));
  const std::string body = co_await response.body.read_all(kMaxLogResponseBytes);
  // parse_json would refuse the whole page for one line that has a key twice.
  boost::json::parse_options options;
  options.max_depth = kMaxLogResponseDepth;
  boost::system::error_code failed;
  const boost::json::value page = boost::json::parse(body, failed, {}, options);
  if (failed) co_return Error::unknown("the response is not JSON; check --collector");
  co_return co_await from_json<LogsResponse>(page, {.depth_max = kMaxLogResponseDepth});
}

}  // namespace

Task<> run_logs_command(LogsArguments arguments) {
  const std::string collector = co_await platform::collector_of(arguments, arguments.collector);
  const auto local = platform::read_endpoints(platform::data_directory_of(arguments).value_or(arguments.data));
  if (local && local->exports_elsewhere && local->trace_query == collector)
    print_to(stderr, "warning: new lines go to platform.otlp; pass that collector's query port as --collector\n");
  const std::string filters = "?" + log_filters(arguments).to_string();
  http::Client client(
      {.headers = platform::collector_headers(arguments, arguments.collector), .total_timeout = kLogSearchTimeout});
  std::vector<boost::json::value> lines;
  std::string follow_cursor;
  std::string cursor;
  do {
    const std::size_t limit = std::min(arguments.limit - lines.size(), kLogLinesPerRequest);
    LogsResponse page =
        co_await get_logs(&client, fmt::format("{}/api/logs{}&limit={}&cursor={}", collector, filters, limit, cursor));
    std::ranges::move(page.lines, std::back_inserter(lines));
    if (follow_cursor.empty()) follow_cursor = page.follow_cursor;
    cursor = page.next_cursor;
  } while (!cursor.empty() && lines.size() < arguments.limit);
  if (lines.empty() && !arguments.follow && !arguments.json) print_to(stderr, "no line matches\n");
  std::ranges::reverse(lines);
  for (;;) {
    const bool wants_more = co_await print_log_lines(lines, arguments.json);
    if (!wants_more || !arguments.follow) co_return;
    LogsResponse page = co_await get_logs(
        &client, fmt::format("{}/api/logs/follow{}&wait=20s&cursor={}", collector, filters, follow_cursor));
    lines = std::move(page.lines);
    follow_cursor = page.follow_cursor;
  }
}

}  // namespace skerry::cmd
