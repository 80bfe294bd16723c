// SPDX-License-Identifier: Apache-2.0
#include "platform/kafka/log/log_store.h"

#include <algorithm>

#include "platform/kafka/log/batch_reader.h"
#include "platform/kafka/log/commit_queue.h"
#include "platform/kafka/log/durable_log.h"
#include "platform/kafka/log/retention.h"
#include "skerry/async/blocking.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/async/scope.h"
#include "skerry/async/timeout.h"
#include "skerry/base/check.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform::kafka::log {
namespace {

using storage::Entry;

// A write in progress completes and is acknowledged even during shutdown. The timeout allows for a very slow disk.
constexpr std::chrono::hours kLongestCommit{1};

// The number of producer ids that one log entry reserves.
constexpr ProducerId kReservedProducerIds = 1000;

void fill(google::protobuf::Map<std::string, std::string>& to, const TopicConfigs& from) {
  to.insert(from.begin(), from.end());
}

// Attempts for a read whose segment disappears. Each retry means that a cleaning round finished during the read.
constexpr int kMaxReadAttempts = 5;

std::size_t total_bytes(std::span<const BatchLocation> batches) {
  std::size_t bytes = 0;
  for (const BatchLocation& batch : batches) bytes += batch.size;
  return bytes;
}

// A file that is still missing after the retries was deleted externally.
Error gone(const Error& error) {
  if (error.code() != Code::kNotFound) return error;
  return Error::data_loss("a segment of the log is missing: {}; restore the data directory from a backup",
                          error.message());
}

std::optional<Timestamp> newest_record_time(const LogState& state) {
  std::optional<Timestamp> newest;
  const auto note = [&newest](Timestamp time) { newest = std::max(newest.value_or(time), time); };
  for (const auto& [name, topic] : state.topics()) {
    for (const PartitionLog& partition : topic.partitions) {
      if (!partition.runs().empty()) note(partition.runs().back().summary.max_timestamp);
      if (!partition.recent().empty()) note(partition.recent().back().max_timestamp);
    }
  }
  return newest;
}

// How many times per retention period a group with members is recorded as active.
constexpr int kTouchesPerRetention = 8;

}  // namespace

Task<std::vector<Result<Appended>>> PendingAppends::wait() {
  std::vector<Result<Appended>> results;
  results.reserve(commits_.size());
  for (const auto& commit : commits_) {
    co_await commit->done.wait();
    results.push_back(std::move(*commit->outcome));
  }
  co_return results;
}

Task<> PendingChange::wait() {
  co_await commit_->done.wait();
  co_await std::move(*commit_->outcome);
}

Task<std::unique_ptr<LogStore>> LogStore::open(disk::Disk& disk, std::string directory, LogOptions options) {
  auto log = co_await blocking([&] { return DurableLog::open(disk, directory, options); });
  co_return std::unique_ptr<LogStore>(new LogStore(disk, std::move(log), std::move(options)));
}

LogStore::LogStore(disk::Disk& disk, std::unique_ptr<DurableLog> log, LogOptions options)
    : options_(std::move(options)),
      queue_(std::make_unique<CommitQueue>()),
      reader_(std::make_unique<BatchReader>(disk)),
      log_(std::move(log)) {
  const std::optional<Timestamp> newest = newest_record_time(log_->state());
  if (newest && *newest < now() && options_.defaults.retention.count() >= 0)
    retention_clock_.resume(*newest, options_.defaults.retention);
}

LogStore::~LogStore() = default;

Timestamp LogStore::now() const {
  if (options_.clock) return options_.clock();
  return std::chrono::time_point_cast<std::chrono::milliseconds>(system_now());
}

Timestamp LogStore::expiry_time() {
  if (options_.clock) return options_.clock();
  return std::chrono::floor<std::chrono::milliseconds>(retention_clock_.read());
}

Result<PartitionKey> LogStore::key_of(const TopicPartition& partition) const {
  std::lock_guard lock(mutex_);
  return log_->state().key_of(partition);
}

// ---- committing

