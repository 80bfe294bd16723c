// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/dead_letters.h"

#include <algorithm>
#include <deque>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "skerry/async/scope.h"
#include "skerry/events/dead_letters/letter_format.h"
#include "skerry/events/dead_letters/overtaking.h"
#include "skerry/events/dead_letters/redrive_router.h"
#include "skerry/events/dead_letters/retry_topic.h"
#include "skerry/events/internal/resolutions.h"
#include "skerry/kafka/admin.h"
#include "skerry/kafka/internal/record_sender.h"
#include "skerry/kafka/internal/topic_changes.h"
#include "skerry/kafka/producer.h"
#include "skerry/telemetry/log.h"

namespace skerry::events {
namespace {

constexpr std::string_view kSuffix = ".dlq";
constexpr std::size_t kMaxSettledAtOnce = 128;
/// For each of: the values that a search keeps, the records of one read, and the letters that are sent together.
constexpr std::size_t kMaxHeldLetterBytes = std::size_t{16} << 20;
constexpr kafka::ReadLimits kLetterReadLimits{.max_bytes = kMaxHeldLetterBytes};

// An event that is delivered again after a crash is held by its own letter, which has the real cause.
void inherit_cause(DeathCertificate& death, const DeathCertificate& earlier) {
  const bool key_held = death.key_held || earlier.key_held;
  if (death.reason == DeadReason::kHeld) death = earlier;
  death.key_held = key_held;
}

using IsWantedLetter = std::function<bool(const DeadLetter&)>;

/// Which letters a reader returns, and how many bytes of their values it still has room for.
struct LetterChoice {
  IsWantedLetter filter = nullptr;
  std::size_t room_bytes = 0;

  /// Returns whether the letter is wanted. Drops the value of one that is not, or that does not fit.
  bool admit(DeadLetter& letter) {
    const bool is_wanted = !filter || filter(letter);
    const std::size_t bytes = letter.record.value ? letter.record.value->size() : 0;
    if (is_wanted && bytes <= room_bytes) {
      room_bytes -= bytes;
    } else {
      letter.record.value.reset();
      letter.truncated = true;
    }
    return is_wanted;
  }
};

LetterChoice choice_of(const DeadLetterSelection& selection) {
  if (!selection.one) return {.filter = selection.filter, .room_bytes = kMaxHeldLetterBytes};
  const auto is_the_one = [one = *selection.one](const DeadLetter& letter) {
    return letter.partition == one.partition && letter.offset == one.offset;
  };
  return {.filter = is_the_one, .room_bytes = kMaxDeadLetterBytes};
}

/// What a redrive must know of all letters, also of those that it leaves out.
struct LetterCensus {
  /// The original positions of the unresolved and the discarded letters.
  std::set<RecordPosition> unhandled;
  std::map<std::string, std::size_t> unresolved_of_key;

  void count(const DeadLetter& letter) {
    unhandled.insert(letter.death.position);
    if (letter.record.key) ++unresolved_of_key[*letter.record.key];
  }
};

/// The unresolved letters of one partition of a dead letter topic, at most one for each event.
struct UnresolvedLetters {
  std::map<std::int64_t, DeadLetter> letters;   // by offset
  std::map<std::string, std::int64_t> offsets;  // by event name
  std::set<RecordPosition> discarded;           // the original positions
  std::set<std::int64_t> unwanted;              // offsets
  /// The end of the partition, or its first record that Skerry has not written.
  std::int64_t known_until = 0;

  /// No record before this offset is needed.
  std::int64_t first_needed() const {
    return letters.empty() ? known_until : std::min(known_until, letters.begin()->first);
  }

