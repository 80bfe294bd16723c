// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/subscriber/checkpoints.h"

#include <algorithm>

#include "skerry/async/select.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/sql/internal/portable_script.h"
#include "skerry/sql/upsert.h"
#include "skerry/telemetry/log.h"

namespace skerry::events::internal {
namespace {

constexpr std::chrono::seconds kMaxCheckpointWait{1};
// After a failure, and while there is a gap that an operator may dismiss.
constexpr std::chrono::seconds kCheckpointPollInterval{2};

struct CheckpointRow {
  std::string topic;
  std::int32_t partition = 0;
  std::int64_t serial_number = 0;
  std::int64_t next_offset = 0;
  std::int64_t gap_first = 0;
  std::int64_t gap_end = 0;
  std::string gap_replay;
};
BOOST_DESCRIBE_STRUCT(CheckpointRow, (), (topic, partition, serial_number, next_offset, gap_first, gap_end, gap_replay))

using CheckpointMap = std::map<kafka::TopicPartition, Checkpoint>;

Task<CheckpointMap> read_checkpoints(sql::Database& database, std::string group) {
  const auto rows = co_await database.query<CheckpointRow>(
      "select topic, \"partition\", serial_number, next_offset, gap_first, gap_end, gap_replay from skerry_checkpoints "
      "where consumer = ?",
      std::move(group));
  CheckpointMap checkpoints;
  for (const CheckpointRow& row : rows) {
    checkpoints[{row.topic, row.partition}] = {row.serial_number, row.next_offset, row.gap_first, row.gap_end,
                                               row.gap_replay};
  }
  co_return checkpoints;
}

Task<> wait_for_write(std::shared_ptr<Event> written) { co_await written->wait(); }

}  // namespace

class Checkpoints::Source final : public RecordSource {
 public:
  Source(std::unique_ptr<RecordSource> inner, Checkpoints& checkpoints)
      : inner_(std::move(inner)), checkpoints_(checkpoints) {}

  Task<std::vector<kafka::PartitionOffset>> committed(std::vector<kafka::TopicPartition> partitions) override {
    std::vector<kafka::PartitionOffset> offsets = co_await inner_->committed(std::move(partitions));
    for (const kafka::PartitionOffset& offset : offsets) {
      if (!checkpoints_.parts_.topics.contains(offset.partition.topic)) continue;
      // After a seek, the member knows better than the broker.
      checkpoints_.owned_.try_emplace(
          offset.partition, Owned{.place = offset, .serial = serial_in(offset.metadata), .expected = offset.offset});
    }
    co_await checkpoints_.flush();
    co_return offsets;
  }
  Task<> commit(std::vector<kafka::PartitionOffset> offsets) override {
    auto& owned = checkpoints_.owned_;
    for (const kafka::PartitionOffset& offset : offsets) {
      const auto found = owned.find(offset.partition);
      if (found == owned.end()) continue;
      Owned& own = found->second;
      own.place = offset;
      // A commit also passes transaction markers, which never arrive.
      if (own.expected >= 0) own.expected = std::max(own.expected, offset.offset);
    }
    co_await checkpoints_.flush();
    for (kafka::PartitionOffset& offset : offsets) {
      const auto found = owned.find(offset.partition);
      if (found != owned.end()) offset.metadata = with_serial(offset.metadata, found->second.serial);
    }
    co_await inner_->commit(std::move(offsets));
  }
  void confirm(const kafka::Revoked& revoked) override {
    for (const kafka::TopicPartition& partition : revoked.partitions) {
      const auto gone = checkpoints_.owned_.extract(partition);
      if (gone && gone.mapped().missing > 0) checkpoints_.set_gauge(partition, 0);
    }
    inner_->confirm(revoked);
  }

  Task<std::optional<kafka::Incoming>> receive() override {
    std::optional<kafka::Incoming> next = co_await inner_->receive();
    if (const auto* record = next ? std::get_if<kafka::Record>(&*next) : nullptr) note_arrival(*record);
    co_return next;
  }
  void pause(const std::vector<kafka::TopicPartition>& partitions) override { inner_->pause(partitions); }
  void resume(const std::vector<kafka::TopicPartition>& partitions) override { inner_->resume(partitions); }
  Result<> seek(const std::vector<kafka::PartitionOffset>& offsets) override {
    for (const kafka::PartitionOffset& offset : offsets) {
      const auto found = checkpoints_.owned_.find(offset.partition);
      if (found != checkpoints_.owned_.end()) found->second.expected = -1;
    }
    return inner_->seek(offsets);
  }
  std::vector<kafka::PartitionLag> lag() const override { return inner_->lag(); }
  Task<> close() override { return inner_->close(); }

 private:
  // Compaction and transactions also leave offsets out, so only those before the start of the partition are lost.
  void note_arrival(const kafka::Record& record) {
    const auto found = checkpoints_.owned_.find(record.where());
    if (found == checkpoints_.owned_.end()) return;
    Owned& own = found->second;
    const std::int64_t expected = std::exchange(own.expected, record.offset + 1);
    if (expected < 0 || record.offset <= expected) return;
    for (const kafka::PartitionLag& partition : inner_->lag()) {
      if (partition.partition != found->first || partition.first <= expected) continue;
      if (own.lost_end == 0) own.lost_first = expected;
      own.lost_end = std::min(partition.first, record.offset);
      checkpoints_.wake_.try_send(true);
    }
  }

