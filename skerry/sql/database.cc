// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/database.h"

#include <boost/describe/class.hpp>

#include <algorithm>

#include "skerry/async/blocking.h"
#include "skerry/base/check.h"
#include "skerry/base/encoding.h"
#include "skerry/sql/sqlite/pool.h"

namespace skerry::sql {
namespace internal {
namespace {

// Adapts Writer::Turn to the interface declared in database.h.
class WriterTurn final : public TransactionTurn {
 public:
  WriterTurn(Writer& writer, TransactionKind kind, Mutex::Guard guard) : turn_(writer, kind, std::move(guard)) {}

  Task<Answer> run(std::string sql, std::vector<Value> arguments) override {
    return turn_.run(std::move(sql), std::move(arguments));
  }
  Task<std::int64_t> run_each(std::string sql, std::vector<std::vector<Value>> lists) override {
    return turn_.run_each(std::move(sql), std::move(lists));
  }
  Task<> run_script(std::string sql) override { return turn_.run_script(std::move(sql)); }
  Task<> finish(bool succeeded) override { return turn_.finish(succeeded); }

 private:
  Writer::Turn turn_;
};

}  // namespace

Task<std::unique_ptr<TransactionTurn>> TransactionTurn::take(Pool& pool, TransactionKind kind) {
  auto guard = co_await pool.writer().wait_for_turn();
  co_return std::make_unique<WriterTurn>(pool.writer(), kind, std::move(guard));
}

Task<std::int64_t> changes_of(Task<Answer> answer) {
  const Answer whole = co_await std::move(answer);
  co_return whole.changes;
}

}  // namespace internal

namespace {

struct AppliedStep {
  int version = 0;
  std::string name;
  std::int64_t checksum = 0;
};
BOOST_DESCRIBE_STRUCT(AppliedStep, (), (version, name, checksum))

Result<> check_steps(const std::vector<Migration>& steps) {
  for (std::size_t i = 0; i < steps.size(); ++i) {
    if (steps[i].version <= 0) {
      return fail(Error::invalid_argument("migration {} has the invalid version {}; versions start at 1", steps[i].name,
                                          steps[i].version));
    }
    if (i > 0 && steps[i].version == steps[i - 1].version) {
      return fail(Error::invalid_argument("duplicate migration version {}", steps[i].version));
    }
  }
  return {};
}

Task<> apply_step(Transaction& tx, Migration step) {
  const std::int64_t checksum = crc32c(step.script);
  const auto applied = co_await tx.one<AppliedStep>(
      "select version, name, checksum from skerry_migrations where version = ?", step.version);
  if (applied && applied->checksum == checksum) co_return;
  if (applied) {
    co_await Error::failed_precondition(
        "migration {} ({}) was changed after it had been applied; restore it and add a new migration", step.version,
        applied->name);
  }
  Result<> done = co_await tx.script(step.script).result();
  if (!done) co_await std::move(done).error().annotate(fmt::format("migration {} ({})", step.version, step.name));
  co_await tx.execute("insert into skerry_migrations values (?, ?, ?, datetime('now'))", step.version, step.name,
                      checksum);
}

}  // namespace

Task<std::int64_t> Transaction::execute_each(std::string_view sql, std::vector<std::vector<Value>> lists) {
  return turn_.run_each(std::string(sql), std::move(lists));
}
Task<> Transaction::script(std::string_view sql) { return turn_.run_script(std::string(sql)); }
// No check is needed: the caller maps the rows before the transaction commits.
Task<std::vector<Row>> Transaction::fetch(std::string sql, std::vector<Value> arguments, internal::RowCheck) {
  internal::Answer answer = co_await turn_.run(std::move(sql), std::move(arguments));
  co_return std::move(answer.rows);
}

Task<internal::Answer> Transaction::write(std::string sql, std::vector<Value> arguments) {
  return turn_.run(std::move(sql), std::move(arguments));
}

Database::Database(std::unique_ptr<internal::Pool> pool) : pool_(std::move(pool)) {}
Database::~Database() = default;

internal::TransactionKind Database::shared_kind() { return internal::TransactionKind::kShared; }
internal::TransactionKind Database::exclusive_kind() { return internal::TransactionKind::kExclusive; }

Task<std::unique_ptr<Database>> Database::open(DatabaseOptions options) {
  SKERRY_CHECK(options.max_readers > 0, "DatabaseOptions::max_readers must be at least 1");
  auto writer = co_await blocking(
      [wanted = internal::Pool::connection_options(options, false)] { return internal::Connection::open(wanted); });
  auto pool = std::make_unique<internal::Pool>(std::move(options), std::move(writer));
  co_return std::unique_ptr<Database>(new Database(std::move(pool)));
}

DatabaseStats Database::stats() const {
  return {.transactions = pool_->writer().transactions(),
          .commits = pool_->writer().commits(),
          .at_once = pool_->at_once()};
}

// Tries a reader first, so reads pay nothing extra and SQLite decides what counts as a write.
Task<std::vector<Row>> Database::fetch(std::string sql, std::vector<Value> arguments, internal::RowCheck check) {
  internal::Answer answer = co_await pool_->read(sql, arguments);
  if (answer.needs_writer) {
    co_await transaction([&](Transaction& tx) -> Task<> {
      answer = co_await tx.write(std::move(sql), std::move(arguments));
      co_await check(answer.rows);
    });
  }
  co_return std::move(answer.rows);
}

Task<internal::Answer> Database::write(std::string sql, std::vector<Value> arguments) {
  return transaction(
      [sql = std::move(sql), arguments = std::move(arguments)](Transaction& tx) mutable -> Task<internal::Answer> {
        return tx.write(std::move(sql), std::move(arguments));
      });
}

Task<bool> Database::claim_fill(Transaction& tx, std::string name) {
  co_await tx.script(
      "create table if not exists skerry_fills (name text primary key, filled_at text not null) strict;");
  const auto inserted = co_await tx.execute(
      "insert into skerry_fills values (?, datetime('now')) on conflict do nothing", std::move(name));
  co_return inserted == 1;
}

Task<> Database::migrate(std::vector<Migration> steps) {
  std::sort(steps.begin(), steps.end(), [](const auto& a, const auto& b) { return a.version < b.version; });
  co_await check_steps(steps);
  co_await run_transaction(exclusive_kind(), [&steps](Transaction& tx) -> Task<> {
    co_await tx.script(
        "create table if not exists skerry_migrations (version integer primary key, name text not null, "
        "checksum integer not null, applied_at text not null) strict;");
    for (const Migration& step : steps) co_await apply_step(tx, step);
  });
}

}  // namespace skerry::sql
