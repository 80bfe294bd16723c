// SPDX-License-Identifier: Apache-2.0
//
// A service whose events wait and fail on request, for waiting_test.py.
#include "skerry/events/service_bus.h"
#include "skerry/service/service.h"

using namespace skerry;
using namespace std::chrono_literals;

struct Parcel {
  std::string text;
  std::string key;
  /// Scheduled for tomorrow.
  bool later = false;
  /// The first attempt fails, and the next is in an hour.
  bool fails_once = false;
  /// Becomes a dead letter with this error.
  std::optional<std::string> refusal;
};
BOOST_DESCRIBE_STRUCT(Parcel, (), (text, key, later, fails_once, refusal))

int main(int argc, char** argv) {
  Service app("courier", argc, argv);
  sql::Database& db = app.database({"create table seen (n integer primary key, text text not null)"});
  app.get("/parcels", [&db](http::Request) { return db.query<std::string>("select text from seen order by n"); });
  app.post("/parcels", [&app, &db](http::FromJson<Parcel> parcel) -> Task<> {
    events::PublishOptions options;
    if (parcel->later) options = {.delay = 24h, .schedule_name = parcel->text};
    co_await db.transaction(
        [&](sql::Transaction& tx) { return app.publish(tx, "parcels", *parcel, parcel->key, options); });
  });
  app.subscribe<Parcel>("parcels",
                        [](Parcel parcel, events::EventContext context, sql::Transaction& tx) -> Task<> {
                          if (parcel.refusal) co_await Error::invalid_argument("{}", *parcel.refusal);
                          if (parcel.fails_once && context.attempt() == 1) co_await Error::unknown("nobody is at home");
                          co_await tx.execute("insert into seen (text) values (?)", parcel.text);
                        },
                        {.retry = {.first = 1h, .max = 1h}, .retry_queue = true});
  return app.run();
}
