// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/dead_letter_text.h"

#include <fmt/core.h>

#include "cmd/skerry/ctl/text_table.h"

#include "platform/operations/dead_letter_admin.h"
#include "platform/operations/message_view.h"
#include "platform/operations/printable_text.h"

namespace skerry::cmd {
namespace {

using events::DeadLetter;

std::string letter_time(events::Time time) {
  return platform::time_text(std::chrono::floor<std::chrono::milliseconds>(time));
}

std::string line(std::string_view name, std::string_view value) { return fmt::format("{:<10}{}\n", name, value); }

}  // namespace

std::string queues_text(const std::vector<events::DeadLetterQueue>& queues) {
  if (queues.empty()) return "no dead letters\n";
  TextTable table({"TOPIC", "GROUP", "LETTERS"});
  for (const auto& queue : queues) table.add({queue.topic, queue.group, std::to_string(queue.letters)});
  return table.text();
}

std::string letters_text(const std::vector<DeadLetter>& letters) {
  if (letters.empty()) return "no dead letters\n";
  TextTable table({"ID", "DIED", "REASON", "ATTEMPTS", "ORIGINAL", "TYPE", "KEY", "ERROR"});
  for (const DeadLetter& letter : letters) {
    table.add({platform::letter_id(letter.partition, letter.offset), letter_time(letter.death.died_at),
               std::string(events::dead_reason_name(letter.death.reason)), std::to_string(letter.death.attempts),
               letter.death.position.to_string(), platform::header_or_empty(letter.record, "ce_type"),
               platform::escaped_bytes(letter.record.key.value_or("")), letter.death.error});
  }
  return table.text();
}

std::string letter_text(const DeadLetter& letter) {
  const events::DeathCertificate& death = letter.death;
  std::string text = line("id", platform::letter_id(letter.partition, letter.offset));
  text += line("group", platform::one_line(death.group));
  text += line("reason", events::dead_reason_name(death.reason));
  text += line("error", platform::one_line(death.error));
  text += line("attempts", std::to_string(death.attempts));
  text += line("died", letter_time(death.died_at));
  text +=
      line("original", platform::one_line(death.position.to_string()) + ", " + platform::time_text(death.timestamp));
  text += line("key", letter.record.key ? platform::escaped_bytes(*letter.record.key) : "none");
  if (death.key_held)
    text +=
        line("holds", "its key: later events with this key are dead-lettered until this one is redriven or discarded");
  text += "headers\n";
  for (const kafka::Header& header : letter.record.headers) {
    text += fmt::format("  {} = {}\n", platform::one_line(header.name), platform::one_line(header.value));
  }
  if (letter.truncated) return text + line("value", "too large to store; redrive reads it from the original topic");
  if (!letter.record.value) return text + line("value", "none");
  text += line("value", fmt::format("{} bytes", letter.record.value->size()));
  text += fmt::format("  {}\n", platform::escaped_bytes(*letter.record.value));
  return text;
}

}  // namespace skerry::cmd