  const std::unique_ptr<RecordSource> inner_;
  Checkpoints& checkpoints_;
};

Task<> Checkpoints::create_tables(sql::Database& database) {
  co_await database.fill_once("skerry_checkpoints_1", [](sql::Transaction& tx) {
    return sql::internal::portable_script(
        tx,
        "create table skerry_checkpoints (consumer {name} not null, topic {name} not null, \"partition\" {int64} not "
        "null, serial_number {int64} not null default 0, next_offset {int64} not null default 0, gap_first {int64} not "
        "null default 0, gap_end {int64} not null default 0, gap_replay {name} not null default '', primary key "
        "(consumer, topic, \"partition\")) {clustered}");
  });
}

std::unique_ptr<RecordSource> Checkpoints::around(std::unique_ptr<RecordSource> source) {
  return std::make_unique<Source>(std::move(source), *this);
}

Task<> Checkpoints::flush() {
  wake_.try_send(true);
  (void)co_await with_timeout(kMaxCheckpointWait, wait_for_write(next_write_)).result();
}

Task<> Checkpoints::run() {
  for (bool has_failed = false;;) {
    if (has_failed || std::ranges::any_of(owned_, [](const auto& one) { return one.second.missing > 0; })) {
      std::optional<bool> woken;
      (void)co_await select(wake_.on_receive(woken), after(kCheckpointPollInterval));
    } else {
      (void)co_await wake_.receive();
    }
    const std::shared_ptr<Event> ended = std::exchange(next_write_, std::make_shared<Event>());
    const Result<> written = co_await write().result();
    ended->set();
    if (!written && !has_failed) {
      log::warning("cannot store the group's place in the database; retrying",
                   {{"group", parts_.group}, {"error", written.error().to_string()}});
    }
    has_failed = !written;
  }
}

// An update applies only to the row as it was read, because an operator or the partition's former owner may write too.
Task<> Checkpoints::write() {
  sql::Database& database = parts_.store->database;
  // A partition that is assigned during the read may bring a number that the read has not seen.
  const std::map<kafka::TopicPartition, Owned> owned = owned_;
  CheckpointMap stored = co_await read_checkpoints(database, parts_.group);
  std::vector<sql::Statement> statements;
  std::map<kafka::TopicPartition, std::size_t> updates;  // indexes of statements
  for (const auto& [partition, own] : owned) {
    const Checkpoint last = stored[partition];
    Checkpoint next = next_checkpoint(last, own.serial, own.place);
    if (own.lost_end > 0) add_lost_offsets(next, own.lost_first, own.lost_end, own.place);
    if (last.serial >= own.serial && last.next_offset == next.next_offset && last.gap_end == next.gap_end) {
      note(partition, last);
      continue;
    }
    if (last.serial == 0) {
      statements.push_back({sql::upsert(database,
                                        "insert into skerry_checkpoints (consumer, topic, \"partition\") values (?, ?, "
                                        "?) on conflict do nothing"),
                            sql::values(parts_.group, partition.topic, partition.partition)});
    }
    updates[partition] = statements.size();
    statements.push_back(
        {"update skerry_checkpoints set serial_number = ?, next_offset = ?, gap_first = ?, gap_end = ?, gap_replay = ? "
         "where consumer = ? and topic = ? and \"partition\" = ? and serial_number = ? and gap_end = ?",
         sql::values(next.serial, next.next_offset, next.gap_first, next.gap_end, next.gap_replay, parts_.group,
                     partition.topic, partition.partition, last.serial, last.gap_end)});
    stored[partition] = next;
  }
  if (statements.empty()) co_return;
  const durable::Results results = co_await parts_.store->housekeeping->join_round(std::move(statements));
  for (const auto& [partition, index] : updates) {
    if (results.at(index).changes > 0) {
      note(partition, stored[partition]);
    } else {
      wake_.try_send(true);
    }
  }
}

void Checkpoints::note(const kafka::TopicPartition& partition, const Checkpoint& written) {
  const auto found = owned_.find(partition);
  if (found == owned_.end()) return;
  found->second.serial = std::max(found->second.serial, written.serial);
  if (written.gap_end >= found->second.lost_end) found->second.lost_end = 0;
  if (std::exchange(found->second.missing, written.missing()) == written.missing()) return;
  set_gauge(partition, written.missing());
  const std::string name = kafka::to_string(partition);
  if (written.missing() == 0) {
    log::info("the events that the database lacked were replayed or dismissed",
              {{"partition", name}, {"group", parts_.group}});
    return;
  }
  log::error(
      "the database lacks events that the group has passed, because it was restored or the broker deleted them "
      "unread; see `skerry ctl catch-up`",
      {{"partition", name},
       {"group", parts_.group},
       {"first_offset", written.gap_first},
       {"events", written.missing()}});
}

void Checkpoints::set_gauge(const kafka::TopicPartition& partition, std::int64_t missing) const {
  const std::string number = std::to_string(partition.partition);
  parts_.metrics->missing.with({partition.topic, parts_.group, number}).set(static_cast<double>(missing));
}

}  // namespace skerry::events::internal
