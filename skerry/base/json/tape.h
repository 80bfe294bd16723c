// SPDX-License-Identifier: Apache-2.0
//
// Access to simdjson's parsed document, its tape, for json_mapping.cc. A JsonNode is an element of the tape. Kept
// separate because simdjson's header is large.
#pragma once

#include <boost/json/value.hpp>
#include <simdjson.h>

#include <bit>
#include <cstddef>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/base/json_mapping.h"

namespace skerry::internal {

inline simdjson::dom::element element_of(const JsonNode& node) { return std::bit_cast<simdjson::dom::element>(node); }
inline JsonNode node_of(const simdjson::dom::element& element) { return std::bit_cast<JsonNode>(element); }

/// Returns a copy that does not refer to the input text.
boost::json::value document_of(const simdjson::dom::element& element);

/// The numbers of a document as they were written, which the tape does not keep. The first call scans the text.
class NumberTexts {
 public:
  /// `text` is valid JSON, and has the numbers of `root` in the same order.
  NumberTexts(std::string_view text, simdjson::dom::element root) : rest_(text), root_(root) {}
  std::string_view of(JsonNode number);

 private:
  void collect(simdjson::dom::element value);
  std::string_view take_number();

  std::string_view rest_;
  simdjson::dom::element root_;
  /// By their position on the tape.
  std::vector<std::pair<std::size_t, std::string_view>> texts_;
};

}  // namespace skerry::internal