Task<> LogStore::run(GroupIsActive group_is_active, GroupHasLeft group_has_left) {
  group_has_left_ = std::move(group_has_left);
  group_is_active_ = std::move(group_is_active);
  co_await with_scope([this](Scope& scope) -> Task<> {
    scope.go([this] { return run_maintenance(); });
    co_await run_commits();
  });
}

Task<> LogStore::run_commits() {
  Defer stopping([this] { queue_->stop(); });
  while (true) {
    co_await queue_->wait();
    co_await shielded(kLongestCommit, commit_next());
  }
}

Task<> LogStore::commit_next() {
  Commits commits = queue_->take();
  if (commits.empty()) co_return;
  WritePlan plan;
  {
    std::lock_guard lock(mutex_);
    plan = log_->prepare(std::move(commits), now());
  }
  if (!plan.entries.empty()) {
    Result<> ran = co_await blocking([this, &plan] { log_->write(plan); }).result();
    // The blocking pool is overloaded: nothing was written, so fail the waiting callers.
    if (!ran) plan.written = std::move(ran);
  }
  std::vector<PartitionKey> changed;
  {
    std::lock_guard lock(mutex_);
    changed = log_->finish(plan);
    if (plan.written && !plan.entries.empty()) {
      ++commits_;
      entries_ += plan.entries.size();
    }
  }
  for (const auto& commit : plan.commits) commit->done.set();
  for (const PartitionKey& partition : changed) watches_.wake(partition);
}

PendingChange LogStore::begin_commit(Entry entry) {
  std::vector<CommitQueue::Change> changes;
  changes.emplace_back(std::move(entry));
  return PendingChange(queue_->add(std::move(changes)).front());
}

Task<> LogStore::commit(Entry entry) {
  PendingChange change = begin_commit(std::move(entry));
  co_await change.wait();
}

PendingAppends LogStore::begin_append(std::vector<AppendRequest> requests) {
  std::vector<CommitQueue::Change> changes;
  changes.reserve(requests.size());
  for (AppendRequest& request : requests) changes.emplace_back(std::move(request));
  return PendingAppends(queue_->add(std::move(changes)));
}

Task<Appended> LogStore::append(TopicPartition partition, Batch batch) {
  std::vector<AppendRequest> requests;
  requests.push_back({std::move(partition), std::move(batch)});
  PendingAppends pending = begin_append(std::move(requests));
  auto results = co_await pending.wait();
  co_return co_await std::move(results.front());
}

// ---- topics

Task<Topic> LogStore::topic_after_change(std::string name) const {
  auto changed = topic(name);
  if (!changed) co_await kafka_error(ErrorCode::kUnknownTopicOrPartition, "topic {} was deleted", name);
  co_return *std::move(changed);
}

Task<Topic> LogStore::create_topic(TopicSpec spec) {
  Entry entry;
  entry.mutable_create_topic()->set_name(spec.name);
  entry.mutable_create_topic()->set_partitions(spec.partitions);
  fill(*entry.mutable_create_topic()->mutable_configs(), spec.configs);
  co_await commit(std::move(entry));
  co_return co_await topic_after_change(spec.name);
}

Result<> LogStore::check_topic(const TopicSpec& spec) const {
  std::lock_guard lock(mutex_);
  return log_->state().check_spec(spec);
}

Task<> LogStore::delete_topic(std::string name, TopicId id) {
  Entry entry;
  entry.mutable_delete_topic()->set_id(id);
  entry.mutable_delete_topic()->set_name(name);
  co_await commit(std::move(entry));
}

Task<Topic> LogStore::set_partitions(std::string name, std::int32_t partitions) {
  Entry entry;
  entry.mutable_set_partitions()->set_name(name);
  entry.mutable_set_partitions()->set_partitions(partitions);
  co_await commit(std::move(entry));
  co_return co_await topic_after_change(name);
}

Task<Topic> LogStore::set_configs(std::string name, TopicConfigs configs) {
  Entry entry;
  entry.mutable_set_configs()->set_name(name);
  fill(*entry.mutable_set_configs()->mutable_configs(), configs);
  co_await commit(std::move(entry));
  co_return co_await topic_after_change(name);
}

