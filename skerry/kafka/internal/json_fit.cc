// SPDX-License-Identifier: Apache-2.0
#include "skerry/kafka/internal/json_fit.h"

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "skerry/base/json.h"

namespace skerry::kafka::internal {
namespace {

/// A wrapper around the real data. Its other fields, such as "id" or "source", may well be known to the type.
struct KnownEnvelope {
  std::string_view mark;
  std::string_view content;
  std::string_view name;
};
constexpr std::array<KnownEnvelope, 4> kKnownEnvelopes{{{"schema", "payload", "a Kafka Connect envelope"},
                                                        {"before", "after", "a Debezium envelope"},
                                                        {"specversion", "data", "a structured CloudEvent"},
                                                        {"specversion", "data_base64", "a structured CloudEvent"}}};

}  // namespace

std::optional<std::string> json_misfit(std::string_view json, const std::function<bool(std::string_view)>& is_known,
                                       Envelopes envelopes) {
  const auto mentioned = [json](const KnownEnvelope& envelope) { return json.contains(envelope.mark); };
  const bool suspect = envelopes == Envelopes::kRefused && std::ranges::any_of(kKnownEnvelopes, mentioned);
  // Spares most records a second parse.
  if (!suspect && json.starts_with("{\"") && is_known(json.substr(2, json.find('"', 2) - 2))) return std::nullopt;
  const Result<boost::json::value> document = parse_json_value(json);
  const boost::json::object* object = document ? document->if_object() : nullptr;
  if (object == nullptr || object->empty()) return std::nullopt;
  const auto has_unknown = [&](std::string_view key) { return object->contains(key) && !is_known(key); };
  for (const KnownEnvelope& envelope : kKnownEnvelopes) {
    if (envelopes != Envelopes::kRefused || !has_unknown(envelope.mark) || !has_unknown(envelope.content)) continue;
    return fmt::format("it is {} with the content in \"{}\"", envelope.name, envelope.content);
  }
  if (std::ranges::any_of(*object, [&](const auto& member) { return is_known(member.key()); })) return std::nullopt;
  const std::string_view first = object->begin()->key();
  return fmt::format("the type has none of its fields, such as \"{:.100}\"", first);
}

}  // namespace skerry::kafka::internal