  void take(kafka::Record record, LetterChoice& choice) {
    if (const std::string* event = internal::resolved_event(record)) {
      if (const auto known = offsets.extract(*event)) letters.erase(known.mapped());
      return;
    }
    if (const auto resolved = resolved_offset(record)) {
      const auto known = letters.extract(*resolved);
      if (!known) return;
      offsets.erase(internal::event_name(known.mapped().record));
      const std::string* how = record.header("dlq_resolution");
      if (how != nullptr && *how == "discarded") discarded.insert(known.mapped().death.position);
      return;
    }
    const std::int64_t offset = record.offset;
    auto letter = exhume(std::move(record));
    if (letter) {
      std::int64_t& latest = offsets.try_emplace(internal::event_name(letter->record), offset).first->second;
      if (const auto earlier = letters.extract(std::exchange(latest, offset))) {
        inherit_cause(letter->death, earlier.mapped().death);
      }
      if (!choice.admit(*letter)) unwanted.insert(offset);
      letters.emplace(offset, *std::move(letter));
    } else {
      known_until = std::min(known_until, offset);
      log::warning("skipping an invalid record in a dead letter topic", {{"error", letter.error().to_string()}});
    }
  }
};

// Empty for a topic that does not exist.
Task<std::vector<kafka::TopicPartition>> partitions_of_queue(kafka::Admin& admin, std::string queue) {
  std::vector<kafka::TopicPartition> partitions;
  auto description = co_await admin.topic(queue).result();
  if (!description && description.error().code() == Code::kNotFound) co_return partitions;
  const kafka::TopicDescription topic = co_await std::move(description);
  for (const kafka::PartitionDescription& one : topic.partitions) partitions.push_back({queue, one.partition});
  co_return partitions;
}

Task<UnresolvedLetters> read_unresolved(kafka::Admin& admin, kafka::TopicPartition where, LetterChoice* choice) {
  const kafka::Watermarks marks = co_await admin.watermarks(where);
  UnresolvedLetters found;
  found.known_until = marks.end;
  for (std::int64_t next = marks.first; next < marks.end;) {
    auto records = co_await admin.read_range(where, next, marks.end, kLetterReadLimits);
    if (records.empty()) break;
    next = records.back().offset + 1;
    for (kafka::Record& record : records) found.take(std::move(record), *choice);
  }
  co_return found;
}

// `census` may be null.
Task<std::vector<DeadLetter>> all_unresolved(kafka::Admin& admin, std::string queue, LetterChoice choice,
                                             LetterCensus* census = nullptr) {
  const std::vector<kafka::TopicPartition> partitions = co_await partitions_of_queue(admin, std::move(queue));
  std::vector<DeadLetter> letters;
  for (const kafka::TopicPartition& where : partitions) {
    UnresolvedLetters found = co_await read_unresolved(admin, where, &choice);
    if (census != nullptr) census->unhandled.merge(found.discarded);
    for (auto& [offset, letter] : found.letters) {
      if (census != nullptr) census->count(letter);
      if (!found.unwanted.contains(offset)) letters.push_back(std::move(letter));
    }
  }
  co_return letters;
}

Task<> delete_up_to(kafka::Admin& admin, kafka::TopicPartition where, std::int64_t end) {
  const kafka::Watermarks marks = co_await admin.watermarks(where);
  if (end <= marks.first || end > marks.end) co_return;
  co_await kafka::internal::delete_records_before(admin.options(), std::move(where), end);
}

Task<> try_delete_resolved(kafka::Admin& admin, std::string topic, std::string group) {
  const auto partitions = co_await partitions_of_queue(admin, dead_letter_topic(topic, group));
  for (const kafka::TopicPartition& where : partitions) {
    LetterChoice no_values{.room_bytes = 0};
    const UnresolvedLetters found = co_await read_unresolved(admin, where, &no_values);
    co_await delete_up_to(admin, where, found.first_needed());
  }
  const std::string retries = retry_topic(topic, group);
  const std::vector<kafka::PartitionOffset> commits = co_await admin.committed(group);
  for (const kafka::PartitionOffset& commit : commits) {
    if (commit.partition.topic == retries) co_await delete_up_to(admin, commit.partition, commit.offset);
  }
}

// Neither topic expires. The decisions stand if this fails, and the next call tries again.
Task<> delete_resolved(kafka::Admin& admin, std::string topic, std::string group) {
  const Result<> deleted = co_await try_delete_resolved(admin, topic, group).result();
  if (deleted) co_return;
  log::warning("the data of resolved dead letters stays in Kafka, because it could not be deleted",
               {{"topic", topic}, {"group", group}, {"error", deleted.error().to_string()}});
}

Task<kafka::Record> read_original(kafka::Admin& admin, DeathCertificate death) {
  const RecordPosition& at = death.position;
  auto records = co_await admin.read_range({at.topic, at.partition}, at.offset, at.offset + 1);
  // A re-created topic has another record at the same offset.
  if (!records.empty() && records.front().timestamp == death.timestamp) co_return std::move(records.front());
  co_return Error::failed_precondition(
      "the dead letter of {} was stored without its value, and the original record is gone: discard the letter",
      at.to_string());
}

/// Reads the letters again whose values a search had no room for. Ask in the order of their positions.
class LetterRereader {
 public:
  explicit LetterRereader(kafka::Admin& admin) : admin_(admin) {}