std::optional<Topic> LogStore::topic(const std::string& name) const {
  std::lock_guard lock(mutex_);
  const TopicState* state = log_->state().find_topic(name);
  if (state == nullptr) return std::nullopt;
  return state->topic;
}

std::optional<std::string> LogStore::topic_name(TopicId id) const {
  std::lock_guard lock(mutex_);
  const TopicState* state = log_->state().find_topic(id);
  if (state == nullptr) return std::nullopt;
  return state->topic.name;
}

std::vector<Topic> LogStore::topics() const {
  std::lock_guard lock(mutex_);
  std::vector<Topic> topics;
  for (const auto& [name, state] : log_->state().topics()) topics.push_back(state.topic);
  return topics;
}

Task<Offset> LogStore::delete_records(TopicPartition partition, Offset offset) {
  const PartitionKey key = co_await key_of(partition);
  Entry entry;
  auto& start = *entry.mutable_set_log_starts()->add_starts();
  start.set_topic_id(key.topic);
  start.set_partition(key.partition);
  start.set_offset(offset);
  co_await commit(std::move(entry));
  const auto after = state(partition);
  co_return after ? after->log_start_offset : offset;
}

Task<ProducerId> LogStore::allocate_producer_id() {
  auto guard = co_await producer_ids_lock_.lock();
  if (next_producer_id_ == producer_ids_end_) {
    ProducerId first = 0;
    {
      std::lock_guard lock(mutex_);
      first = log_->state().next_producer_id();
    }
    Entry entry;
    entry.mutable_reserve_producer_ids()->set_next(first + kReservedProducerIds);
    co_await commit(std::move(entry));
    next_producer_id_ = first;
    producer_ids_end_ = first + kReservedProducerIds;
  }
  co_return next_producer_id_++;
}

// ---- committed offsets

Task<> LogStore::commit_offsets(std::string group, std::vector<OffsetCommit> offsets) {
  if (offsets.empty()) co_return;
  PendingChange change = begin_commit_offsets(group, offsets);
  co_await change.wait();
}

PendingChange LogStore::begin_commit_offsets(const std::string& group, const std::vector<OffsetCommit>& offsets) {
  Entry entry;
  entry.mutable_commit_offsets()->set_group(group);
  const std::int64_t time = to_milliseconds(now());
  for (const OffsetCommit& commit : offsets) {
    storage::Offset& offset = *entry.mutable_commit_offsets()->add_offsets();
    offset.set_topic(commit.partition.topic);
    offset.set_partition(commit.partition.partition);
    offset.set_offset(commit.offset);
    offset.set_leader_epoch(commit.leader_epoch);
    offset.set_metadata(commit.metadata);
    offset.set_committed_at(time);
  }
  return begin_commit(std::move(entry));
}

std::optional<CommittedOffset> LogStore::committed(const std::string& group, const TopicPartition& partition) const {
  std::lock_guard lock(mutex_);
  const OffsetTable::Group* found = log_->state().offsets().find(group);
  if (found == nullptr) return std::nullopt;
  const auto offset = found->offsets.find(partition);
  if (offset == found->offsets.end()) return std::nullopt;
  return offset->second;
}

std::map<TopicPartition, CommittedOffset> LogStore::committed(const std::string& group) const {
  std::lock_guard lock(mutex_);
  const OffsetTable::Group* found = log_->state().offsets().find(group);
  return found == nullptr ? std::map<TopicPartition, CommittedOffset>() : found->offsets;
}

std::vector<std::string> LogStore::groups() const {
  std::lock_guard lock(mutex_);
  std::vector<std::string> names;
  for (const auto& [name, group] : log_->state().offsets().groups()) names.push_back(name);
  return names;
}

Task<> LogStore::delete_group(std::string group) {
  PendingChange change = begin_delete_group(std::move(group));
  co_await change.wait();
}

PendingChange LogStore::begin_delete_group(std::string group) {
  Entry entry;
  entry.mutable_delete_groups()->add_groups(std::move(group));
  return begin_commit(std::move(entry));
}

