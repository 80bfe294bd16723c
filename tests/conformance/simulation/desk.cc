// SPDX-License-Identifier: Apache-2.0
#include "tests/conformance/simulation/clinic.h"

#include "skerry/base/ids.h"
#include "skerry/saga/runner.h"

namespace clinic {
namespace {

using namespace skerry;

constexpr const char* kDeskTables =
    "create table patients (id integer primary key);"
    "create table appointments (patient integer primary key, slot integer not null, accepted integer not null);"
    "create table confirmations (patient integer primary key);"
    "create table rota (doctor integer primary key, on_call integer not null);"
    "insert into rota values (0, 1), (1, 1);"
    "create table stays (patient integer primary key, state text not null);"
    "create table letters (patient integer primary key, document text not null)";

Task<> register_patient(sql::Transaction& tx, int patient) {
  if (planted == Mistake::kGoOnAfterFailedStatement) {
    const auto added = co_await tx.execute("insert into patients values (?)", patient).result();
    if (!added && added.error().code() != Code::kAlreadyExists) co_await Error(added.error());
  } else {
    co_await tx.execute("insert into patients values (?) on conflict do nothing", patient);
  }
}

Task<Verdict> book(Service& app, sql::Database& db, Booking wish) {
  sql::TransactionOptions options;
  if (planted == Mistake::kCountAtReadCommitted) options.isolation = sql::Isolation::kReadCommitted;
  co_return co_await db.transaction(options, [&](sql::Transaction& tx) -> Task<Verdict> {
    co_await register_patient(tx, wish.patient);
    const auto earlier = co_await tx.one<int>("select accepted from appointments where patient = ?", wish.patient);
    if (earlier) co_return Verdict{*earlier == 1};
    const auto taken = co_await tx.exactly_one<std::int64_t>(
        "select count(*) from appointments where slot = ? and accepted = 1", wish.slot);
    const bool fits = taken < kPatientsPerSlot;
    co_await tx.execute("insert into appointments values (?, ?, ?)", wish.patient, wish.slot, fits ? 1 : 0);
    if (fits) co_await app.publish(tx, "appointments", Patient{wish.patient}, std::to_string(wish.patient));
    co_return Verdict{fits};
  });
}

Task<> confirm(Service& app, sql::Database& db, Patient patient) {
  // An appointment never changes, so a row on the replica is as good as one on the primary.
  const std::string find = "select patient, slot from appointments where patient = ?";
  auto booking = co_await db.replica().one<Booking>(find, patient.id);
  if (!booking && planted != Mistake::kMissingOnReplica) booking = co_await db.one<Booking>(find, patient.id);
  if (!booking) co_return;

  if (co_await db.one<int>("select patient from confirmations where patient = ?", patient.id)) co_return;
  const std::string mark = "insert into confirmations values (?) on conflict do nothing";
  if (planted == Mistake::kMarkedBeforeSent) co_await db.execute(mark, patient.id);
  const Answer answer = co_await ask(app, "http://partner/texts", to_json(*booking));
  const bool give_up = answer.status == 429 && planted == Mistake::kThrottlingIsFinal;
  if (answer.status >= 300 && !give_up) co_await Error::unavailable("the partner answered {}", answer.status);
  if (planted != Mistake::kMarkedBeforeSent) co_await db.execute(mark, patient.id);
}

Task<Verdict> leave_rota(sql::Database& db, Doctor doctor) {
  sql::TransactionOptions options;
  if (planted == Mistake::kWriteSkew) options.isolation = sql::Isolation::kRepeatableRead;
  co_return co_await db.transaction(options, [&](sql::Transaction& tx) -> Task<Verdict> {
    const auto others =
        co_await tx.exactly_one<std::int64_t>("select count(*) from rota where on_call = 1 and doctor <> ?", doctor.id);
    if (others > 0) co_await tx.execute("update rota set on_call = 0 where doctor = ?", doctor.id);
    co_return Verdict{others > 0};
  });
}

saga::Definition<Patient> admission(Service& app) {
  using Step = saga::Call<Patient>;
  saga::Definition<Patient> steps("admission", 1);
  steps.step("bed")
      .run([&app](Step& step) -> Task<> { co_await call(app, "http://ward/beds/take", to_json(step.data)); })
      .compensate([&app](Step& step) -> Task<> { co_await call(app, "http://ward/beds/free", to_json(step.data)); });
  steps.step("cover").run([&app](Step& step) -> Task<> {
    const std::string body = co_await call(app, "http://partner/cover", to_json(step.data));
    const Verdict covered = co_await parse_json<Verdict>(body);
    if (!covered.yes) co_await Error::failed_precondition("the insurer does not pay");
  });
  steps.on_end([](sql::Transaction& tx, saga::Ended<Patient> ended) -> Task<> {
    co_await tx.execute("update stays set state = ? where patient = ?", std::string(saga::state_name(ended.state)),
                        ended.data.id);
  });
  return steps;
}

void admit_patients(Service& app, sql::Database& db) {
  const auto sagas = std::make_shared<saga::Runner>(db);
  app.on_start([&app, sagas]() -> Task<> {
    co_await sagas->create_tables();
    co_await sagas->add(admission(app));
  });
  app.background("sagas", [sagas] { return sagas->run(); });
  app.post("/stays", [&db, sagas](http::FromJson<Patient> patient) -> Task<> {
    co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
      if (co_await tx.execute("insert into stays values (?, 'open') on conflict do nothing", patient->id) == 0)
        co_return;
      co_await sagas->start(tx, "admission", std::to_string(patient->id), *patient);
    });
  });
  app.get("/stays/{patient}", [&db](http::Request request) -> Task<Verdict> {
    const int patient = std::stoi(request.param("patient"));
    const auto found = co_await db.one<int>("select patient from stays where patient = ?", patient);
    co_return Verdict{found.has_value()};
  });
}

