// SPDX-License-Identifier: Apache-2.0
//
// One stage of bench_events in Skerry, with default settings. Its name is in SERVICE. It takes events from the topic
// FROM_TOPIC, or else from requests, records their effect, and passes them on to TO_TOPIC if there is one.
#include <cstdint>
#include <cstdlib>
#include <string>

#include "skerry/events/service_bus.h"
#include "skerry/service/service.h"
#include "skerry/sql/database.h"

using namespace skerry;

namespace chain {

struct Step {
  std::int64_t id = 0;
};
BOOST_DESCRIBE_STRUCT(Step, (), (id))

}  // namespace chain

namespace {

Task<> take_step(Service& app, sql::Transaction& tx, chain::Step step, std::string to) {
  co_await tx.execute("insert into effects (id) values (?)", step.id);
  if (!to.empty()) co_await app.publish(tx, to, step, std::to_string(step.id));
}

}  // namespace

int main(int argc, char** argv) {
  const char* const name = std::getenv("SERVICE");  // NOLINT(concurrency-mt-unsafe): no thread has started
  Service app(name != nullptr ? name : "stage0", argc, argv);
  const std::string from = app.flag("--from", std::string(), "The topic to read", "FROM_TOPIC");
  const std::string to = app.flag("--to", std::string(), "The topic to publish to", "TO_TOPIC");
  sql::Database& db = app.database();
  const auto apply = [&app, &to](chain::Step step, sql::Transaction& tx) { return take_step(app, tx, step, to); };
  if (!to.empty()) app.events()->use_topics({to});
  if (from.empty()) {
    app.post("/events/{id}", [&db, &apply](http::FromPath<chain::Step> path) {
      return db.transaction([&apply, step = chain::Step{path->id}](sql::Transaction& tx) { return apply(step, tx); });
    });
  } else {
    app.subscribe<chain::Step>(from, apply);
  }
  return app.run();
}