Task<> LogStore::delete_offsets(std::string group, std::vector<TopicPartition> partitions) {
  Entry entry;
  entry.mutable_delete_offsets()->set_group(group);
  for (const TopicPartition& partition : partitions) {
    storage::Offset& offset = *entry.mutable_delete_offsets()->add_offsets();
    offset.set_topic(partition.topic);
    offset.set_partition(partition.partition);
  }
  co_await commit(std::move(entry));
}

// ---- users

Task<> LogStore::set_credentials(std::string user, std::vector<sasl::Credential> credentials) {
  Entry entry;
  entry.mutable_set_user()->set_name(std::move(user));
  for (const sasl::Credential& credential : credentials) {
    storage::User::Credential& stored = *entry.mutable_set_user()->add_credentials();
    stored.set_mechanism(static_cast<std::int32_t>(credential.mechanism));
    stored.set_iterations(credential.iterations);
    stored.set_salt(credential.salt);
    stored.set_stored_key(credential.stored_key);
    stored.set_server_key(credential.server_key);
  }
  co_await commit(std::move(entry));
}

std::vector<sasl::Credential> LogStore::credentials(const std::string& user) const {
  std::lock_guard lock(mutex_);
  std::vector<sasl::Credential> credentials;
  const auto found = log_->state().users().find(user);
  if (found == log_->state().users().end()) return credentials;
  for (const storage::User::Credential& stored : found->second.credentials()) {
    credentials.push_back({.mechanism = static_cast<sasl::Scram>(stored.mechanism()),
                           .iterations = stored.iterations(),
                           .salt = stored.salt(),
                           .stored_key = stored.stored_key(),
                           .server_key = stored.server_key()});
  }
  return credentials;
}

std::vector<std::string> LogStore::users() const {
  std::lock_guard lock(mutex_);
  std::vector<std::string> names;
  for (const auto& [name, user] : log_->state().users()) names.push_back(name);
  return names;
}

// ---- reports

bool LogStore::writable() const {
  std::lock_guard lock(mutex_);
  return !log_->broken();
}

LogStore::Counts LogStore::counts() const {
  const std::uint64_t queued_bytes = queue_->bytes();
  std::lock_guard lock(mutex_);
  const LogState& state = log_->state();
  return {.topics = state.topics().size(),
          .partitions = state.partition_count(),
          .groups = state.offsets().groups().size(),
          .producers = state.producers().size(),
          .segments = log_->segments(),
          .log_bytes = log_->size_bytes(),
          .queued_bytes = queued_bytes,
          .commits = commits_,
          .entries = entries_};
}

// ---- reading
//
// A read is planned under the lock, one step at a time: a run of a closed segment, or batches of the newest segment.
// The bytes are read without the lock. If the segment is rewritten or removed in between, its file is missing and the
// step is planned again.

struct LogStore::ReadStep {
  Offset offset = 0;
  Offset high_watermark = 0;
  Offset log_start_offset = 0;
  std::optional<Run> run;  // else the batches of the newest segment, in `file`
  std::vector<BatchLocation> batches;
  FilePointer file;
  // Set by read_step: the offset after the last batch read; unchanged if no batch fitted.
  Offset next_offset = 0;
};

Result<LogStore::ReadStep> LogStore::plan_read(const PartitionKey& key, Offset offset, std::size_t max_bytes,
                                               bool at_least_one) const {
  std::lock_guard lock(mutex_);
  const PartitionLog* found = log_->state().find(key);
  if (found == nullptr) return fail(kafka_error(ErrorCode::kUnknownTopicOrPartition, "the topic was deleted"));
  const PartitionLog& partition = *found;
  if (offset < partition.log_start() || offset > partition.next_offset())
    return fail(kafka_error(ErrorCode::kOffsetOutOfRange, "offset {} is not between {} and {}", offset,
                            partition.log_start(), partition.next_offset()));
  ReadStep step{.offset = offset,
                .high_watermark = partition.next_offset(),
                .log_start_offset = partition.log_start(),
                .next_offset = offset};
  if (const Run* run = partition.run_with(offset)) {
    step.run = *run;
  } else {
    const auto chosen = choose_batches(partition.recent_from(offset), offset, max_bytes, at_least_one);
    step.batches.assign(chosen.begin(), chosen.end());
    step.file = log_->active_file();
  }
  return step;
}

