// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/internal/waiting_routes.h"

#include <cstdlib>
#include <map>
#include <utility>

#include "skerry/base/clock.h"
#include "skerry/base/json.h"
#include "skerry/events/internal/event_gaps.h"
#include "skerry/events/internal/waiting_events.h"

namespace skerry::events::internal {
namespace {

constexpr std::size_t kMaxListedEventBytes = 32 * 1024;

// Any page that an operator visits can post to this port. Browsers add Origin to every POST.
Result<> refuse_web_pages(const http::Request& request) {
  if (!request.headers.contains("origin")) return {};
  return fail(Error::permission_denied("web pages cannot change events; use the dashboard or skerry ctl"));
}

Task<http::Response> refuse_access(http::Request) {
  co_return Error::permission_denied(
      "the service's admin port is not on loopback, so it neither shows nor changes events; protect the port and set "
      "SKERRY_EXPOSE_WAITING_EVENTS=true, or use skerry ctl with --database");
}

Task<http::Response> count_waiting(sql::Database& database) {
  std::map<std::string, std::int64_t> counts;
  for (const WaitingPlace place : kWaitingPlaces) {
    const WaitingEvents events(database, place);
    const std::int64_t count = co_await events.count();
    counts[place_name(place)] = count;
  }
  co_return http::json(to_json(counts));
}

Task<http::Response> list_waiting(WaitingEvents events, http::Request request) {
  const WaitingFilter filter = co_await http::parse_query<WaitingFilter>(request);
  WaitingPage page = co_await events.list(filter);
  for (WaitingEvent& event : page.events) {
    if (event.bytes > kMaxListedEventBytes) event.omit_value();
  }
  co_return http::json(to_json(page));
}

Task<http::Response> act_on_waiting(WaitingEvents events, decltype(&WaitingEvents::show) action,
                                    http::Request request) {
  co_await refuse_web_pages(request);
  const std::optional<std::string> id = co_await request.query_param("id");
  const WaitingEvent event = co_await (events.*action)(id.value_or(""));
  co_return http::json(to_json(event));
}

Task<http::Response> send_all_waiting(WaitingEvents events, http::Request request) {
  co_await refuse_web_pages(request);
  const WaitingFilter filter = co_await http::parse_query<WaitingFilter>(request);
  const std::int64_t count = co_await events.send_all(filter);
  co_return http::json(std::to_string(count));
}

Task<http::Response> report_gaps(sql::Database& database, std::chrono::hours inbox_retention) {
  EventGaps report{.gaps = {}, .inbox_retention_hours = inbox_retention.count()};
  report.gaps = co_await list_gaps(database);
  const WaitingEvents outbox(database, WaitingPlace::kOutbox);
  const WaitingFilter first{.limit = 1};
  const Result<WaitingPage> oldest = co_await outbox.list(first).result();
  if (oldest && !oldest->events.empty()) {
    const std::int64_t now = system_now().time_since_epoch() / std::chrono::milliseconds(1);
    // The event lies in the future if the clock has gone back.
    report.outbox_oldest_seconds = std::abs(now - oldest->events.front().time_ms.value_or(now)) / 1000;
  }
  co_return http::json(to_json(report));
}

Task<http::Response> forget_gaps(sql::Database& database, http::Request request) {
  co_await refuse_web_pages(request);
  const std::int64_t count = co_await dismiss_gaps(database);
  co_return http::json(std::to_string(count));
}

}  // namespace

void add_waiting_routes(http::Routes& routes, sql::Database& database, const BusOptions& options, bool allows_access) {
  const std::string root = "/debug/waiting-events";
  routes.get(root, [&database, &options](http::Request) { return report_gaps(database, options.inbox_retention); });
  routes.get(root + "/counts", [&database](http::Request) { return count_waiting(database); });
  if (!allows_access) {
    routes.get(root + "/{rest...}", refuse_access);
    routes.post(root + "/{rest...}", refuse_access);
    return;
  }
  routes.post(root + "/dismiss-gaps",
              [&database](http::Request request) { return forget_gaps(database, std::move(request)); });
  for (const WaitingPlace place : kWaitingPlaces) {
    const WaitingEvents events(database, place);
    const auto by_id = [events](decltype(&WaitingEvents::show) action) {
      return [events, action](http::Request request) { return act_on_waiting(events, action, std::move(request)); };
    };
    const std::string path = fmt::format("{}/{}", root, place_name(place));
    routes.get(path, [events](http::Request request) { return list_waiting(events, std::move(request)); });
    routes.get(path + "/show", by_id(&WaitingEvents::show));
    routes.post(path + "/discard", by_id(&WaitingEvents::discard));
    routes.post(path + "/send", by_id(&WaitingEvents::send));
    routes.post(path + "/send-all",
                [events](http::Request request) { return send_all_waiting(events, std::move(request)); });
  }
}

}  // namespace skerry::events::internal
