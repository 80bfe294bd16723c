// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/dead_letter.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "skerry/base/internal/number.h"
#include "skerry/events/dead_letters/letter_format.h"
#include "skerry/telemetry/attribute.h"

namespace skerry::events {
namespace {

constexpr std::string_view kDeathHeaders[] = {
    "dlq_reason",    "dlq_error", "dlq_attempts", "dlq_topic",    "dlq_partition", "dlq_offset",
    "dlq_timestamp", "dlq_group", "dlq_died_at",  "dlq_key_held", "dlq_redrive",   "dlq_truncated",
};
// In the order of DeadReason.
constexpr std::string_view kReasons[] = {"not-an-event", "unknown-type", "failed", "permanent", "held"};
constexpr std::string_view kRedriveActions[] = {"handle", "discard"};

template <class N>
std::optional<N> parse_non_negative(std::string_view text) {
  const std::optional<N> number = parse_number<N>(text);
  return number < 0 ? std::nullopt : number;
}

/// Reads a record's `dlq_` headers and tracks missing or malformed ones.
class DeathHeaders {
 public:
  explicit DeathHeaders(const kafka::Record& record) : record_(record) {}

  std::string text(std::string_view name) {
    const std::string* value = record_.header(name);
    if (value == nullptr) broken_ = name;
    return value == nullptr ? std::string() : *value;
  }
  template <class T>
  T parsed(std::string_view name, std::optional<T> (*parse)(std::string_view)) {
    const std::optional<T> value = parse(text(name));
    if (!value) broken_ = name;
    return value.value_or(T());
  }
  RecordPosition position() {
    return {.topic = text("dlq_topic"),
            .partition = parsed("dlq_partition", &parse_non_negative<std::int32_t>),
            .offset = parsed("dlq_offset", &parse_non_negative<std::int64_t>)};
  }
  Result<> check() const {
    if (broken_.empty()) return {};
    return fail(Error::invalid_argument("{} is not a dead letter: the header {} is missing or malformed",
                                        position_of(record_).to_string(), broken_));
  }

