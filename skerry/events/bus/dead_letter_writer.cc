// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/bus/dead_letter_writer.h"

#include <boost/describe/class.hpp>

#include <algorithm>
#include <chrono>
#include <optional>

#include "skerry/async/timeout.h"
#include "skerry/events/dead_letter.h"
#include "skerry/events/dead_letters.h"
#include "skerry/events/dead_letters/letter_format.h"
#include "skerry/events/dead_letters/retry_topic.h"
#include "skerry/events/storage/record_storage.h"
#include "skerry/events/storage/tables.h"
#include "skerry/kafka/internal/record_sender.h"
#include "skerry/sql/internal/database_clock.h"
#include "skerry/telemetry/log.h"

namespace skerry::events::internal {
namespace {

constexpr std::chrono::seconds kCreateQueueTimeout{3};
// How long other processes on the same database leave a letter alone while one process sends it.
constexpr std::chrono::milliseconds kUnsentLease{45'000};
constexpr std::size_t kMaxReplayedLetters = 100'000;

struct UnsentRow {
  std::int64_t id = 0;
  sql::Blob record;
};
BOOST_DESCRIBE_STRUCT(UnsentRow, (), (id, record))

// An outage ends without anybody's help; a refusal does not.
bool is_outage(const Error& error) {
  return error.code() == Code::kUnavailable || error.code() == Code::kDeadlineExceeded ||
         error.code() == Code::kAborted || error.detail("retry") == "yes";
}

// Returns the number of instructions ever sent to the group, or nullopt if it has not read them all.
Task<std::optional<std::int64_t>> count_read_instructions(kafka::Admin& admin, std::string topic, std::string group) {
  const std::string retries = retry_topic(topic, group);
  auto found = co_await admin.topic(retries).result();
  if (!found && found.error().code() == Code::kNotFound) co_return 0;
  const kafka::TopicDescription description = co_await std::move(found);
  const std::vector<kafka::PartitionOffset> commits = co_await admin.committed(group);
  std::int64_t count = 0;
  for (const kafka::PartitionDescription& partition : description.partitions) {
    const kafka::TopicPartition where{retries, partition.partition};
    const kafka::Watermarks marks = co_await admin.watermarks(where);
    const auto commit = std::ranges::find(commits, where, &kafka::PartitionOffset::partition);
    if (std::max(marks.first, commit == commits.end() ? 0 : commit->offset) < marks.end) co_return std::nullopt;
    count += marks.end;
  }
  co_return count;
}

// A lease that ends far beyond its duration was taken before the clock went back.
Task<std::optional<UnsentRow>> lease_oldest_letter(sql::Transaction& tx, std::string queue, std::int64_t now) {
  const std::int64_t latest = now + 2 * kUnsentLease.count();
  if (tx.engine() != sql::Engine::kMysql) {
    co_return co_await tx.one<UnsentRow>(
        "update skerry_unsent_dead_letters set leased_until = ? where (leased_until <= ? or leased_until > ?) and "
        "id = (select min(id) from skerry_unsent_dead_letters where topic = ?) returning id, record",
        now + kUnsentLease.count(), now, latest, queue);
  }
  auto row = co_await tx.one<UnsentRow>(
      "select id, record from skerry_unsent_dead_letters where topic = ? order by id limit 1 for update", queue);
  if (!row) co_return row;
  const std::int64_t leased = co_await tx.execute(
      "update skerry_unsent_dead_letters set leased_until = ? where (leased_until <= ? or leased_until > ?) and id = ?",
      now + kUnsentLease.count(), now, latest, row->id);
  if (leased == 0) row.reset();
  co_return row;
}

}  // namespace

Task<> create_unsent_table(sql::Database& database) {
  co_await change_schema_once(
      database, "skerry_unsent_dead_letters_1",
      "create table skerry_unsent_dead_letters (id {serial}, topic {name} not null, "
      "leased_until {int64} not null default 0, record {blob} not null) {strict};"
      "create index skerry_unsent_dead_letters_by_topic on skerry_unsent_dead_letters (topic, id);");
}

Task<> DeadLetterWriter::create_tables() { return create_unsent_table(*database_); }

kafka::TopicSpec DeadLetterWriter::spec_for(std::string queue) const {
  kafka::TopicSpec spec = spec_;
  spec.name = std::move(queue);
  return spec;
}

// Comes before the first write, which would make the broker create the topic with its default retention.
Task<> DeadLetterWriter::ensure_queue(std::string queue) {
  const Result<> created = co_await with_timeout(kCreateQueueTimeout, admin_.ensure_topic(spec_for(queue))).result();
  if (created) co_return;
  if (is_outage(created.error()) && !admin_.connection().connected) {
    co_await Error(created.error()).annotate("create topic " + queue);
  }
  log::warning("cannot create a dead letter topic; writing to it in case it exists",
               {{"topic", queue}, {"error", created.error().to_string()}});
}

// The group takes seconds to discover a new retry topic. If the first redrive created it, the events of a held key
// would keep dying meanwhile.
Task<> DeadLetterWriter::prepare_redrive(kafka::Record letter) {
  const DeathCertificate death = (co_await exhume(std::move(letter))).death;
  RetryTopic retries(producer_, admin_, death.position.topic, death.group);
  (void)co_await with_timeout(kCreateQueueTimeout, retries.open()).result();
}

Task<> DeadLetterWriter::send(kafka::Record letter) {
  const std::string queue = letter.topic;
  if (working_queues_.erase(queue) == 0) co_await ensure_queue(queue);
  if (letter.header("dlq_key_held") != nullptr && prepared_queues_.insert(queue).second) {
    co_await prepare_redrive(letter);
  }
  co_await producer_.prepare(queue);
  Result<kafka::Delivery> sent = co_await producer_.send(letter).result();
  if (!sent && kafka::internal::is_too_large(sent.error())) {
    log::warning("a dead letter is too large and is written without its value",
                 {{"topic", queue}, {"error", sent.error().to_string()}});
    sent = co_await producer_.send(truncate_letter(std::move(letter))).result();
  }
  (void)co_await std::move(sent);
  working_queues_.insert(queue);
}

Task<std::int64_t> DeadLetterWriter::count_unsent(std::string queue) {
  if (database_ == nullptr) co_return 0;
  const auto count = co_await database_->one<std::int64_t>(
      "select count(*) from skerry_unsent_dead_letters where topic = ?", std::move(queue));
  co_return count.value_or(0);
}

Task<> DeadLetterWriter::write(kafka::Record letter) {
  const auto guard = co_await sending_.lock();
  const std::int64_t unsent = co_await count_unsent(letter.topic);
  if (unsent >= kMaxUnsentDeadLetters) {
    co_await Error::resource_exhausted("{} dead letters are already queued in the database: make the topic {} writable",
                                       unsent, letter.topic);
  }
  if (unsent == 0) {
    const Result<> sent = co_await send(letter).result();
    if (sent) co_return;
    if (database_ == nullptr || is_outage(sent.error())) co_await sent.error();
    log::error("Kafka refused a dead letter; it is kept in the database until the topic is writable",
               {{"topic", letter.topic}, {"error", sent.error().to_string()}});
  }
  co_await database_->execute("insert into skerry_unsent_dead_letters (topic, record) values (?, ?)", letter.topic,
                              sql::Blob{store_record(letter)});
}

Task<> DeadLetterWriter::resolve_replayed(kafka::Record record, std::string group, std::string replay) {
  const auto guard = co_await resolving_.lock();
  ReplayedLetters& known = replayed_[dead_letter_topic(record.topic, group)];
  if (known.replay != replay) {
    known = {.replay = std::move(replay), .partitions = {}};
    DeadLetters letters(producer_, admin_);
    const std::vector<DeadLetter> unresolved = co_await letters.list(record.topic, group, kMaxReplayedLetters);
    for (const DeadLetter& letter : unresolved) known.partitions.emplace(event_name(letter.record), letter.partition);
  }
  const auto letter = known.partitions.extract(event_name(record));
  if (!letter) co_return;
  kafka::Record resolved = event_resolution(record, group, "replayed");
  resolved.partition = letter.mapped();
  co_await write(std::move(resolved));
}

Task<std::int64_t> DeadLetterWriter::send_unsent() {
  const auto queues = co_await database_->query<std::string>("select distinct topic from skerry_unsent_dead_letters");
  std::int64_t left = 0;
  for (const std::string& queue : queues) {
    const Result<> sent = co_await send_unsent_of(queue).result();
    if (!sent) {
      log::warning("dead letters are still queued in the database",
                   {{"topic", queue}, {"error", sent.error().to_string()}});
    }
    left += co_await count_unsent(queue);
  }
  co_return left;
}

// Only the oldest letter can be leased, which keeps the order when several processes share the database.
Task<> DeadLetterWriter::send_unsent_of(std::string queue) {
  for (;;) {
    const auto guard = co_await sending_.lock();
    const std::int64_t now = co_await sql::internal::DatabaseClock::read(*database_);
    const std::optional<UnsentRow> row = co_await database_->transaction(
        [&queue, now](sql::Transaction& tx) { return lease_oldest_letter(tx, queue, now); });
    if (!row) co_return;
    kafka::Record letter = co_await load_record(row->record.bytes);
    const Result<> sent = co_await send(std::move(letter)).result();
    if (!sent) {
      co_await database_->execute("update skerry_unsent_dead_letters set leased_until = 0 where id = ?", row->id);
      co_await sent.error();
    }
    // After a failover that lost this row, another letter may have its id.
    co_await database_->execute("delete from skerry_unsent_dead_letters where id = ? and record = ?", row->id,
                                row->record);
  }
}

Task<std::set<HeldKeys::Hold>> DeadLetterWriter::without_letter(std::string queue, std::set<HeldKeys::Hold> holds) {
  auto found = co_await admin_.topic(queue).result();
  if (!found && found.error().code() == Code::kNotFound) {
    // Kafka also hides topics from users without permission. Only creating the topic proves that it was gone.
    co_await admin_.create_topic(spec_for(queue));
    co_return holds;
  }
  const kafka::TopicDescription description = co_await std::move(found);
  if (description.partitions.empty()) co_return Error::unavailable("the partitions of {} are not known yet", queue);
  for (const kafka::PartitionDescription& partition : description.partitions) {
    const kafka::Watermarks marks = co_await admin_.watermarks({queue, partition.partition});
    for (std::int64_t next = marks.first; next < marks.end && !holds.empty();) {
      auto records = co_await admin_.read_range({queue, partition.partition}, next, marks.end);
      if (records.empty()) break;
      next = records.back().offset + 1;
      for (kafka::Record& record : records) {
        const Result<DeadLetter> letter = exhume(std::move(record));
        if (letter) holds.erase(HeldKeys::Hold(letter->record.key.value_or(""), letter->death.position));
      }
    }
  }
  co_return holds;
}

// A letter is stored before its hold, and moves only from the database to Kafka. Reading the holds, the database and
// Kafka in this order therefore misses no letter.
Task<> DeadLetterWriter::release_orphaned_holds(std::string topic, std::string group) {
  const HeldKeys keys(group);
  const std::string queue = dead_letter_topic(topic, group);
  std::set<HeldKeys::Hold> holds = co_await keys.list(*database_, topic);
  if (holds.empty()) co_return;
  // A redriven letter is deleted at once, and its hold must last until the group has handled the redrive.
  const std::optional<std::int64_t> before = co_await count_read_instructions(admin_, topic, group);
  const std::int64_t unsent = co_await count_unsent(queue);
  if (!before || unsent > 0) co_return;
  const std::set<HeldKeys::Hold> orphans = co_await without_letter(queue, std::move(holds));
  if (orphans.empty()) co_return;
  const std::optional<std::int64_t> after = co_await count_read_instructions(admin_, topic, group);
  if (after != before) co_return;
  co_await database_->transaction([&](sql::Transaction& tx) -> Task<> {
    for (const auto& [key, position] : orphans) co_await keys.release(tx, key, position);
  });
  log::warning("released held keys whose dead letters no longer exist",
               {{"topic", topic}, {"group", group}, {"holds", static_cast<std::int64_t>(orphans.size())}});
}

}  // namespace skerry::events::internal
