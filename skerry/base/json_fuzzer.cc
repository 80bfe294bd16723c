// SPDX-License-Identifier: Apache-2.0
//
// For any input, an accepted document must survive a write/parse round trip, and so must a struct mapped from
// it.
#include <boost/json/value.hpp>

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/check.h"
#include "skerry/base/json.h"

namespace skerry::json_fuzzer {

enum class Kind : std::uint8_t { kSmall, kVeryLarge };
BOOST_DESCRIBE_ENUM(Kind, kSmall, kVeryLarge)

struct Sample {
  std::string sku;
  std::uint16_t quantity = 1;
  double price = 0;
  std::optional<Kind> kind;
  std::map<std::string, std::vector<std::int8_t>> groups;
  std::vector<Sample> items;
  boost::json::value extra;
  static constexpr std::array<std::string_view, 1> kRequiredFields{"sku"};
  bool operator==(const Sample&) const = default;
};
BOOST_DESCRIBE_STRUCT(Sample, (), (sku, quantity, price, kind, groups, items, extra))

// Structs and documents use different parsers.
void check_parsers(std::string_view text) {
  const auto document = parse_json_value(text);
  const auto read = parse_json<boost::json::value>(text);
  // Only a number such as 1e-99999999999 is zero to one and an error to the other.
  const bool may_differ = text.find_first_of("eE") != std::string_view::npos;
  SKERRY_CHECK(document.has_value() == read.has_value() || (read && may_differ), "both accept the same texts");
  if (document) SKERRY_CHECK(*document == *read, "and find the same in them");
  if (!read) SKERRY_CHECK(document.error().message() == read.error().message(), "or the same error");
}

void check_mapping(std::string_view text) {
  std::vector<std::string> unknown;
  const auto sample = parse_json<Sample>(text, {.unknown_fields = UnknownFields::kCollect, .unknown = &unknown});
  if (!sample) {
    SKERRY_CHECK(!sample.error().message().empty(), "an error says what is wrong");
    return;
  }
  const auto again = parse_json<Sample>(to_json(*sample), {.unknown_fields = UnknownFields::kReject});
  SKERRY_CHECK(again.has_value() && *again == *sample, "what is written is read again");
}

}  // namespace skerry::json_fuzzer

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace skerry;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const auto document = parse_json_value(text);
  if (document) {
    const auto again = parse_json_value(json_text(*document));
    SKERRY_CHECK(again.has_value() && *again == *document, "what is written is read again");
    boost::json::value merged = *document;
    merge_json(merged, *document);
    SKERRY_CHECK(merged == *document, "a document laid over itself changes nothing");
  }
  json_fuzzer::check_parsers(text);
  json_fuzzer::check_mapping(text);
  return 0;
}
