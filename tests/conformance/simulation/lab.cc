// SPDX-License-Identifier: Apache-2.0
#include <map>

#include "tests/conformance/simulation/clinic.h"

namespace clinic {
namespace {

using namespace skerry;

constexpr std::int64_t kLeaseMs = 5'000;

constexpr const char* kLabTables =
    "create table samples (patient integer primary key, done integer not null, claim integer not null,"
    " lease_end_ms bigint not null);"
    "create table reports (patient integer not null, claim integer not null);"
    "create table withdrawals (patient integer primary key)";

Task<> add_sample(sql::Database& db, Patient patient) {
  const std::string if_known =
      planted == Mistake::kRedeliveryReopens ? "do update set done = 0, lease_end_ms = 0" : "do nothing";
  co_await db.execute("insert into samples values (?, 0, 0, 0) on conflict (patient) " + if_known, patient.id);
}

Task<> write_report(sql::Database& db, int patient, int claim) {
  co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
    const int newest = co_await tx.exactly_one<int>("select claim from samples where patient = ?", patient);
    if (newest != claim && planted != Mistake::kUnfencedLease) co_return;
    co_await tx.execute("update samples set done = 1 where patient = ?", patient);
    co_await tx.execute("insert into reports values (?, ?)", patient, claim);
  });
}

/// A wrong clock only makes a lease shorter or longer. The number of the claim decides who may report.
Task<> analyse_samples(Service& app, sql::Database& db) {
  const std::int64_t expired = planted == Mistake::kClaimNeverExpires ? 0 : wall_clock_ms();
  const auto waiting =
      co_await db.query<int>("select patient from samples where done = 0 and lease_end_ms <= ? order by 1", expired);
  for (const int patient : waiting) {
    const auto claim = co_await db.one<int>(
        "update samples set claim = claim + 1, lease_end_ms = ? "
        "where patient = ? and done = 0 and lease_end_ms <= ? returning claim",
        wall_clock_ms() + kLeaseMs, patient, expired);
    if (!claim) continue;
    const auto analysed = co_await call(app, "http://partner/analyse", to_json(Patient{patient})).result();
    if (analysed) {
      co_await write_report(db, patient, *claim);
    } else {
      co_await db.execute("update samples set lease_end_ms = 0 where patient = ? and claim = ?", patient, *claim);
    }
  }
}

void keep_consents(Service& app, sql::Database& db) {
  const auto cached = std::make_shared<std::map<int, bool>>();
  app.get("/consents/{patient}", [&db, cached](http::Request request) -> Task<Verdict> {
    const int patient = std::stoi(request.param("patient"));
    if (cached->contains(patient)) co_return Verdict{cached->at(patient)};
    const auto withdrawn = co_await db.one<int>("select patient from withdrawals where patient = ?", patient);
    // Only a withdrawal is final, and therefore safe to remember.
    if (withdrawn || planted == Mistake::kCacheClearedOnOneInstance) cached->emplace(patient, !withdrawn);
    co_return Verdict{!withdrawn};
  });
  app.post("/withdrawals", [&db, cached](http::FromJson<Patient> patient) -> Task<> {
    co_await db.execute("insert into withdrawals values (?) on conflict do nothing", patient->id);
    (*cached)[patient->id] = false;
  });
}

}  // namespace

void set_up_lab(Service& app) {
  sql::Database& db = app.database({kLabTables});
  app.subscribe<Patient>("appointments", [&db](Patient patient) { return add_sample(db, patient); }, patiently());
  app.background("analyses", [&app, &db] {
    return keep_doing(std::chrono::seconds(1), [&app, &db] { return analyse_samples(app, db); });
  });
  keep_consents(app, db);
}

}  // namespace clinic
