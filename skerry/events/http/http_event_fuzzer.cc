// SPDX-License-Identifier: Apache-2.0
//
// Checks that any message accepted as an event can be sent on in both modes and through Kafka. The input is
// "name: value" header lines, an empty line, and the body.
#include <cstdint>
#include <string>
#include <string_view>

#include "skerry/base/check.h"
#include "skerry/events/http_binding.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  using namespace skerry::events;
  std::string_view text(reinterpret_cast<const char*>(bytes), size);
  skerry::http::Headers headers;
  while (text.contains('\n')) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(line.size() + 1);
    const std::size_t colon = line.find(':');
    if (colon == std::string_view::npos) break;
    (void)headers.add(line.substr(0, colon), line.substr(colon + 1));
  }
  for (const Envelope& event : decode_http(headers, std::string(text)).value_or(std::vector<Envelope>())) {
    SKERRY_CHECK(record_envelope(envelope_record(event, "topic")).value().data == event.data, "Kafka changed the data");
    // An implied content type is one more attribute.
    if (event.attributes.size() == kMaxEnvelopeAttributes) continue;
    for (const ContentMode mode : {ContentMode::kBinary, ContentMode::kStructured}) {
      skerry::http::Headers sent;
      const std::string body = encode_http(event, mode, sent);
      // Data that is itself a structured event would be read as one.
      if (mode == ContentMode::kBinary) sent.remove("content-type");
      const auto again = decode_http(sent, body);
      SKERRY_CHECK(again && again->size() == 1, "an encoded event was refused");
      SKERRY_CHECK(again->front().get("id") == event.get("id"), "the id changed");
      SKERRY_CHECK(event.data.contains(again->front().data), "the data changed");
    }
  }
  return 0;
}
