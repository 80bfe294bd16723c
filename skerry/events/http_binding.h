// SPDX-License-Identifier: Apache-2.0
//
// The CloudEvents 1.0 HTTP binding and JSON format, for events of any producer. An Envelope keeps every attribute and
// the data's exact bytes, so an event can pass between HTTP and Kafka unchanged. Does no I/O. Link skerry::events_http.
// https://github.com/cloudevents/spec/blob/v1.0.2/cloudevents/bindings/http-protocol-binding.md
//
//   std::string body = co_await request.body.read_all(events::kMaxEventBytes);
//   for (events::Envelope& event : co_await events::decode_http(request.headers, std::move(body))) {
//     co_await producer.send(events::envelope_record(std::move(event), "orders"));
//   }
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/http/headers.h"
#include "skerry/kafka/record.h"

namespace skerry::events {

inline constexpr std::size_t kMaxEnvelopeAttributes = 64;
inline constexpr std::size_t kMaxBatchEvents = 1000;

/// A CloudEvent with any extensions and any content type.
struct Envelope {
  /// By name, such as "id" or "datacontenttype". Integers and booleans have their canonical text.
  std::map<std::string, std::string, std::less<>> attributes;
  std::string data = {};

  /// The attribute's value, or an empty string. Valid until the attribute changes.
  std::string_view get(std::string_view name) const;

  friend bool operator==(const Envelope&, const Envelope&) = default;
};

/// Where the attributes travel: in `ce-` headers, or with the data in one JSON document.
enum class ContentMode : std::uint8_t { kBinary, kStructured };

/// Fails with INVALID_ARGUMENT, naming the attribute, unless specversion is 1.0, id, source and type are set, time is
/// valid, and all names and values are valid and within their limits.
Result<> check(const Envelope& event);

/// Whether the headers announce an event or a batch, valid or not.
bool is_http_event(const http::Headers& headers);

/// Decodes a request or a response in binary, structured or batched mode. Fails with INVALID_ARGUMENT if any event is
/// invalid. The error has the status 415 for a format other than JSON, and 413 for more than kMaxBatchEvents.
Result<std::vector<Envelope>> decode_http(const http::Headers& headers, std::string body);

/// Adds the event's headers and returns the body. Precondition: check(event) succeeds.
std::string encode_http(Envelope event, ContentMode mode, http::Headers& headers);

/// Returns a binary-mode record. Its key is the attribute `partitionkey`, or else `subject`.
kafka::Record envelope_record(Envelope event, std::string topic);

/// Reads a record in binary or structured mode; its key becomes `partitionkey`. A record without CloudEvents headers
/// gets the type "skerry.kafka.record", the source "kafka:TOPIC" and its position as id. Errors: those of check().
Result<Envelope> record_envelope(const kafka::Record& record);

}  // namespace skerry::events