 private:
  const kafka::Record& record_;
  std::string_view broken_;
};

void add(kafka::Record& record, std::string_view name, std::string value) {
  record.headers.push_back({.name = std::string(name), .value = std::move(value)});
}

void add_position(kafka::Record& record, const RecordPosition& position) {
  add(record, "dlq_topic", position.topic);
  add(record, "dlq_partition", std::to_string(position.partition));
  add(record, "dlq_offset", std::to_string(position.offset));
}

bool is_death_header(const kafka::Header& header) {
  return std::ranges::find(kDeathHeaders, header.name) != std::end(kDeathHeaders) ||
         header.name == internal::kRedriveRestHeader;
}

void drop_death_headers(kafka::Record& record) { std::erase_if(record.headers, is_death_header); }

kafka::Record sent_back(const DeadLetter& letter, Redrive::Action action) {
  kafka::Record record = letter.record;
  drop_death_headers(record);
  record.topic = letter.death.position.topic;
  record.partition = letter.death.position.partition;
  record.timestamp = {};  // with the original timestamp, retention would delete it before it is read
  add(record, "dlq_redrive", std::string(kRedriveActions[static_cast<std::size_t>(action)]));
  add(record, "dlq_group", letter.death.group);
  add_position(record, letter.death.position);
  add(record, "dlq_timestamp", internal::format_record_time(letter.death.timestamp));
  return record;
}

std::string escaped_group(std::string_view group) {
  constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
  std::string escaped;
  for (const char c : group) {
    escaped += kAllowed.contains(c) ? std::string(1, c) : fmt::format("-{:02X}", static_cast<unsigned char>(c));
  }
  return escaped;
}

}  // namespace

std::string RecordPosition::to_string() const { return fmt::format("{}[{}]@{}", topic, partition, offset); }

RecordPosition position_of(const kafka::Record& record) {
  return {.topic = record.topic, .partition = record.partition.value_or(0), .offset = record.offset};
}

std::string_view dead_reason_name(DeadReason reason) { return kReasons[static_cast<std::size_t>(reason)]; }

std::optional<DeadReason> parse_dead_reason(std::string_view name) {
  const auto found = std::ranges::find(kReasons, name);
  if (found == std::end(kReasons)) return std::nullopt;
  return static_cast<DeadReason>(found - std::begin(kReasons));
}

std::string dead_letter_topic(std::string_view topic, std::string_view group) {
  return fmt::format("{}.{}.dlq", topic, escaped_group(group));
}

// Two characters longer than the dead letter topic, so the longest valid names lose the end of the suffix.
std::string retry_topic(std::string_view topic, std::string_view group) {
  constexpr std::size_t kMaxNameBytes = 249;
  return fmt::format("{}.{}.retry", topic, escaped_group(group)).substr(0, kMaxNameBytes);
}

kafka::Record bury(kafka::Record record, const DeathCertificate& death) {
  drop_death_headers(record);
  record.topic = dead_letter_topic(death.position.topic, death.group);
  record.partition.reset();
  record.offset = -1;
  record.timestamp = {};
  add(record, "dlq_reason", std::string(dead_reason_name(death.reason)));
  add(record, "dlq_error", telemetry::bounded_text(death.error, kMaxDeathErrorBytes));
  add(record, "dlq_attempts", std::to_string(death.attempts));
  add_position(record, death.position);
  add(record, "dlq_timestamp", internal::format_record_time(death.timestamp));
  add(record, "dlq_group", death.group);
  add(record, "dlq_died_at", format_time(death.died_at));
  if (death.key_held) add(record, "dlq_key_held", "true");
  return record;
}

Result<DeadLetter> exhume(kafka::Record record) {
  DeathHeaders headers(record);
  const std::string reason = headers.text("dlq_reason");
  DeadLetter letter{.partition = record.partition.value_or(0), .offset = record.offset, .death = {}, .record = {}};
  letter.death.reason = parse_dead_reason(reason).value_or(DeadReason::kFailed);
  letter.death.error = telemetry::bounded_text(headers.text("dlq_error"), kMaxDeathErrorBytes);
  letter.death.attempts = headers.parsed("dlq_attempts", &parse_non_negative<std::uint32_t>);
  letter.death.position = headers.position();
  letter.death.timestamp = headers.parsed("dlq_timestamp", &internal::parse_record_time);
  letter.death.group = headers.text("dlq_group");
  letter.death.died_at = headers.parsed("dlq_died_at", &parse_time);
  letter.death.key_held = record.header("dlq_key_held") != nullptr;
  letter.truncated = record.header("dlq_truncated") != nullptr;
  if (Result<> checked = headers.check(); !checked) return fail(std::move(checked));
  drop_death_headers(record);
  record.topic = letter.death.position.topic;
  record.partition = letter.death.position.partition;
  record.offset = letter.death.position.offset;
  record.timestamp = letter.death.timestamp;
  letter.record = std::move(record);
  return letter;
}

kafka::Record truncate_letter(kafka::Record letter) {
  std::size_t room = kMaxTruncatedBytes;
  const auto fits = [&room](std::size_t bytes) {
    if (bytes > room) return false;
    room -= bytes;
    return true;
  };
  letter.value.reset();
  // A held key is needed to release the hold.
  if (letter.key && !fits(letter.key->size()) && letter.header("dlq_key_held") == nullptr) letter.key.reset();
  std::erase_if(letter.headers, [&](const kafka::Header& header) {
    return !is_death_header(header) && !fits(header.name.size() + header.value.size() + 1);
  });
  add(letter, "dlq_truncated", "true");
  return letter;
}

kafka::Record redriven(const DeadLetter& letter) { return sent_back(letter, Redrive::Action::kHandle); }

kafka::Record discarded(const DeadLetter& letter) {
  kafka::Record record = sent_back(letter, Redrive::Action::kDiscard);
  record.value = "";
  return record;
}

kafka::Record key_release(std::string topic, std::string group, std::string key) {
  DeadLetter letter;
  letter.death.position = {.topic = std::move(topic), .offset = kAllLettersOfKey};
  letter.death.group = std::move(group);
  letter.record.key = std::move(key);
  kafka::Record record = discarded(letter);
  record.partition.reset();  // the key decides
  return record;
}

Result<std::optional<Redrive>> redrive_of(const kafka::Record& record) {
  const std::string* action = record.header("dlq_redrive");
  if (action == nullptr) return std::nullopt;
  const auto known = std::ranges::find(kRedriveActions, *action);
  DeathHeaders headers(record);
  Redrive redrive{.action = {}, .group = headers.text("dlq_group"), .died = headers.position()};
  if (Result<> checked = headers.check(); !checked) return fail(std::move(checked));
  if (known == std::end(kRedriveActions)) {
    return fail(Error::invalid_argument("dlq_redrive must be \"handle\" or \"discard\""));
  }
  redrive.action = static_cast<Redrive::Action>(known - std::begin(kRedriveActions));
  return redrive;
}

kafka::Record resolution(const DeadLetter& letter, std::string_view how) {
  kafka::Record record;
  record.topic = dead_letter_topic(letter.death.position.topic, letter.death.group);
  record.partition = letter.partition;
  record.key = letter.record.key;
  record.value = "";
  add(record, "dlq_resolved", std::to_string(letter.offset));
  add(record, "dlq_resolution", std::string(how));
  return record;
}

std::optional<std::int64_t> resolved_offset(const kafka::Record& record) {
  const std::string* offset = record.header("dlq_resolved");
  return offset == nullptr ? std::nullopt : parse_non_negative<std::int64_t>(*offset);
}

}  // namespace skerry::events
