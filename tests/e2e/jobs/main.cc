// SPDX-License-Identifier: Apache-2.0
//
// A service with recurring jobs, for jobs_test.py.
#include "skerry/async/sleep.h"
#include "skerry/schedule/job.h"
#include "skerry/service/service.h"
#include "skerry/sql/database.h"

using namespace skerry;
using namespace std::chrono_literals;

int main(int argc, char** argv) {
  // Next in 2044, so these jobs run only on request.
  constexpr const char* kSeldom = "0 7 * FEB MON#5";
  Service app("jobs", argc, argv);
  sql::Database& db = app.database({"create table ticks (run text not null)"});
  app.get("/ticks", [&db](http::Request) { return db.query<std::string>("select run from ticks"); });

  const std::string ticks = app.flag("--ticks", "* * * * * *", "The schedule of the job tick");
  app.schedule("tick", ticks, {.lease_timeout = 3s}, [&db](schedule::Run run) -> Task<> {
    co_await db.execute("insert into ticks values (?)", fmt::format("{} {}", run.id, run.attempt));
  });
  app.schedule("slow", kSeldom, {.lease_timeout = 5s, .drain_timeout = 100ms}, [](schedule::Run run) -> Task<> {
    log::info("slow has begun");
    if (run.attempt == 1) co_await sleep(1h);
  });
  app.schedule("digest", kSeldom, {.zone = "Asia/Shanghai"},
               [](schedule::Run) -> Task<> { co_await Error::unavailable("the mail server is down"); });
  return app.run();
}