  Task<DeadLetter> with_value(DeadLetter letter) {
    const auto is_wanted = [&letter](const kafka::Record& record) {
      return record.partition == letter.partition && record.offset == letter.offset;
    };
    while (!ahead_.empty() && !is_wanted(ahead_.front())) ahead_.pop_front();
    if (ahead_.empty()) co_await read_from(&letter);
    if (ahead_.empty() || !is_wanted(ahead_.front()))
      co_return Error::failed_precondition("it has been redriven or discarded meanwhile");
    DeadLetter stored = co_await exhume(std::move(ahead_.front()));
    ahead_.pop_front();
    letter.record = std::move(stored.record);
    letter.truncated = stored.truncated;
    co_return letter;
  }

 private:
  Task<> read_from(const DeadLetter* letter) {
    const kafka::TopicPartition where{dead_letter_topic(letter->death.position.topic, letter->death.group),
                                      letter->partition};
    const std::int64_t end = letter->offset + static_cast<std::int64_t>(kLetterReadLimits.max_records);
    std::vector<kafka::Record> records = co_await admin_.read_range(where, letter->offset, end, kLetterReadLimits);
    std::ranges::move(records, std::back_inserter(ahead_));
  }

  kafka::Admin& admin_;
  std::deque<kafka::Record> ahead_;
};

// The original is gone or too large for the retry topic, or the key has gone on or has unfinished events.
bool concerns_one_letter(const Error& error) {
  return error.code() == Code::kFailedPrecondition || kafka::internal::is_too_large(error);
}

/// Calls `settle` with the letters in batches, without those that others have resolved by then. The batches start
/// small, so that two callers notice each other early.
Task<> in_batches(std::vector<DeadLetter> letters, internal::Resolutions& resolutions,
                  std::function<Task<>(std::vector<DeadLetter>)> settle) {
  std::size_t size = 1;
  for (auto next = letters.begin(); next != letters.end(); size = std::min(2 * size, kMaxSettledAtOnce)) {
    co_await resolutions.refresh();
    std::vector<DeadLetter> batch;
    for (; next != letters.end() && batch.size() < size; ++next) {
      if (!resolutions.is_resolved(*next)) batch.push_back(std::move(*next));
    }
    co_await settle(std::move(batch));
  }
}

/// Sends letters back. Those of different keys travel together; after a failure, a key's later letters stay.
class LetterSender {
 public:
  /// `left_of_key` counts the letters of each key, after whose last the rest of a held key is asked for.
  LetterSender(kafka::Admin& admin, internal::RetryTopic& retries, internal::RedriveRouter& router,
               internal::Resolutions& resolutions, std::map<std::string, std::size_t> left_of_key,
               internal::OvertakenLetters overtaken)
      : admin_(admin),
        rereader_(admin),
        retries_(retries),
        router_(router),
        resolutions_(resolutions),
        left_of_key_(std::move(left_of_key)),
        overtaken_(std::move(overtaken)) {}

  /// Fails if no other letter could be sent either.
  Task<> send(std::vector<DeadLetter> letters) {
    for (DeadLetter& letter : letters) {
      const std::optional<std::string> key = letter.record.key;
      const bool follows_its_key = key && std::ranges::count(parcels_, key, &Parcel::key) > 0;
      if (follows_its_key || parcel_bytes_ >= kMaxHeldLetterBytes) co_await flush();
      if (is_over_) break;
      if (key && stopped_keys_.contains(*key)) continue;
      Parcel parcel{.id = fmt::format("dead letter {}:{}", letter.partition, letter.offset),
                    .key = key,
                    .resolved = resolution(letter, "redriven")};
      Result<kafka::Record> record = co_await prepare(std::move(letter)).result();
      if (record) {
        parcel.record = *std::move(record);
        if (parcel.record.value) parcel_bytes_ += parcel.record.value->size();
        parcels_.push_back(std::move(parcel));
      } else {
        note_failure(parcel, std::move(record).error());
      }
    }
    co_await flush();
    co_await resolutions_.write(std::exchange(resolved_, {}));
    if (is_over_) co_await outcome();
  }

