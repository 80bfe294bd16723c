// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/dead_letters/letter_format.h"

#include <fmt/core.h>

#include <charconv>
#include <limits>
#include <utility>

#include "skerry/base/encoding.h"

namespace skerry::events::internal {
namespace {

constexpr std::string_view kResolvedEventHeader = "dlq_resolved_event";

}  // namespace

void redrive_rest(kafka::Record& record) { record.headers.push_back({std::string(kRedriveRestHeader), "all"}); }

bool redrives_rest(const kafka::Record& record) { return record.header(kRedriveRestHeader) != nullptr; }

kafka::Record held_copy(kafka::Record record, const DeathCertificate& death) {
  kafka::Record copy = redriven({.death = death, .record = std::move(record)});
  copy.timestamp = death.timestamp;
  copy.headers.push_back({std::string(kRedriveRestHeader), "copy"});
  return copy;
}

bool is_held_copy(const kafka::Record& record) {
  const std::string* origin = record.header(kRedriveRestHeader);
  return origin != nullptr && *origin == "copy";
}

std::string format_record_time(kafka::Timestamp timestamp) {
  constexpr kafka::Timestamp kEndOfDates{std::chrono::sys_days(std::chrono::year(2262) / 1 / 1)};
  if (timestamp >= kafka::Timestamp() && timestamp < kEndOfDates) return format_time(timestamp);
  return std::to_string(timestamp.time_since_epoch().count());
}

std::optional<kafka::Timestamp> parse_record_time(std::string_view text) {
  if (const std::optional<Time> time = parse_time(text)) return std::chrono::floor<std::chrono::milliseconds>(*time);
  std::int64_t ms = 0;
  const auto [stop, error] = std::from_chars(text.data(), text.data() + text.size(), ms);
  if (error != std::errc()) return std::nullopt;
  if (stop == text.data() + text.size()) return kafka::Timestamp(std::chrono::milliseconds(ms));
  // Older versions wrote a wrong date for such a timestamp. The letter is still needed.
  return text.ends_with('Z') ? std::optional(kafka::Timestamp()) : std::nullopt;
}

std::string event_name(const kafka::Record& original) {
  return fmt::format("{} {} {} {:08x}", original.partition.value_or(0), original.offset,
                     original.timestamp.time_since_epoch().count(), crc32c(original.key.value_or("")));
}

// A reader that knows only offsets sees the resolution of a letter that does not exist.
kafka::Record event_resolution(const kafka::Record& original, std::string_view group, std::string_view how) {
  DeadLetter letter;
  letter.offset = std::numeric_limits<std::int64_t>::max();
  letter.death.position = position_of(original);
  letter.death.group = group;
  letter.record.key = original.key;
  kafka::Record record = resolution(letter, how);
  record.partition.reset();  // the key decides, as it did for the letter
  record.headers.push_back({std::string(kResolvedEventHeader), event_name(original)});
  return record;
}

const std::string* resolved_event(const kafka::Record& record) { return record.header(kResolvedEventHeader); }

}  // namespace skerry::events::internal
