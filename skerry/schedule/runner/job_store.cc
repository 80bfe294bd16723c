// SPDX-License-Identifier: Apache-2.0
#include "skerry/schedule/runner/job_store.h"

#include "skerry/base/ids.h"
#include "skerry/base/json.h"
#include "skerry/durable/internal/rows.h"
#include "skerry/sql/internal/database_clock.h"

namespace skerry::schedule::internal {
namespace {

constexpr int kMaxJobConflicts = 20;

struct JobRow {
  std::string revision;
  std::string state = "{}";
};
BOOST_DESCRIBE_STRUCT(JobRow, (), (revision, state))

}  // namespace

// The statements for the history take effect only if the row has the new revision.
std::vector<sql::Statement> JobStore::writes(const std::string& old_revision, const Decisions& decisions) const {
  const std::string& name = job_.definition.name;
  const std::string revision = random_id();
  const durable::RowClaim swap{
      .table = "skerry_job",
      .key = {"service", "name"},
      .columns = {"revision", "state"},
      .values = sql::values(service_, name, revision, to_json(decisions.state()), old_revision),
      .condition = "known.revision = ?"};
  durable::Statements statements = swap.statements(database_.engine());
  if (decisions.entries().empty()) return statements;
  const std::int64_t last = decisions.state().entries;
  const std::int64_t first_kept = last - job_.definition.options.max_history + 1;
  std::int64_t position = last - std::ssize(decisions.entries());
  // Later positions exist if an operator has deleted the job's row.
  statements.push_back(
      {"delete from skerry_job_history where service = ?1 and name = ?2 "
       "and (position < ?3 or position > ?4) "
       "and exists (select 1 from skerry_job where service = ?1 and name = ?2 and revision = ?5)",
       sql::values(service_, name, first_kept, position, revision)});
  for (const RunView& entry : decisions.entries()) {
    if (++position < first_kept) continue;
    statements.push_back(
        {"insert into skerry_job_history (service, name, position, entry) "
         "select service, name, ?, ? from skerry_job where service = ? and name = ? and revision = ?",
         sql::values(position, to_json(entry), service_, name, revision)});
  }
  return statements;
}

Task<Decisions> JobStore::update(Decide decide) const {
  const std::string& name = job_.definition.name;
  for (int conflicts = 0; conflicts < kMaxJobConflicts; ++conflicts) {
    const auto found = co_await database_.one<JobRow>(
        "select revision, state from skerry_job where service = ? and name = ?", service_, name);
    const JobRow row = found.value_or(JobRow());
    Result<JobState> state = parse_json<JobState>(row.state);
    if (!state) {
      co_return Error::data_loss("the row of {} in skerry_job is damaged; delete it to reset the job: {}", name,
                                 state.error().message())
          .as_server_fault();
    }
    const std::string before = to_json(*state);
    const std::int64_t now = co_await sql::internal::DatabaseClock::read(database_);
    Decisions decisions(job_, *std::move(state), now);
    if (!found) decisions.adopt_schedule();
    co_await decide(decisions);
    if (to_json(decisions.state()) == before) co_return decisions;
    const auto results = co_await database_.batch(durable::apart(), writes(row.revision, decisions));
    if (durable::RowClaim::has_succeeded(database_.engine(), results)) co_return decisions;
  }
  co_return Error::aborted("other instances keep changing the job {}; try again", name);
}

Task<Decisions> JobStore::read() const {
  return update([](Decisions&) { return Result<>(); });
}

Task<JobHistory> JobStore::history(std::size_t limit) const {
  const Decisions current = co_await read();
  JobHistory history{.job = current.view()};
  const std::vector<OpenRun>& open = current.state().runs;
  for (auto run = open.rbegin(); run != open.rend(); ++run) history.runs.push_back(run->view);
  const auto entries = co_await database_.query<std::string>(
      "select entry from skerry_job_history where service = ? and name = ? and position <= ? "
      "order by position desc limit ?",
      service_, job_.definition.name, current.state().entries, static_cast<std::int64_t>(limit) + 1);
  for (const std::string& entry : entries) history.runs.push_back(co_await parse_json<RunView>(entry));
  history.more = history.runs.size() > limit;
  if (history.more) history.runs.resize(limit);
  co_return history;
}

}  // namespace skerry::schedule::internal
