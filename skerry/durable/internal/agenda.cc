// SPDX-License-Identifier: Apache-2.0
#include "skerry/durable/internal/agenda.h"

#include <algorithm>
#include <list>
#include <memory>
#include <mutex>

#include "skerry/async/channel.h"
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
};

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
  });
  for (;;) {
    const std::optional<DueAnswer> answer = co_await questions.receive();
    Result<milliseconds> time = co_await read_due_time(database, queries).result();
    answer->try_send(std::move(time));
  }
}

Task<std::optional<milliseconds>> time_until_work(milliseconds most) {
  const auto entries = [agenda = agenda_of_process()] {
    const std::lock_guard lock(agenda->mutex);
    return agenda->entries;
  }();
  if (entries.empty()) co_return std::nullopt;
  for (const Channel<DueAnswer>& entry : entries) {
    const milliseconds time = co_await with_timeout(kDueAnswerTimeout, ask_for_due_time(entry));
    most = std::min(most, time);
  }
  co_return most;
}

}  // namespace skerry::durable