  std::size_t count() const { return count_; }
  Result<> outcome() const { return failure_ ? fail(*failure_) : Result<>(); }

 private:
  struct Parcel {
    std::string id;
    std::optional<std::string> key;
    kafka::Record resolved;
    kafka::Record record = {};
    Result<> sent = {};
  };

  Task<kafka::Record> prepare(DeadLetter letter) {
    if (letter.truncated) letter = co_await rereader_.with_value(std::move(letter));
    if (letter.truncated) letter.record = co_await read_original(admin_, letter.death);
    if (const auto found = overtaken_.find(letter.death.position); found != overtaken_.end()) {
      co_return Error::failed_precondition(
          "{}; discard the letter, or use `skerry ctl dlq redrive --out-of-order` if the handler may get an old event "
          "after a newer one",
          found->second);
    }
    const auto left = letter.record.key ? left_of_key_.find(*letter.record.key) : left_of_key_.end();
    const bool with_rest = left != left_of_key_.end() && --left->second == 0 && letter.death.key_held;
    kafka::Record record = co_await router_.route_redrive(redriven(letter));
    if (with_rest) internal::redrive_rest(record);
    (void)co_await retries_.open();
    co_return record;
  }

  Task<> send_parcel(Parcel& parcel) { parcel.sent = co_await retries_.send(std::move(parcel.record)).result(); }

  Task<> flush() {
    co_await with_scope([this](Scope& scope) -> Task<> {
      for (Parcel& parcel : parcels_) scope.go([this, &parcel] { return send_parcel(parcel); });
      co_return;
    });
    parcel_bytes_ = 0;
    for (Parcel& parcel : std::exchange(parcels_, {})) {
      if (parcel.sent) {
        resolved_.push_back(std::move(parcel.resolved));
        ++count_;
      } else {
        note_failure(parcel, std::move(parcel.sent).error());
      }
    }
  }

  void note_failure(const Parcel& parcel, Error error) {
    if (is_over_) return;
    is_over_ = !concerns_one_letter(error);
    if (!failure_ || is_over_) failure_ = std::move(error).annotate(parcel.id);
    if (parcel.key) stopped_keys_.insert(*parcel.key);
  }

