// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/alerts_command.h"

#include <boost/json/value.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <utility>

#include "cmd/skerry/ctl/text_table.h"

#include "platform/collector/rule_tools.h"
#include "platform/operations/printable_text.h"
#include "platform/settings/setting_types.h"
#include "skerry/base/clock.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/base/json.h"
#include "skerry/http/client.h"
#include "skerry/http/response_error.h"
#include "skerry/http/uri.h"
#include "skerry/process/options.h"

namespace skerry::cmd {
namespace {

using platform::collector::SilenceMatcher;

constexpr std::chrono::seconds kAlertApiTimeout{30};
constexpr std::size_t kMaxAlertApiBytes = 256 * 1024 * 1024;

// The members have the names of the API's fields.
struct ListedStatus {
  std::string state;
  std::vector<std::string> silencedBy;
  std::vector<std::string> inhibitedBy;
  std::vector<std::string> mutedBy;
};
BOOST_DESCRIBE_STRUCT(ListedStatus, (), (state, silencedBy, inhibitedBy, mutedBy))

struct ListedAlert {
  std::map<std::string, std::string> labels;
  std::map<std::string, std::string> annotations;
  std::string startsAt;
  ListedStatus status;
};
BOOST_DESCRIBE_STRUCT(ListedAlert, (), (labels, annotations, startsAt, status))

struct NewSilence {
  std::vector<SilenceMatcher> matchers;
  std::string startsAt;
  std::string endsAt;
  std::string createdBy;
  std::string comment;
};
BOOST_DESCRIBE_STRUCT(NewSilence, (), (matchers, startsAt, endsAt, createdBy, comment))

struct ListedSilence : NewSilence {
  std::string id;
  ListedStatus status;
};
BOOST_DESCRIBE_STRUCT(ListedSilence, (NewSilence), (id, status))

Task<std::string> call_alert_api(AlertArguments arguments, std::string method, std::string path,
                                 std::string body = {}) {
  const std::string collector = co_await platform::collector_of(arguments, arguments.collector);
  http::Request request = co_await http::request_to(method, collector + "/api/v2" + path, std::move(body));
  if (method != "GET") co_await request.headers.add("content-type", "application/json");
  http::Client client(
      {.headers = platform::collector_headers(arguments, arguments.collector), .total_timeout = kAlertApiTimeout});
  Result<http::Response> response = co_await client.send(std::move(request)).result();
  if (!response) co_return std::move(response).error().annotate("the collector's query port");
  if (response->status == 401 || response->status == 403) co_await http::error_for_status(std::move(*response));
  std::string text = co_await response->body.read_all(kMaxAlertApiBytes);
  if (response->status == 200) co_return std::move(text);
  co_return Error(code_from_http_status(response->status),
                  parse_json<std::string>(text).value_or(platform::one_line(text)));
}

void print_silence_warning(std::string_view response) {
  auto members = parse_json<std::map<std::string, std::string>>(response);
  if (!members || !members->contains("warning")) return;
  print_to(stderr, "warning: {}\n", platform::one_line(members->at("warning")));
}

std::string filter_query(const std::vector<std::string>& matchers) {
  http::Query query;
  for (const std::string& matcher : matchers) query.add("filter", matcher);
  return matchers.empty() ? "" : "?" + query.to_string();
}

std::string_view alert_state(const ListedStatus& status) {
  if (!status.silencedBy.empty()) return "silenced";
  if (!status.inhibitedBy.empty()) return "inhibited";
  return status.mutedBy.empty() ? "firing" : "muted";
}

// Unlike a table, this cuts nothing off.
std::string alert_details(const ListedAlert& alert) {
  const auto safe = [](std::string_view text) {
    return platform::is_plain_text(text) ? std::string(text) : platform::escaped_bytes(text);
  };
  std::string text = fmt::format("{} since {}\n", alert_state(alert.status), platform::one_line(alert.startsAt));
  for (const auto& [name, value] : alert.labels)
    text += fmt::format("  {}={}\n", platform::one_line(name), safe(value));
  for (const auto& [name, value] : alert.annotations) {
    text += fmt::format("  {}:\n    ", platform::one_line(name));
    for (const char character : safe(value)) text += character == '\n' ? "\n    " : std::string(1, character);
    text += '\n';
  }
  return text;
}

}  // namespace

Task<std::string> list_alerts(AlertArguments arguments) {
  const std::string body = co_await call_alert_api(arguments, "GET", "/alerts" + filter_query(arguments.words));
  if (arguments.json) co_return body + "\n";
  auto alerts = co_await parse_json<std::vector<ListedAlert>>(body, {.bytes_max = kMaxAlertApiBytes});
  std::ranges::sort(alerts, {},
                    [](const ListedAlert& alert) { return std::pair(alert_state(alert.status), alert.startsAt); });
  TextTable table({"STATE", "ALERT", "SEVERITY", "SINCE", "SUMMARY"});
  std::vector<std::string> details;
  for (ListedAlert& alert : alerts) {
    details.push_back(alert_details(alert));
    table.add({std::string(alert_state(alert.status)), alert.labels["alertname"], alert.labels["severity"],
               alert.startsAt, alert.annotations["summary"]});
  }
  if (table.empty()) co_return "no alert is firing\n";
  co_return arguments.details ? fmt::format("{}", fmt::join(details, "\n")) : table.text();
}

Task<std::string> list_silences(AlertArguments arguments) {
  const std::string body = co_await call_alert_api(arguments, "GET", "/silences" + filter_query(arguments.words));
  auto silences = co_await parse_json<std::vector<ListedSilence>>(body, {.bytes_max = kMaxAlertApiBytes});
  std::erase_if(silences,
                [&](const ListedSilence& silence) { return silence.status.state == "expired" && !arguments.expired; });
  if (arguments.json) co_return to_json(silences) + "\n";
  TextTable table({"ID", "STATE", "MATCHERS", "ENDS", "BY", "COMMENT"});
  for (const ListedSilence& silence : silences) {
    std::vector<std::string> matchers;
    for (const SilenceMatcher& matcher : silence.matchers) {
      const char* operation = matcher.isRegex ? (matcher.isEqual ? "=~" : "!~") : (matcher.isEqual ? "=" : "!=");
      matchers.push_back(matcher.name + operation + matcher.value);
    }
    table.add({silence.id, silence.status.state, fmt::format("{}", fmt::join(matchers, " ")), silence.endsAt,
               silence.createdBy, silence.comment});
  }
  co_return table.empty() ? "there are no silences\n" : table.text();
}

Task<std::string> add_silence(AlertArguments arguments) {
  Result<std::chrono::milliseconds> duration = platform::parse_duration_setting(arguments.duration);
  if (!duration) co_return std::move(duration).error().annotate("--duration");
  const auto now = std::chrono::floor<std::chrono::milliseconds>(system_now());
  auto matchers = co_await platform::collector::parse_silence_matchers(arguments.words);
  const NewSilence silence{std::move(matchers), platform::time_text(now), platform::time_text(now + *duration),
                           arguments.author.empty() ? process_variable("USER").value_or("unknown") : arguments.author,
                           arguments.comment};
  const std::string body = co_await call_alert_api(arguments, "POST", "/silences", to_json(silence));
  print_silence_warning(body);
  if (arguments.json) co_return body + "\n";
  auto created = co_await parse_json<std::map<std::string, std::string>>(body);
  co_return platform::one_line(created["silenceID"]) + "\n";
}

Task<std::string> expire_silences(AlertArguments arguments) {
  for (const std::string& id : arguments.words) {
    print_silence_warning(co_await call_alert_api(arguments, "DELETE", "/silence/" + http::percent_encode(id)));
  }
  if (arguments.json) co_return fmt::format("{{\"expired\":{}}}\n", to_json(arguments.words));
  co_return fmt::format("expired {}\n", fmt::join(arguments.words, ", "));
}

}  // namespace skerry::cmd
