// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/sqlite/wal_reset_watch.h"

#include <sqlite3.h>

#include "skerry/base/clock.h"
#include "skerry/telemetry/log.h"

namespace skerry::sql::internal {

bool has_wal_reset_bug(int version) {
  const bool patched = (version >= 3'044'006 && version < 3'045'000) || (version >= 3'050'007 && version < 3'051'000);
  return version < 3'051'003 && !patched;
}

WalResetWatch::WalResetWatch()
    : state_(has_wal_reset_bug(sqlite3_libversion_number()) ? State::kWatching : State::kDone) {}

// A connection's own commits do not change its data version.
void WalResetWatch::look(Connection& connection) {
  if (state_ != State::kWatching || steady_now() < next_look_) return;
  next_look_ = steady_now() + std::chrono::seconds(1);
  const Result<Answer> answer = connection.run("pragma data_version", {}, Connection::Deadline::max());
  if (!answer || answer->rows.empty()) return;
  const std::int64_t version = answer->rows.front().as<std::int64_t>().value_or(0);
  if (data_version_.value_or(version) != version) state_ = State::kFound;
  data_version_ = version;
}

void WalResetWatch::report() {
  if (state_ != State::kFound) return;
  state_ = State::kDone;
  log::warning(
      "several processes write to one SQLite file, which this version of SQLite can corrupt in rare cases; use "
      "PostgreSQL, a single instance, or SQLite 3.51.3 or later",
      {{"sqlite", sqlite3_libversion()}});
}

}  // namespace skerry::sql::internal
