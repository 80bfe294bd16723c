// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/waiting/waiting_routes.h"

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>

#include "platform/operations/catch_up.h"
#include "platform/operations/selection.h"
#include "platform/operations/waiting_view.h"
#include "skerry/http/uri.h"

namespace skerry::platform {
namespace {

using events::internal::WaitingEvent;
using events::internal::WaitingFilter;
using events::internal::WaitingPage;

constexpr std::int64_t kStuckOutboxSeconds = 60;

struct WaitingSelection : Selection {
  WaitingFilter filter = {};
};
BOOST_DESCRIBE_STRUCT(WaitingSelection, (Selection), (filter))

std::string with_filter(std::string path, const WaitingFilter& filter) {
  const std::string limit = std::to_string(filter.limit);
  return http::add_query(
      std::move(path),
      {{"topic", filter.topic}, {"name", filter.name}, {"group", filter.group}, {"key", filter.key}, {"limit", limit}});
}

std::string event_target(events::internal::WaitingPlace place, std::string_view action, std::string_view id) {
  return fmt::format("{}/{}?id={}", place_name(place), action, http::percent_encode(id));
}

void add_event_problems(const std::string& service, const events::internal::EventGaps& report,
                        std::vector<dashboard::Problem>& found) {
  for (const CatchUp& gap : sum_up_gaps(report)) {
    found.push_back(
        {.id = fmt::format("events/missing/{}/{}/{}", service, gap.group, gap.topic),
         .severity = dashboard::Severity::kError,
         .title = fmt::format("The database of {} lacks events of {}", service, gap.topic),
         .cause = fmt::format(
             "it lacks up to {}, as after a restore or when events expire unread; run `skerry ctl catch-up {}`",
             counted(gap.missing, "event"), service),
         .link = page_link({"events", "groups", gap.group}),
         .link_text = "Show the group"});
  }
  if (report.outbox_oldest_seconds < kStuckOutboxSeconds) return;
  found.push_back({.id = "events/outbox/" + service,
                   .severity = dashboard::Severity::kError,
                   .title = fmt::format("Events are stuck in the outbox of {}", service),
                   .cause = fmt::format("the oldest has waited for {}; the service's log has the broker's reason",
                                        counted(report.outbox_oldest_seconds / 60, "minute")),
                   .link = page_link({"events", "waiting", service, "outbox"}),
                   .link_text = "Show the events",
                   .role = dashboard::Role::kWaiting,
                   .about = service});
}

}  // namespace

void WaitingRoutes::add_routes(http::Routes& routes) {
  routes.get("/api/events/waiting", [this](http::Request) { return counts(); });
  for (const Place place : events::internal::kWaitingPlaces) {
    const std::string path = "/api/events/waiting/{service}/" + place_name(place);
    for (const char* rest : {"", "/{id}"}) {
      routes.get(path + rest, [this, place](http::Request request) { return list(place, std::move(request)); });
    }
    for (const char* action : {"discard", "send"}) {
      routes.post(fmt::format("{}/{}", path, action),
                  [this, place, action](http::Request request) { return change(place, action, std::move(request)); });
    }
  }
}

Task<Problems> WaitingRoutes::problems() {
  const std::unique_ptr<WaitingAdmin> admin = co_await admins_.connect("");
  const std::lock_guard lock(mutex_);
  // A service that sleeps cannot be asked, and its database still lacks what it lacked.
  std::erase_if(reports_, [&](const auto& report) { return !admin->is_asleep(report.first); });
  for (const std::string& service : admin->services()) {
    // A program in another language may answer any path.
    reports_[service] = admin->gaps(service).value_or(events::internal::EventGaps());
  }
  Problems found;
  for (const auto& [service, report] : reports_) add_event_problems(service, report, found);
  co_return found;
}

Task<http::Response> WaitingRoutes::counts() {
  using Counts = std::map<std::string, std::int64_t>;
  const std::unique_ptr<WaitingAdmin> admin = co_await admins_.connect("");
  boost::json::array services;
  boost::json::array warnings(admin->warnings().begin(), admin->warnings().end());
  for (const std::string& service : admin->services()) {
    const Result<Counts> found = co_await admin->call<Counts>(service, "GET", "counts").result();
    if (!found) {
      warnings.emplace_back(fmt::format("{}: {}", service, found.error().message()));
      continue;
    }
    boost::json::object row{{"service", service}};
    for (const auto& [place, count] : *found) row[place] = count;
    services.push_back(std::move(row));
  }
  co_return json_reply(boost::json::object{{"services", std::move(services)}, {"warnings", std::move(warnings)}});
}

Task<http::Response> WaitingRoutes::list(Place place, http::Request request) {
  const WaitingFilter filter = co_await http::parse_query<WaitingFilter>(request);
  const std::string service = request.param("service");
  const std::unique_ptr<WaitingAdmin> admin = co_await admins_.connect(service);
  WaitingPage page;
  if (const std::string id = request.param("id"); id.empty()) {
    page = co_await admin->call<WaitingPage>(service, "GET", with_filter(place_name(place), filter));
  } else {
    page.events.push_back(co_await admin->call<WaitingEvent>(service, "GET", event_target(place, "show", id)));
  }
  boost::json::array shown;
  for (const WaitingEvent& event : page.events) {
    const skerry::kafka::Record record = event.record().value_or(skerry::kafka::Record());
    const std::shared_ptr<const grpc::RemoteType> type = co_await types_.of(&record);
    shown.push_back(waiting_json(place, event, type.get()));
  }
  co_return json_reply(boost::json::object{{"events", std::move(shown)}, {"more", page.more}});
}

Task<http::Response> WaitingRoutes::change(Place place, std::string action, http::Request request) {
  const WaitingSelection selection = co_await read_change<WaitingSelection>(request);
  if (selection.all && action == "discard") co_return Error::invalid_argument("events are discarded only by ID");
  for (const std::string& id : selection.ids) co_await check_waiting_id(place, id);
  const std::string service = request.param("service");
  const std::unique_ptr<WaitingAdmin> admin = co_await admins_.connect(service);
  std::int64_t count = 0;
  const auto done = [&] {
    return fmt::format("{} {} of {} ({})", action == "send" ? "ended the delay of" : "discarded",
                       counted(count, "waiting event"), service, place_name(place));
  };
  if (selection.all) {
    const std::string target = with_filter(place_name(place) + "/send-all", selection.filter);
    count = co_await admin->call<std::int64_t>(service, "POST", target);
  }
  for (const std::string& id : selection.ids) {
    auto event = co_await admin->call<WaitingEvent>(service, "POST", event_target(place, action, id)).result();
    if (!event && count > 0) co_return std::move(event).error().annotate(done() + ", then failed");
    (void)co_await std::move(event);
    ++count;
  }
  co_return dashboard::describe_change(json_reply(boost::json::object{{"count", count}}), done());
}

}  // namespace skerry::platform
