// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/watch/event_audit.h"

#include <algorithm>
#include <utility>

#include "skerry/async/internal/running_task.h"
#include "skerry/events/stored_record.pb.h"

namespace skerry::platform::simulator {
namespace {

constexpr std::string_view kIdHeader = "ce_id";

// Only the groups of an event bus report their handling, in spans.
bool is_subscriber(const Member& member, const std::string& topic) {
  return !member.options.optional_topics.empty() && std::ranges::count(member.options.topics, topic) > 0;
}

}  // namespace

EventAudit::EventAudit(Stage& stage, Broker& broker) : stage_(stage), broker_(broker) {
  broker.on_record([this](const kafka::Record& record) { note_stored(record); });
}

void EventAudit::note_published(const Node& node, const std::string& stored) {
  events::storage::StoredRecord record;
  if (!record.ParseFromString(stored)) return;
  for (const auto& header : record.headers()) {
    if (header.name() == kIdHeader)
      unsent_[header.value()] = {fmt::format("{} to {}", node.name, record.topic()), system_now()};
  }
}

void EventAudit::note_stored(const kafka::Record& record) {
  if (!std::exchange(has_seen_record_, true)) stage_.remark("A model stood in for Kafka.");
  const std::string* error = record.header(record.topic.ends_with(".dead") ? "skerry-error" : "dlq_error");
  if (error != nullptr) stage_.violate(Check::kNoDeadLetters, fmt::format("{} got a letter: {}", record.topic, *error));
  const std::string* id = record.header(kIdHeader);
  if (id == nullptr) return;
  if (const std::string* group = record.header("dlq_group")) handled_.emplace(*group, *id);
  unsent_.erase(*id);
  stored_.push_back(&record);
}

void EventAudit::note_attempt(const Node& node, const std::string& group, const std::string& event, bool is_final) {
  Handling& handling = handlings_[{node.machine->name, event}];
  ++handling.attempts[node.name];
  handling.groups.insert(group);
  if (is_final) handled_.emplace(group, event);
}

std::string EventAudit::current_event() {
  const std::string_view handles = skerry::internal::running_request_method();
  if (handles == "task") return tasks_of_trace(telemetry::current_span().trace_id);
  // The baggage also travels with the handler's calls and sagas.
  if (handles != "event") return {};
  return std::string(telemetry::current_baggage().find("causationid").value_or(""));
}

Effect EventAudit::effect_of(const Node& node, std::string event, std::string statement) {
  const int attempts = handlings_[{node.machine->name, event}].attempts[node.name];
  return {std::move(event), std::move(statement), fmt::format("{} {} {}", node.name, node.life, attempts)};
}

bool EventAudit::is_repeat(const Node& node, const Effect& effect) const {
  const auto& effects = handlings_.at({node.machine->name, effect.event}).effects;
  const auto earlier = effects.find(effect.statement);
  return earlier != effects.end() && earlier->second != std::set{effect.delivery};
}

void EventAudit::note_fruitless(const Node& node, const Effect& effect) {
  handlings_[{node.machine->name, effect.event}].effects.try_emplace(effect.statement);
}

void EventAudit::note_committed(const Node& node, const Effect& effect) {
  Handling& handling = handlings_[{node.machine->name, effect.event}];
  auto& deliveries = handling.effects[effect.statement];
  if (deliveries.empty() || !effect.changes.empty()) deliveries.insert(effect.delivery);
  for (const auto& [row, count] : effect.changes) handling.repeated[row] += count;
  std::erase_if(handling.repeated, [](const auto& row) { return row.second == 0; });
}

void EventAudit::check_arrival(const kafka::Record& record) const {
  const std::string& id = *record.header(kIdHeader);
  for (const auto& [name, group] : broker_.groups()) {
    if (group.members.empty() || !is_subscriber(*group.members.front(), record.topic)) continue;
    if (handled_.contains({name, id})) continue;
    stage_.violate(Check::kEventsArrive,
                   fmt::format("the group {} has passed the event {} at offset {} of {} without handling it", name, id,
                               record.offset, kafka::to_string(record.where())));
  }
}

void EventAudit::check() {
  for (const auto& [id, event] : std::exchange(unsent_, {})) {
    if (!stage_.is_overdue(event.second)) continue;
    stage_.violate(Check::kEventsArrive,
                   fmt::format("the event {} from {} left the outbox, but the broker never got it", id, event.first));
  }
  for (const kafka::Record* record : std::exchange(stored_, {})) {
    if (stage_.is_overdue(record->timestamp)) check_arrival(*record);
  }
  for (const auto& [key, handling] : std::exchange(handlings_, {})) {
    const bool is_task = key.second.starts_with(kTasksOfTrace);
    for (const auto& [statement, deliveries] : handling.effects) {
      if (handling.repeated.empty() || deliveries.size() <= std::max<std::size_t>(handling.groups.size(), 1)) continue;
      stage_.violate(Check::kEventsActOnce,
                     fmt::format("{} made this change {} times for {} {}:\n  {}\n{}", key.first, deliveries.size(),
                                 is_task ? "a task" : "the event", key.second, statement,
                                 is_task ? "A task may run again, so make its change idempotent."
                                         : "Let the handler take a sql::Transaction&, and make the change in it."));
    }
  }
}

}  // namespace skerry::platform::simulator
