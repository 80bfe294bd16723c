// SPDX-License-Identifier: Apache-2.0
#include "skerry/schedule/internal/job_routes.h"

#include "skerry/base/json.h"

namespace skerry::schedule::internal {
namespace {

constexpr std::size_t kMaxListedRuns = 1'000;

struct HistoryQuery {
  std::size_t limit = 100;

  Result<> validate() const {
    if (limit >= 1 && limit <= kMaxListedRuns) return {};
    return fail(invalid_field("limit", fmt::format("expected 1 to {}", kMaxListedRuns)));
  }
};
BOOST_DESCRIBE_STRUCT(HistoryQuery, (), (limit))

// Any page that an operator visits can post to this port. Browsers add Origin to every POST.
Task<http::Response> change_job(http::Request request, Scheduler& scheduler, std::string action) {
  if (request.headers.contains("origin")) {
    co_return Error::permission_denied("web pages cannot change jobs; use the dashboard or skerry ctl jobs");
  }
  const std::string name = request.param("name");
  Task<JobView> change = action == "run" ? scheduler.request_run(name) : scheduler.set_paused(name, action == "pause");
  co_return http::json(to_json(co_await std::move(change)));
}

}  // namespace

void add_job_routes(http::Routes& routes, Scheduler& scheduler) {
  routes.get("/debug/jobs", [&scheduler](http::Request) -> Task<http::Response> {
    co_return http::json(to_json(co_await scheduler.list()));
  });
  routes.get("/debug/jobs/{name}", [&scheduler](http::Request request) -> Task<http::Response> {
    const HistoryQuery query = co_await http::parse_query<HistoryQuery>(request);
    co_return http::json(to_json(co_await scheduler.history(request.param("name"), query.limit)));
  });
  for (const std::string action : {"pause", "resume", "run"}) {
    routes.post("/debug/jobs/{name}/" + action, [&scheduler, action](http::Request request) {
      return change_job(std::move(request), scheduler, action);
    });
  }
}

}  // namespace skerry::schedule::internal