/// Each attempt stores a document of its own, and removes it if no letter refers to it.
Task<> file_letter(Service& app, sql::Database& db, Patient patient) {
  const Document document{random_id()};
  co_await call(app, "http://partner/documents", to_json(document));
  const auto added =
      co_await db.execute("insert into letters values (?, ?) on conflict do nothing", patient.id, document.name)
          .result();
  const bool unused =
      added ? *added == 0 : added.error().code() == Code::kAborted || planted == Mistake::kCleanUpAfterUnknownCommit;
  if (unused) co_await call(app, "http://partner/documents/remove", to_json(document));
  if (!added) co_await Error(added.error());
}

/// Takes the first free slot. Slots are never given back, so every repeat ends at the same one.
Task<> order_taxi(Service& app, Patient patient) {
  for (int slot = 0;; ++slot) {
    const Answer answer = co_await ask(app, "http://partner/rides", to_json(Booking{patient.id, slot}));
    if (answer.status < 300) co_return;
    if (answer.status != 412) co_await Error::unavailable("the partner answered {}", answer.status);
    const Patient holder = co_await parse_json<Patient>(answer.body);
    if (holder.id == patient.id && planted != Mistake::kConflictWithOwnWrite) co_return;
  }
}

}  // namespace

void set_up_desk(Service& app) {
  app.database_options().postgres.replica_url = "postgres://replica.db.example/name";
  sql::Database& db = app.database({kDeskTables});
  app.post("/appointments", [&app, &db](http::FromJson<Booking> wish) { return book(app, db, *wish); });
  app.subscribe<Patient>(
      "appointments", [&app, &db](Patient patient) { return confirm(app, db, patient); }, patiently());
  app.post("/rota/leave", [&db](http::FromJson<Doctor> doctor) { return leave_rota(db, *doctor); });
  admit_patients(app, db);
  app.post("/letters", [&app, &db](http::FromJson<Patient> patient) { return file_letter(app, db, *patient); });
  app.post("/taxis", [&app](http::FromJson<Patient> patient) { return order_taxi(app, *patient); });
}

}  // namespace clinic