Task<> LogStore::read_step(ReadStep& step, std::size_t max_bytes, bool at_least_one, std::string& out) const {
  std::span<const BatchLocation> chosen = step.batches;
  BatchLocations in_run;
  if (step.run) {
    in_run = reader_->cached_batches(*step.run);
    step.file = reader_->cached_file(*step.run->segment);
    if (!in_run || !step.file) {
      co_await blocking([&]() -> Result<> {
        auto file = reader_->file(*step.run->segment);
        if (!file) return fail(std::move(file));
        auto batches = reader_->batches(*step.run);
        if (!batches) return fail(std::move(batches));
        step.file = *std::move(file);
        in_run = *std::move(batches);
        return {};
      });
    }
    chosen = choose_batches(*in_run, step.offset, max_bytes, at_least_one);
  }
  if (chosen.empty()) co_return;
  const bool small = total_bytes(chosen) <= kMaxInlineReadBytes;
  if (!small || !read_cached_batches(*step.file, chosen, out))
    co_await blocking([&] { return read_batches(*step.file, chosen, out); });
  step.next_offset = chosen.back().last_offset() + 1;
}

Task<Slice> LogStore::read(ReadRequest request) const {
  // Resolve the name once, so that a topic re-created during the read is not mistaken for this one.
  const PartitionKey key = co_await key_of(request.partition);
  if (request.topic_id != 0 && request.topic_id != key.topic)
    co_await kafka_error(ErrorCode::kUnknownTopicId, "topic {} was deleted and created again", request.partition.topic);
  Slice slice;
  Offset offset = request.offset;
  int attempts = 0;
  while (true) {
    const std::size_t left = request.max_bytes - std::min(request.max_bytes, slice.records.size());
    const bool at_least_one = request.at_least_one && slice.records.empty();
    auto step = plan_read(key, offset, left, at_least_one);
    // Return the records read so far, even if the rest has been deleted.
    if (!step && !slice.records.empty()) break;
    if (!step) co_await Error(step.error());
    slice.high_watermark = step->high_watermark;
    slice.log_start_offset = step->log_start_offset;
    if (offset == step->high_watermark) break;
    const auto read = co_await read_step(*step, left, at_least_one, slice.records).result();
    if (!read && read.error().code() == Code::kNotFound && ++attempts < kMaxReadAttempts) continue;
    if (!read && slice.records.empty()) co_await gone(read.error());
    if (!read || step->next_offset == offset) break;
    offset = step->next_offset;
    if (slice.records.size() >= request.max_bytes) break;
  }
  co_return slice;
}

std::optional<PartitionState> LogStore::state(const TopicPartition& partition) const {
  std::lock_guard lock(mutex_);
  const auto key = log_->state().key_of(partition);
  if (!key) return std::nullopt;
  const PartitionLog& found = *log_->state().find(*key);
  return PartitionState{
      .log_start_offset = found.log_start(), .high_watermark = found.next_offset(), .bytes = found.bytes()};
}

std::uint64_t LogStore::available(const TopicPartition& partition, Offset offset, std::uint64_t limit) const {
  std::lock_guard lock(mutex_);
  const auto key = log_->state().key_of(partition);
  return key ? log_->state().find(*key)->bytes_from(offset, limit) : 0;
}

AppendWatch LogStore::watch(std::span<const TopicPartition> partitions) const {
  std::vector<PartitionKey> keys;
  {
    std::lock_guard lock(mutex_);
    for (const TopicPartition& partition : partitions)
      if (auto key = log_->state().key_of(partition)) keys.push_back(*key);
  }
  return watches_.watch(std::move(keys));
}

// ---- by time

