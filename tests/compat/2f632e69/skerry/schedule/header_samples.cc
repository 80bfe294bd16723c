// SPDX-License-Identifier: Apache-2.0
//
// The samples of this module's public headers, with the context they need. Compiled by a test, never linked.
#include "skerry/schedule/job.h"
#include "skerry/sql/database.h"

namespace skerry::samples {

// Replaces Service, which is in a higher layer.
struct App {
  void schedule(std::string name, skerry::schedule::When when, skerry::schedule::Options options,
                skerry::schedule::Handler handler);
};

void job(App& app, sql::Database& db) {
  app.schedule("digest", "0 7 * * MON", {.zone = "Asia/Shanghai"}, [&db](schedule::Run run) -> Task<> {
    co_await db.execute("insert into digests (id) values (?) on conflict do nothing", run.id);
  });
}

}  // namespace skerry::samples
