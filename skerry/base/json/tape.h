// SPDX-License-Identifier: Apache-2.0
//
// Access to simdjson's parsed document, its tape, for json_mapping.cc. A JsonNode is an element of the tape. Kept
// separate because simdjson's header is large.
#pragma once

#include <boost/json/value.hpp>
#include <simdjson.h>

#include <bit>
#include <cstddef>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/base/json.h"

namespace skerry::internal {

inline simdjson::dom::element element_of(const JsonNode& node) { return std::bit_cast<simdjson::dom::element>(node); }
inline JsonNode node_of(const simdjson::dom::element& element) { return std::bit_cast<JsonNode>(element); }

/// Returns a copy that does not refer to the input text.
boost::json::value document_of(const simdjson::dom::element& element);

/// Whether the options are those for stored data, which may be older or newer than its struct.
inline bool reads_stored_data(const JsonOptions& options) { return !options.check_rules || !options.require_members; }

/// What JsonPlace::options refers to: the caller's options, and what the read has found out so far.
struct JsonReading : JsonOptions {
  /// In stored data, the first key of each object that its struct does not know, by the object's position on the tape.
  mutable std::map<std::size_t, std::string_view> unknown_keys = {};
};

inline const JsonReading& reading_of(const JsonPlace& place) { return static_cast<const JsonReading&>(place.options); }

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