struct LogStore::TimeQuery {
  // The candidate runs of closed segments, in order, and the match in the active segment.
  std::vector<Run> runs;
  std::optional<OffsetAndTimestamp> recent;
  Offset log_start = 0;
  // Batches that end before this offset are skipped.
  Offset from = 0;
};

Result<LogStore::TimeQuery> LogStore::plan_query(const TopicPartition& partition, Timestamp time, Offset from) const {
  std::lock_guard lock(mutex_);
  auto key = log_->state().key_of(partition);
  if (!key) return fail(std::move(key));
  const PartitionLog& found = *log_->state().find(*key);
  TimeQuery query{.log_start = found.log_start(), .from = std::max(from, found.log_start())};
  for (const Run& run : found.runs())
    if (run.summary.max_timestamp >= time && run.summary.last_offset >= query.from) query.runs.push_back(run);
  for (const BatchLocation& batch : found.recent_from(query.from)) {
    if (batch.max_timestamp < time) continue;
    query.recent = {.offset = std::max(batch.base_offset, query.log_start), .timestamp = batch.max_timestamp};
    break;
  }
  return query;
}

Task<std::optional<OffsetAndTimestamp>> LogStore::find_by_time(TopicPartition partition, Timestamp time,
                                                               Offset from) const {
  for (int attempt = 1;; ++attempt) {
    const TimeQuery query = co_await plan_query(partition, time, from);
    if (query.runs.empty()) co_return query.recent;
    auto found = co_await blocking([&]() -> Result<std::optional<OffsetAndTimestamp>> {
                   for (const Run& run : query.runs) {
                     auto batches = reader_->batches(run);
                     if (!batches) return fail(std::move(batches));
                     for (const BatchLocation& batch : **batches)
                       if (batch.max_timestamp >= time && batch.last_offset() >= query.from)
                         return OffsetAndTimestamp{std::max(batch.base_offset, query.log_start), batch.max_timestamp};
                   }
                   return query.recent;
                 }).result();
    if (!found && found.error().code() == Code::kNotFound && attempt < kMaxReadAttempts) continue;
    if (!found) co_await gone(found.error());
    co_return *std::move(found);
  }
}

Task<std::optional<OffsetAndTimestamp>> LogStore::find_newest(TopicPartition partition) const {
  // Find the largest timestamp; batches need not be in timestamp order.
  const TimeQuery all = co_await plan_query(partition, Timestamp::min(), 0);
  std::optional<Timestamp> newest = newest_recent(partition);
  for (const Run& run : all.runs)
    newest = std::max(newest.value_or(run.summary.max_timestamp), run.summary.max_timestamp);
  if (!newest) co_return std::nullopt;
  co_return co_await find_by_time(std::move(partition), *newest);
}

std::optional<Timestamp> LogStore::newest_recent(const TopicPartition& partition) const {
  std::lock_guard lock(mutex_);
  const auto key = log_->state().key_of(partition);
  if (!key) return std::nullopt;
  const auto recent = log_->state().find(*key)->recent();
  const auto newest = std::ranges::max_element(recent, {}, &BatchLocation::max_timestamp);
  if (newest == recent.end()) return std::nullopt;
  return newest->max_timestamp;
}

// ---- periodic maintenance
//
// A round that fails, for example on a full disk, is retried at the next interval.

Task<> LogStore::run_maintenance() {
  return skerry::internal::run_periodically(
      {.interval = options_.maintenance_interval, .pauses_first = true}, [this] { return maintain(); },
      [](const Error& error) {
        skerry::log::warning("log maintenance failed; retrying at the next interval", {{"error", error.message()}});
      });
}

Task<> LogStore::maintain() {
  auto guard = co_await maintenance_lock_.lock();
  const auto forgotten = co_await forget_left_topics().result();
  const auto retained = co_await apply_retention().result();
  const auto expired = co_await expire_offsets().result();
  {
    std::lock_guard lock(mutex_);
    log_->forget_idle_producers(expiry_time() - options_.producer_retention);
  }
  // Cleaning comes first because it frees the space that compaction may need, and again to merge what that leaves.
  const auto cleaned = co_await clean_segments().result();
  co_await compact();
  co_await Result<>(cleaned);
  co_await clean_segments();
  co_await Result<>(retained);
  co_await Result<>(expired);
  co_await Result<>(forgotten);
}

