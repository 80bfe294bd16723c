// SPDX-License-Identifier: Apache-2.0
//
// The record format of dead letters. A dead letter is a record that a group could not handle. It is stored in the topic
// `{topic}.{group}.dlq` with its original key, value and headers, plus these headers:
//
//   dlq_reason, dlq_error, dlq_attempts                  why handling failed, and after how many attempts
//   dlq_topic, dlq_partition, dlq_offset, dlq_timestamp  the original record
//   dlq_group, dlq_died_at                               which group gave up, and when
//   dlq_key_held                                         whether later events with the same key are held
//
// This file does no I/O. The bus writes dead letters in skerry/events/bus/dead_letter_writer.cc. To list, redrive or
// discard them, use skerry/events/dead_letters.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/events/cloud_event.h"
#include "skerry/kafka/record.h"

namespace skerry::events {

/// The position of a record in Kafka.
struct RecordPosition {
  std::string topic;
  std::int32_t partition = 0;
  std::int64_t offset = 0;

  /// Formats the position as "orders[3]@1042".
  std::string to_string() const;
  friend auto operator<=>(const RecordPosition&, const RecordPosition&) = default;
};

RecordPosition position_of(const kafka::Record& record);

/// Why an event became a dead letter.
enum class DeadReason : std::uint8_t {
  kNotAnEvent,   ///< The record is not a CloudEvent, or its data cannot be parsed as its type.
  kUnknownType,  ///< The group has no handler for the type.
  kFailed,       ///< Every attempt failed.
  kPermanent,    ///< The handler failed with a non-retryable error.
  kHeld,         ///< An earlier event with the same key is a dead letter (AfterDeadLetter::kHoldKey).
};

/// Returns "not-an-event", "unknown-type", "failed", "permanent" or "held".
std::string_view dead_reason_name(DeadReason reason);
std::optional<DeadReason> parse_dead_reason(std::string_view name);

/// Returns "{topic}.{group}.dlq". A byte of the group that topic names do not allow becomes "-" and two hex digits.
std::string dead_letter_topic(std::string_view topic, std::string_view group);

/// Returns "{topic}.{group}.retry", escaped likewise: the topic that carries redrives, discards and replay requests to
/// one group.
std::string retry_topic(std::string_view topic, std::string_view group);

/// The failure details stored with a dead letter.
struct DeathCertificate {
  DeadReason reason = DeadReason::kFailed;
  /// The last attempt's error, as text.
  std::string error;
  std::uint32_t attempts = 0;
  RecordPosition position;
  /// The timestamp of the original record.
  kafka::Timestamp timestamp;
  std::string group;
  /// When the record became a dead letter.
  Time died_at;
  /// Later events with the same key become dead letters until this one is redriven or discarded.
  bool key_held = false;

  friend bool operator==(const DeathCertificate&, const DeathCertificate&) = default;
};

struct DeadLetter {
  /// The position in the dead letter topic, which identifies the letter for show, redrive and discard.
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  DeathCertificate death;
  /// The original record.
  kafka::Record record;
  /// The record was too large for the dead letter topic: `record` lacks the value, and possibly headers and the key.
  bool truncated = false;
};

/// Error text is truncated to this size.
inline constexpr std::size_t kMaxDeathErrorBytes = 4096;

/// ProducerOptions::max_record_bytes for writing and redriving dead letters. Other producers' records can be larger
/// than any event of this library, so this is high enough to leave the decision to the broker.
inline constexpr std::size_t kMaxDeadLetterBytes = std::size_t{32} << 20;
/// Bytes of the original key and headers that a truncated dead letter keeps.
inline constexpr std::size_t kMaxTruncatedBytes = 4096;

/// Encodes a dead letter as a record for dead_letter_topic().
kafka::Record bury(kafka::Record record, const DeathCertificate& death);
/// Decodes a result of bury(). Errors: INVALID_ARGUMENT if the record is not a dead letter.
Result<DeadLetter> exhume(kafka::Record record);
/// Shrinks a result of bury() that the broker refused as too large, and marks it with the header `dlq_truncated`.
kafka::Record truncate_letter(kafka::Record letter);

/// The instruction to subscribers that a redrive, discard or key release record carries.
struct Redrive {
  enum class Action : std::uint8_t {
    kHandle,   ///< Handle the event again.
    kDiscard,  ///< The letter was discarded and no longer holds its key.
  };
  Action action = Action::kHandle;
  /// The target group. Other groups skip the record.
  std::string group;
  /// The position at which the event most recently failed.
  RecordPosition died;

  friend bool operator==(const Redrive&, const Redrive&) = default;
};

/// Returns the record that sends the letter back. Like the results of discarded() and key_release(), it is addressed to
/// the original topic, where subscribers obey it but other readers see it too. DeadLetters sends it to retry_topic().
kafka::Record redriven(const DeadLetter& letter);
/// Returns the record that tells subscribers holding the letter's key that the letter was discarded.
kafka::Record discarded(const DeadLetter& letter);
/// The offset in Redrive::died that makes a discard apply to all dead letters with the record's key.
inline constexpr std::int64_t kAllLettersOfKey = std::numeric_limits<std::int64_t>::max();
/// Returns the record that tells a group to stop holding a key.
kafka::Record key_release(std::string topic, std::string group, std::string key);
/// Returns the record's instruction, or nullopt for an ordinary record. Errors: INVALID_ARGUMENT for malformed
/// `dlq_redrive` headers.
Result<std::optional<Redrive>> redrive_of(const kafka::Record& record);

/// Returns the record that marks the letter as resolved in its partition of the dead letter topic.
kafka::Record resolution(const DeadLetter& letter, std::string_view how);
/// Returns the offset of the letter that `record` resolves, or nullopt if it is not a resolution.
std::optional<std::int64_t> resolved_offset(const kafka::Record& record);

}  // namespace skerry::events
