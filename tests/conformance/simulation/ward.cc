// SPDX-License-Identifier: Apache-2.0
#include "tests/conformance/simulation/clinic.h"

#include "skerry/base/ids.h"
#include "skerry/queue/queue.h"
#include "skerry/schedule/job.h"

namespace clinic {
namespace {

using namespace skerry;

constexpr const char* kWardTables =
    "create table beds (id integer primary key, patient integer);"
    "insert into beds (id) values (1), (2), (3), (4), (5), (6);"
    "create table holds (patient integer primary key, bed integer not null);"
    "create table cupboard (id integer primary key, units integer not null);"
    "insert into cupboard values (1, 100);"
    "create table doses (patient integer not null, drug integer not null, units integer not null,"
    " primary key (patient, drug));"
    "create table openings (request text not null, patient integer not null);"
    "create table diets (patient integer not null, version integer not null, written_ms bigint not null,"
    " primary key (patient, version))";

Task<> take_bed(sql::Database& db, Patient patient) {
  co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
    if (co_await tx.one<int>("select bed from holds where patient = ?", patient.id)) co_return;
    const int bed = co_await tx.exactly_one<int>("select id from beds where patient is null order by id limit 1");
    co_await tx.execute("insert into holds values (?, ?)", patient.id, bed);
    co_await tx.execute("update beds set patient = ? where id = ?", patient.id, bed);
  });
}

Task<> free_bed(sql::Database& db, Patient patient) {
  co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
    if (planted == Mistake::kReleaseWithoutOwner) {
      co_await tx.execute("update beds set patient = null where id = (select bed from holds where patient = ?)",
                          patient.id);
    } else {
      co_await tx.execute("update beds set patient = null where patient = ?", patient.id);
    }
    if (planted == Mistake::kNoTombstone) {
      co_await tx.execute("delete from holds where patient = ?", patient.id);
    } else {
      co_await tx.execute("insert into holds values (?, 0) on conflict do nothing", patient.id);
    }
  });
}

/// Frees the beds of patients whom the desk does not know, as after a restore of its database.
Task<> sweep_beds(Service& app, sql::Database& db) {
  const auto patients = co_await db.query<int>("select patient from beds where patient is not null order by id");
  for (const int patient : patients) {
    const std::string url = "http://desk/stays/" + std::to_string(patient);
    const auto known = co_await with_timeout(kCallTimeout, http::get_json<Verdict>(app.http_client(), url)).result();
    const bool is_orphan = known ? !known->yes : planted == Mistake::kErrorMeansAbsent;
    if (is_orphan) co_await free_bed(db, Patient{patient});
  }
}

/// Writes one line for each request that reaches the cupboard.
Task<> record_opening(sql::Database& db, Patient patient) {
  const std::string request = random_id();
  for (int attempt = 1;; ++attempt) {
    const auto added = co_await db.execute("insert into openings values (?, ?)", request, patient.id).result();
    if (added) co_return;
    const Code code = added.error().code();
    const bool again = code == Code::kAborted || (code == Code::kUnknown && planted == Mistake::kRetryOfUnknownCommit);
    if (!again || attempt == 3) co_await Error(added.error());
  }
}

Task<> give_doses(sql::Database& db, Patient patient) {
  co_await record_opening(db, patient);
  int taken = 0;
  co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
    if (planted != Mistake::kSumOutsideTheBody) taken = 0;
    for (int drug = 1; drug <= 2; ++drug) {
      const int units = 2 * drug;
      if (co_await tx.execute("insert into doses values (?, ?, ?) on conflict do nothing", patient.id, drug, units) > 0)
        taken += units;
    }
    co_await tx.execute("update cupboard set units = units - ? where id = 1", taken);
  });
}

void keep_notes(Service& app, sql::Database& db) {
  app.post("/notes", [&db](http::FromJson<Patient> patient) -> Task<> {
    // With the lock, notes become visible in the order of their numbers.
    sql::TransactionOptions options;
    if (planted != Mistake::kCursorOverSequence) options.lock = "notes";
    co_await db.transaction(options, [&](sql::Transaction& tx) -> Task<> {
      co_await tx.execute("insert into notes (patient) values (?) on conflict do nothing", patient->id);
    });
  });
  app.get("/notes/after/{seq}", [&db](http::Request request) -> Task<std::vector<Note>> {
    const std::int64_t seq = std::stoll(request.param("seq"));
    co_return co_await db.query<Note>("select seq, patient from notes where seq > ? order by seq", seq);
  });
}

Task<> tell_kitchen(Service& app, sql::Database& db, Patient patient) {
  const std::string newest_first = planted == Mistake::kOrderByClock ? "written_ms desc" : "version desc";
  const Diet diet = co_await db.exactly_one<Diet>(
      "select patient, version from diets where patient = ? order by " + newest_first + " limit 1", patient.id);
  co_await call(app, "http://partner/meals", to_json(diet));
}

void keep_diets(Service& app, sql::Database& db) {
  const auto changes = app.queue<Patient>("diets", {.partitions = 2, .database = &db});
  app.post("/diets", [&db, changes](http::FromJson<Diet> diet) -> Task<> {
    queue::PushOptions options{.unique_key = std::to_string(diet->patient)};
    if (planted != Mistake::kUniqueTaskHidesChange) options.unique_key += "/" + std::to_string(diet->version);
    co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
      const auto added = co_await tx.execute("insert into diets values (?, ?, ?) on conflict do nothing", diet->patient,
                                             diet->version, wall_clock_ms());
      if (added > 0) co_await changes.push(tx, Patient{diet->patient}, options);
    });
  });
  app.work(changes, [&app, &db](Patient patient) { return tell_kitchen(app, db, patient); },
           {.max_attempts = 100, .backoff = {.first = std::chrono::seconds(1), .max = std::chrono::seconds(4)}});
}

}  // namespace

void set_up_ward(Service& app) {
  sql::Database& db = app.database(std::vector<sql::Migration>{
      {1, "tables", kWardTables},
      {2, "notes", "create table notes (seq integer primary key autoincrement, patient integer not null unique)",
       "create table notes (seq bigint generated always as identity primary key, patient integer not null unique)"}});
  app.post("/beds/take", [&db](http::FromJson<Patient> patient) { return take_bed(db, *patient); });
  app.post("/beds/free", [&db](http::FromJson<Patient> patient) { return free_bed(db, *patient); });
  app.schedule("sweep", std::chrono::seconds(2), [&app, &db](const schedule::Run&) { return sweep_beds(app, db); });
  app.post("/doses", [&db](http::FromJson<Patient> patient) { return give_doses(db, *patient); });
  keep_notes(app, db);
  keep_diets(app, db);
}

}  // namespace clinic