Task<> LogStore::apply_retention() {
  std::optional<storage::Entry> entry;
  {
    std::lock_guard lock(mutex_);
    entry = log_->retention(expiry_time());
  }
  if (entry) co_await commit(*std::move(entry));
}

// Otherwise a group that has stopped subscribing to a topic would keep its records for ever.
Task<> LogStore::forget_left_topics() {
  if (!group_has_left_) co_return;
  std::vector<std::pair<std::string, Topic>> neglected;
  {
    const Timestamp time = expiry_time();
    std::lock_guard lock(mutex_);
    for (const auto& [name, group] : log_->state().offsets().groups()) {
      for (const TopicState* topic : neglected_topics(log_->state(), group, time))
        neglected.emplace_back(name, topic->topic);
    }
  }
  for (const auto& [group, topic] : neglected) {
    if (!group_has_left_(group, topic.name)) continue;
    std::vector<TopicPartition> partitions;
    for (std::int32_t i = 0; i < topic.partitions; ++i) partitions.push_back({topic.name, i});
    co_await delete_offsets(group, std::move(partitions));
  }
}

Task<> LogStore::expire_offsets() {
  const Timestamp time = expiry_time();
  std::vector<std::string> quiet;
  {
    std::lock_guard lock(mutex_);
    quiet = log_->state().offsets().idle_since(time - options_.offsets_retention / kTouchesPerRetention);
  }
  storage::Entry touched;
  storage::Entry expired;
  for (const std::string& group : quiet) {
    if (group_is_active_ && group_is_active_(group)) {
      touched.mutable_touch_groups()->add_groups(group);
      continue;
    }
    if (options_.restored_at && time - *options_.restored_at <= options_.offsets_retention) continue;
    std::lock_guard lock(mutex_);
    const OffsetTable::Group* found = log_->state().offsets().find(group);
    if (found != nullptr && found->active_at < time - options_.offsets_retention &&
        !has_unread_records(log_->state(), *found))
      expired.mutable_delete_groups()->add_groups(group);
  }
  if (touched.has_touch_groups()) {
    touched.mutable_touch_groups()->set_active_at(to_milliseconds(time));
    co_await commit(std::move(touched));
  }
  if (expired.has_delete_groups()) co_await commit(std::move(expired));
}

Task<> LogStore::compact() {
  const auto locked = [this](auto step) {
    std::lock_guard lock(mutex_);
    return step();
  };
  if (std::optional<Entry> roll = locked([&] { return log_->segment_roll(now()); })) co_await commit(*std::move(roll));
  Compaction pass = locked([&] { return log_->plan_compaction(now()); });
  while (!pass.is_surveyed()) co_await blocking([&pass] { return pass.survey_next(); });
  for (const SegmentPointer& segment : pass.segments()) {
    CleaningPlan plan = locked([&] { return log_->plan_cleaning(pass, segment); });
    co_await clean(std::move(plan));
  }
  locked([&] { log_->finish_compaction(pass); });
}

Task<> LogStore::clean_segments() {
  for (bool more = true; more;) {
    CleaningPlan plan;
    {
      std::lock_guard lock(mutex_);
      plan = log_->plan_cleaning();
    }
    more = co_await clean(std::move(plan));
  }
}

// Returns true if segments were rewritten.
Task<bool> LogStore::clean(CleaningPlan plan) {
  for (const SegmentPointer& segment : plan.removed) reader_->forget(*segment);
  const Result<> cleaned = co_await blocking([this, &plan] { return log_->clean(plan); }).result();
  bool rewritten = false;
  {
    std::lock_guard lock(mutex_);
    rewritten = log_->finish_cleaning(plan);
  }
  co_await Result<>(cleaned);
  co_return rewritten;
}

}  // namespace skerry::platform::kafka::log
