// SPDX-License-Identifier: Apache-2.0
//
// What simdjson makes of a text, for the readers of json_mapping.cc. Nothing else includes this: simdjson's header is
// large. A JsonNode is an element of its tape. Internal to this folder.
#pragma once

#include <boost/json/value.hpp>
#include <simdjson.h>

#include <bit>

#include "skerry/base/json_mapping.h"

namespace skerry::internal {

inline simdjson::dom::element element_of(const JsonNode& node) { return std::bit_cast<simdjson::dom::element>(node); }
inline JsonNode node_of(const simdjson::dom::element& element) { return std::bit_cast<JsonNode>(element); }

/// A copy that needs the text no more.
boost::json::value document_of(const simdjson::dom::element& element);

}  // namespace skerry::internal
