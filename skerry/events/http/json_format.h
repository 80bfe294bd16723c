// SPDX-License-Identifier: Apache-2.0
//
// The CloudEvents JSON format. JSON data is copied as text, so numbers keep their precision and spelling.
// https://github.com/cloudevents/spec/blob/v1.0.2/cloudevents/formats/json-format.md
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "skerry/events/http_binding.h"

namespace skerry::events::internal {

/// Whether the text is one JSON document.
bool is_json_document(std::string_view text);

/// The results have passed check().
Result<Envelope> parse_json_event(std::string_view text);
Result<std::vector<Envelope>> parse_json_batch(std::string_view text);

std::string format_json_event(const Envelope& event);

}  // namespace skerry::events::internal
