// SPDX-License-Identifier: Apache-2.0
//
// DeadLetters lets operators list, redrive and discard the events that a group could not handle. The record format is
// in skerry/events/dead_letter.h, and the bus writes the letters in skerry/events/bus/dead_letter_writer.cc.
//
//   DeadLetters dead(producer, admin);
//   for (const DeadLetter& letter : co_await dead.list("shop.orders", "payment")) print(letter);
//   co_await dead.redrive("shop.orders", "payment", {});            // all letters, in order
//
// A redriven record goes to the group's retry topic, which is created on first use, so other readers of the original
// topic see nothing. Its attempt count starts over. A letter is refused if a later event of its key has overtaken it,
// unless the selection allows that.
//
// Kafka cannot delete individual records, so each decision is appended to the dead letter topic as a record with the
// header `dlq_resolved`. This works on any broker and with concurrent operators. Each redrive and discard then
// deletes what precedes the first unresolved letter, and what the group has read of its retry topic. That needs the
// permission Delete on both topics.
//
// A group discovers its new retry topic within about 5 s.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/events/dead_letter.h"

namespace skerry::kafka {
class Admin;
class Producer;
}  // namespace skerry::kafka

namespace skerry::events {

/// One dead letter topic.
struct DeadLetterQueue {
  std::string topic;
  std::string group;
  /// The number of letters that are neither redriven nor discarded.
  std::int64_t letters = 0;
};

/// Selects one dead letter or, by default, all unresolved ones.
struct DeadLetterSelection {
  struct One {
    std::int32_t partition = 0;
    std::int64_t offset = 0;
  };
  std::optional<One> one = {};
  /// If set, only the letters for which it returns true.
  std::function<bool(const DeadLetter&)> filter = nullptr;
  /// Also redrives letters whose key has gone on. The handler then gets an old event after a newer one.
  bool out_of_order = false;
};

/// The default limit of list().
inline constexpr std::size_t kMaxListedDeadLetters = 1'000;
/// How many bytes of values list() returns.
inline constexpr std::size_t kMaxListedDeadLetterBytes = std::size_t{16} << 20;

/// Thread-safe. The producer and the admin client must outlive this object.
class DeadLetters {
 public:
  DeadLetters(kafka::Producer& producer, kafka::Admin& admin) : producer_(producer), admin_(admin) {}
  DeadLetters(const DeadLetters&) = delete;
  DeadLetters& operator=(const DeadLetters&) = delete;

  /// Returns the existing dead letter queues.
  Task<std::vector<DeadLetterQueue>> queues();
  /// Returns the first `limit` unresolved dead letters of a topic and group, sorted by partition and offset. Empty if
  /// there has never been one. A `filter` chooses among them. The letters that exceed kMaxListedDeadLetterBytes are
  /// marked as truncated and lack their value, which show() returns.
  Task<std::vector<DeadLetter>> list(std::string topic, std::string group, std::size_t limit = kMaxListedDeadLetters,
                                     std::function<bool(const DeadLetter&)> filter = nullptr);
  /// Returns one dead letter, unless it has been deleted. Errors: NOT_FOUND.
  Task<DeadLetter> show(std::string topic, std::string group, std::int32_t partition, std::int64_t offset);

  /// Sends the selected letters back, in order within each partition, and returns their number. If the call is
  /// interrupted, the next call may resend some; they keep their ids, so inboxes drop the duplicates. A truncated
  /// letter is reread from its original topic. Errors: NOT_FOUND; FAILED_PRECONDITION if the letter is already
  /// resolved, was overtaken, or is truncated and the original is gone, in which case the letters of other keys are
  /// sent all the same; ABORTED if another call is sending the same letters.
  ///
  /// A key that added partitions have moved is followed, if the producers' partitioner is a known one. Its letters are
  /// refused while its former partition has unfinished events of it. The retry topic's size limit is raised as needed.
  Task<std::size_t> redrive(std::string topic, std::string group, DeadLetterSelection selection);
  /// Marks the selected letters as resolved and returns their number. Subscribers that hold the key are notified
  /// through the retry topic. Errors: see redrive().
  Task<std::size_t> discard(std::string topic, std::string group, DeadLetterSelection selection);
  /// Tells the group, through its retry topic, to stop holding the key (AfterDeadLetter::kHoldKey). The key's dead
  /// letters stay unresolved, so later events overtake them. NOT_FOUND for an unknown topic.
  Task<> release_key(std::string topic, std::string group, std::string key);

 private:
  Task<std::vector<DeadLetter>> selected(std::string topic, std::string group, std::vector<DeadLetter> letters,
                                         DeadLetterSelection selection);

  kafka::Producer& producer_;
  kafka::Admin& admin_;
};

}  // namespace skerry::events
