// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/waiting_view.h"

#include <boost/json/value.hpp>

#include "platform/operations/printable_text.h"
#include "skerry/base/encoding.h"
#include "skerry/base/internal/number.h"

namespace skerry::platform {

std::string waiting_time_text(const events::internal::WaitingEvent& event) {
  if (!event.time_ms) return "";
  return *event.time_ms == 0 ? "now" : time_text(skerry::kafka::Timestamp(std::chrono::milliseconds(*event.time_ms)));
}

boost::json::object waiting_json(events::internal::WaitingPlace place, const events::internal::WaitingEvent& event,
                                 const grpc::RemoteType* type) {
  using events::internal::WaitingPlace;
  const std::optional<skerry::kafka::Record> record = event.record();
  boost::json::object json{{"id", event.id}, {"corrupt", !record}};
  if (const auto number = parse_number(event.id)) json["id"] = *number;
  const bool is_unsent = place == WaitingPlace::kOutbox || place == WaitingPlace::kTasks;
  if (event.time_ms) json[is_unsent ? "created_at" : "due_at"] = waiting_time_text(event);
  if (place == WaitingPlace::kScheduled) json["name"] = event.name;
  if (place == WaitingPlace::kRetries || place == WaitingPlace::kTasks) {
    json[place == WaitingPlace::kTasks ? "queue" : "group"] = event.name;
    json["attempts"] = event.attempts;
  }
  if (!record) return json;
  boost::json::object headers;
  for (const skerry::kafka::Header& header : record->headers) headers[one_line(header.name)] = one_line(header.value);
  json["topic"] = record->topic;
  json["bytes"] = event.bytes;
  json["headers"] = std::move(headers);
  if (record->key && is_plain_text(*record->key)) json["key"] = *record->key;
  if (record->key) json["key_base64"] = base64_encode(*record->key);
  if (record->value) json["value_base64"] = base64_encode(*record->value);
  if (event.value_omitted) json["value_omitted"] = true;
  add_event_fields(json, *record, type);
  return json;
}

}  // namespace skerry::platform
