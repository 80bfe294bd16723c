// SPDX-License-Identifier: Apache-2.0
//
// Access to simdjson's parsed document, its tape, for json_mapping.cc. A JsonNode is an element of the tape. Kept
// separate because simdjson's header is large.
#pragma once

#include <boost/json/value.hpp>
#include <simdjson.h>

#include <bit>

#include "skerry/base/json_mapping.h"

namespace skerry::internal {

inline simdjson::dom::element element_of(const JsonNode& node) { return std::bit_cast<simdjson::dom::element>(node); }
inline JsonNode node_of(const simdjson::dom::element& element) { return std::bit_cast<JsonNode>(element); }

/// Returns a copy that does not refer to the input text.
boost::json::value document_of(const simdjson::dom::element& element);

}  // namespace skerry::internal
