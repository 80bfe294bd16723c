// SPDX-License-Identifier: Apache-2.0
#include "tests/conformance/simulation/clinic.h"

namespace clinic {
namespace {

using namespace skerry;

constexpr const char* kPartnerTables =
    "create table texts (patient integer primary key, slot integer not null);"
    "create table documents (name text primary key not null);"
    "create table rides (slot integer primary key, patient integer not null);"
    "create table meals (patient integer primary key, version integer not null);"
    "create table copied_notes (seq bigint primary key not null, patient integer not null)";

/// The insurer follows the ward's notes.
Task<> copy_notes(Service& app, sql::Database& db) {
  const auto last = co_await db.exactly_one<std::int64_t>("select coalesce(max(seq), 0) from copied_notes");
  const std::string url = "http://ward/notes/after/" + std::to_string(last);
  const auto notes = co_await with_timeout(kCallTimeout, http::get_json<std::vector<Note>>(app.http_client(), url));
  for (const Note& note : notes)
    co_await db.execute("insert into copied_notes values (?, ?) on conflict do nothing", note.seq, note.patient);
}

/// A conditional write: if the slot is taken, the answer is 412 and names its holder.
Task<http::Response> reserve_ride(sql::Database& db, Booking ride) {
  if (co_await db.execute("insert into rides values (?, ?) on conflict do nothing", ride.slot, ride.patient) > 0)
    co_return http::json(Patient{ride.patient}, 201);
  const int holder = co_await db.exactly_one<int>("select patient from rides where slot = ?", ride.slot);
  co_return http::json(Patient{holder}, 412);
}

}  // namespace

void set_up_partner(Service& app) {
  sql::Database& db = app.database({kPartnerTables});
  app.post("/texts", [&db](http::FromJson<Booking> booking) -> Task<> {
    co_await db.execute("insert into texts values (?, ?) on conflict do nothing", booking->patient, booking->slot);
  });
  app.post("/cover", [](http::FromJson<Patient> patient) -> Task<Verdict> { co_return Verdict{patient->id % 2 == 0}; });
  app.post("/documents", [&db](http::FromJson<Document> document) -> Task<> {
    co_await db.execute("insert into documents values (?) on conflict do nothing", document->name);
  });
  app.post("/documents/remove", [&db](http::FromJson<Document> document) -> Task<> {
    co_await db.execute("delete from documents where name = ?", document->name);
  });
  app.post("/rides", [&db](http::FromJson<Booking> ride) { return reserve_ride(db, *ride); });
  app.post("/meals", [&db](http::FromJson<Diet> diet) -> Task<> {
    co_await db.execute(
        "insert into meals values (?, ?) "
        "on conflict (patient) do update set version = excluded.version where meals.version < excluded.version",
        diet->patient, diet->version);
  });
  app.post("/analyse", [](http::FromJson<Patient>) -> Task<> { co_await sleep(std::chrono::milliseconds(100)); });
  app.background("notes", [&app, &db] {
    return keep_doing(std::chrono::seconds(1), [&app, &db] { return copy_notes(app, db); });
  });
}

}  // namespace clinic
