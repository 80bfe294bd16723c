// SPDX-License-Identifier: Apache-2.0
#include "skerry/durable/internal/agenda.h"

#include <algorithm>
#include <atomic>
#include <list>
#include <map>
#include <memory>
#include <mutex>

#include "skerry/async/channel.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/durable/internal/decisions.h"
#include "skerry/sql/internal/database_clock.h"

namespace skerry::durable {
namespace {

using std::chrono::milliseconds;

// The owner of the work answers, because only it knows how long its database lives.
using DueAnswer = Channel<Result<milliseconds>>;
constexpr std::chrono::seconds kDueAnswerTimeout{5};

struct Agenda {
  std::mutex mutex;
  std::list<Channel<DueAnswer>> entries;
  // The last answer, and the queries of the work that has stopped since.
  std::optional<Moment> told;
  std::map<const sql::Database*, Statements> stopped;
};

constinit std::atomic<std::size_t> work_in_hand = 0;

// Shared, because the tasks of a static Service end after this static.
std::shared_ptr<Agenda> agenda_of_process() {
  static const auto kAgenda = std::make_shared<Agenda>();
  return kAgenda;
}

Task<milliseconds> read_due_time(sql::Database& database, Statements queries) {
  std::int64_t due_ms = kNever;
  for (const sql::Statement& query : queries) {
    const auto found = co_await database.one<std::optional<std::int64_t>>(query.sql, query.arguments);
    if (found && *found) due_ms = std::min(due_ms, **found);
  }
  const std::int64_t now_ms = co_await sql::internal::DatabaseClock::read(database);
  co_return time_until(due_ms, now_ms, milliseconds::max());
}

Task<milliseconds> ask_for_due_time(Channel<DueAnswer> entry) {
  const DueAnswer answer(1);
  co_await entry.send(answer);
  std::optional<Result<milliseconds>> time = co_await answer.receive();
  co_return co_await *std::move(time);
}

}  // namespace

WorkInHand::WorkInHand() { ++work_in_hand; }
WorkInHand::~WorkInHand() { --work_in_hand; }

Task<> keep_on_agenda(sql::Database& database, Statements queries) {
  const Channel<DueAnswer> questions(1);
  const auto agenda = agenda_of_process();
  const auto entry = [&] {
    const std::lock_guard lock(agenda->mutex);
    return agenda->entries.insert(agenda->entries.end(), questions);
  }();
  const Defer remove([&] {
    const std::lock_guard lock(agenda->mutex);
    agenda->entries.erase(entry);
    if (agenda->told) std::ranges::copy(queries, std::back_inserter(agenda->stopped[&database]));
  });
  for (;;) {
    const std::optional<DueAnswer> answer = co_await questions.receive();
    Result<milliseconds> time = co_await read_due_time(database, queries).result();
    answer->try_send(std::move(time));
  }
}

Task<std::optional<milliseconds>> time_until_work(milliseconds most) {
  if (work_in_hand > 0) co_return milliseconds(0);
  const auto agenda = agenda_of_process();
  const auto entries = [&] {
    const std::lock_guard lock(agenda->mutex);
    return agenda->entries;
  }();
  if (entries.empty()) co_return std::nullopt;
  for (const Channel<DueAnswer>& entry : entries) {
    const milliseconds time = co_await with_timeout(kDueAnswerTimeout, ask_for_due_time(entry));
    most = std::min(most, time);
  }
  const std::lock_guard lock(agenda->mutex);
  agenda->told = steady_now() + most;
  co_return most;
}

Task<bool> has_untold_work(sql::Database& database) {
  const auto agenda = agenda_of_process();
  auto [told, queries] = [&] {
    const std::lock_guard lock(agenda->mutex);
    return std::pair(agenda->told, std::exchange(agenda->stopped[&database], {}));
  }();
  if (queries.empty()) co_return false;
  const milliseconds time = co_await with_timeout(kDueAnswerTimeout, read_due_time(database, std::move(queries)));
  // Two readings of one due time differ by the latency of the database.
  co_return time < std::chrono::floor<milliseconds>(*told - steady_now() - std::chrono::seconds(1));
}

}  // namespace skerry::durable