  kafka::Admin& admin_;
  LetterRereader rereader_;
  internal::RetryTopic& retries_;
  internal::RedriveRouter& router_;
  internal::Resolutions& resolutions_;
  std::map<std::string, std::size_t> left_of_key_;
  const internal::OvertakenLetters overtaken_;
  std::vector<Parcel> parcels_;  // at most one per key
  std::size_t parcel_bytes_ = 0;
  std::vector<kafka::Record> resolved_;
  std::set<std::string> stopped_keys_;
  std::optional<Error> failure_;
  bool is_over_ = false;
  std::size_t count_ = 0;
};

}  // namespace

Task<std::vector<DeadLetterQueue>> DeadLetters::queues() {
  std::map<std::pair<std::string, std::string>, std::int64_t> counts;
  for (const kafka::TopicDescription& topic : co_await admin_.topics()) {
    if (!topic.name.ends_with(kSuffix)) continue;
    // The name cannot be split unambiguously into topic and group, so take both from the letters.
    LetterChoice no_values{.room_bytes = 0};
    const std::vector<DeadLetter> letters = co_await all_unresolved(admin_, topic.name, std::move(no_values));
    for (const DeadLetter& letter : letters) {
      ++counts[{letter.death.position.topic, letter.death.group}];
    }
  }
  std::vector<DeadLetterQueue> queues;
  for (const auto& [names, letters] : counts) {
    queues.push_back({.topic = names.first, .group = names.second, .letters = letters});
  }
  co_return queues;
}

Task<std::vector<DeadLetter>> DeadLetters::list(std::string topic, std::string group, std::size_t limit,
                                                IsWantedLetter filter) {
  LetterChoice choice{.filter = std::move(filter), .room_bytes = kMaxListedDeadLetterBytes};
  auto letters = co_await all_unresolved(admin_, dead_letter_topic(topic, group), std::move(choice));
  if (letters.size() > limit) letters.resize(limit);
  co_return letters;
}

Task<DeadLetter> DeadLetters::show(std::string topic, std::string group, std::int32_t partition, std::int64_t offset) {
  const std::string queue = dead_letter_topic(topic, group);
  auto records = co_await admin_.read_range({.topic = queue, .partition = partition}, offset, offset + 1);
  if (records.empty() || records.front().offset != offset || resolved_offset(records.front())) {
    co_return Error::not_found("there is no dead letter at {}[{}]@{}", queue, partition, offset);
  }
  co_return co_await exhume(std::move(records.front()));
}

Task<std::vector<DeadLetter>> DeadLetters::selected(std::string topic, std::string group,
                                                    std::vector<DeadLetter> letters, DeadLetterSelection selection) {
  if (!selection.one) co_return letters;
  if (!letters.empty()) {
    if (selection.filter) std::erase_if(letters, std::not_fn(selection.filter));
    co_return letters;
  }
  const kafka::TopicPartition where{dead_letter_topic(topic, group), selection.one->partition};
  const Result<kafka::Watermarks> marks = co_await admin_.watermarks(where).result();
  const bool is_deleted = marks && selection.one->offset < marks->first;
  // Fails for a letter that has never existed.
  if (!is_deleted) (void)co_await show(topic, group, selection.one->partition, selection.one->offset);
  co_return Error::failed_precondition(
      "the dead letter at {}[{}]@{} was redriven or discarded already, or its event has a later letter",
      dead_letter_topic(topic, group), selection.one->partition, selection.one->offset);
}

Task<std::size_t> DeadLetters::redrive(std::string topic, std::string group, DeadLetterSelection selection) {
  internal::Resolutions resolutions(producer_, admin_, dead_letter_topic(topic, group), true);
  co_await resolutions.start();
  LetterCensus census;
  auto letters = co_await all_unresolved(admin_, dead_letter_topic(topic, group), choice_of(selection), &census);
  letters = co_await selected(topic, group, std::move(letters), selection);
  // With the letters that the filter leaves out, so that none of them is taken along as the rest of its key.
  std::map<std::string, std::size_t> left_of_key;
  if (!selection.one) left_of_key = std::move(census.unresolved_of_key);
  internal::OvertakenLetters overtaken;
  if (!selection.out_of_order)
    overtaken = co_await internal::find_overtaken(admin_, topic, &letters, &census.unhandled);
  internal::RedriveRouter router(admin_, topic, group, letters);
  internal::RetryTopic retries(producer_, admin_, topic, group);
  LetterSender sender(admin_, retries, router, resolutions, std::move(left_of_key), std::move(overtaken));
  const auto send = [&sender](std::vector<DeadLetter> batch) { return sender.send(std::move(batch)); };
  Result<> ended = co_await in_batches(std::move(letters), resolutions, send).result();
  if (ended) co_await delete_resolved(admin_, topic, group);
  if (ended) ended = sender.outcome();
  if (!ended) co_return std::move(ended).error().with_detail("redriven", std::to_string(sender.count()));
  co_return sender.count();
}

Task<std::size_t> DeadLetters::discard(std::string topic, std::string group, DeadLetterSelection selection) {
  internal::Resolutions resolutions(producer_, admin_, dead_letter_topic(topic, group), false);
  co_await resolutions.start();
  auto letters = co_await all_unresolved(admin_, dead_letter_topic(topic, group), choice_of(selection));
  letters = co_await selected(topic, group, std::move(letters), selection);
  internal::RedriveRouter router(admin_, topic, group, letters);
  internal::RetryTopic retries(producer_, admin_, topic, group);
  std::size_t count = 0;
  co_await in_batches(std::move(letters), resolutions, [&](std::vector<DeadLetter> batch) -> Task<> {
    std::vector<kafka::Record> resolved;
    for (const DeadLetter& letter : batch) {
      if (letter.death.key_held) {
        kafka::Record record = co_await router.route(discarded(letter));
        co_await retries.send(std::move(record));
      }
      resolved.push_back(resolution(letter, "discarded"));
    }
    co_await resolutions.write(std::move(resolved));
    count += batch.size();
  });
  co_await delete_resolved(admin_, topic, group);
  co_return count;
}

Task<> DeadLetters::release_key(std::string topic, std::string group, std::string key) {
  (void)co_await admin_.topic(topic);
  internal::RetryTopic retries(producer_, admin_, topic, group);
  co_await retries.send(key_release(std::move(topic), std::move(group), std::move(key)));
}

}  // namespace skerry::events
