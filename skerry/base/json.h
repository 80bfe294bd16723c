// SPDX-License-Identifier: Apache-2.0
//
// Converts between JSON and structs, for request bodies, configuration and registry values. Each struct needs one
// BOOST_DESCRIBE_STRUCT line. If a document does not match the struct, the error names the field. A missing key leaves
// the member's default. It is an error if the member has none, or if the struct lists the field as required; see
// docs/build/models.md.
//
//   struct Item {
//     std::string sku;
//     std::uint32_t quantity = 1;
//     static constexpr std::array<std::string_view, 1> kRequiredFields{"sku"};
//   };
//   BOOST_DESCRIBE_STRUCT(Item, (), (sku, quantity))
//
//   Result<Item> item = parse_json<Item>(R"({"sku":"pear","quantity":-1})");
//   // INVALID_ARGUMENT: quantity: expected an integer from 0 to 4294967295, got -1
//
// Type mapping:
//   bool                        true, false
//   integers                    a number without a fraction, in the range of the type (2.0 and 1e3 are integers)
//   double, float               a number that the type can hold
//   std::string                 a string
//   described enum              a string: the enumerator, kRoundRobin being "round_robin"
//   std::optional<T>            T; null is nullopt, which is written only if the member's default has a value
//   std::vector<T>              an array
//   std::set, unordered_set     an array without duplicates
//   times, dates, durations     a string: "2026-01-31T12:00:00Z", "2026-01-31", "1.5s"
//   std::map, unordered_map     an object, where the key is std::string
//   described struct            an object; a trailing underscore of a member is not part of its key (namespace_)
//   boost::json::value          anything, as it is
//
// skerry/base/model.h adds UUIDs, decimals, bytes, tagged unions, your own types, renamed keys and declared rules.
//
// If a struct defines `validate() const`, it is called after all fields are read. It returns a Result<> or a
// std::optional<Error>; create its errors with `invalid_field`. This header only forward-declares Boost.JSON: include
// <boost/json/value.hpp> to use boost::json::value.
#pragma once

#include <boost/describe/class.hpp>
#include <boost/describe/enum.hpp>
#include <boost/json/fwd.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/base/json_mapping.h"
#include "skerry/base/result.h"

namespace skerry {

/// The default size limit of `parse_json`.
inline constexpr std::size_t kMaxJsonBytes = std::size_t{8} << 20;
/// The default nesting limit for arrays and objects.
inline constexpr std::size_t kMaxJsonDepth = 32;

/// How to handle a key that the struct does not declare.
enum class UnknownFields : std::uint8_t {
  kIgnore,   ///< Skip the key, so that an older version can read what a newer version wrote.
  kReject,   ///< Fail with INVALID_ARGUMENT, naming the key.
  kCollect,  ///< Append the key's path to JsonOptions::unknown, for example to log it.
};

struct JsonOptions {
  UnknownFields unknown_fields = UnknownFields::kIgnore;
  /// Receives the paths of unknown keys. Required with kCollect, and must outlive the call.
  std::vector<std::string>* unknown = nullptr;
  std::size_t bytes_max = kMaxJsonBytes;
  std::size_t depth_max = kMaxJsonDepth;
  /// A struct with rules (skerry/base/rules.h) reports up to this many invalid fields.
  std::size_t max_field_errors = 20;
  /// Set it to false for stored data, which may be older than the rules. validate() runs in any case.
  bool check_rules = true;
  /// A member without a default is required. Set this or `check_rules` to false for data that may be older than the
  /// member.
  bool require_members = true;
};

/// Parses one JSON document (RFC 8259, no extensions, UTF-8 only). Duplicate keys are rejected, because parsers
/// disagree on which value wins.
/// Errors: INVALID_ARGUMENT with line and column; RESOURCE_EXHAUSTED if the text exceeds `bytes_max`.
Result<boost::json::value> parse_json_value(std::string_view text, const JsonOptions& options = {});

/// Converts a parsed document to T.
/// Errors: INVALID_ARGUMENT, with the field's path at the start of the message and in the detail "field":
/// `items[2].quantity: expected an integer, got "x"`.
template <class T>
Result<T> from_json(const boost::json::value& value, const JsonOptions& options = {}) {
  T out{};
  const auto map = [&out](const internal::JsonPlace& root) { return internal::read_json(root, out); };
  Result<> read = internal::read_from_document(value, options, map);
  if (!read) return fail(std::move(read));
  return out;
}

/// Parses text directly into T. Fails with the errors of `parse_json_value` and `from_json`.
template <class T>
Result<T> parse_json(std::string_view text, const JsonOptions& options = {}) {
  T out{};
  const auto map = [&out](const internal::JsonPlace& root) { return internal::read_json(root, out); };
  Result<> read = internal::parse_and_read(text, options, map);
  if (!read) return fail(std::move(read));
  return out;
}

/// Serializes a T on one line, with fields in the order of the struct's description. NaN and infinity become null.
/// Invalid UTF-8 becomes U+FFFD. An unset Date or Decimal or an undescribed enumerator is a panic, because it could not
/// be read back. So is NaN or infinity in JSON that is stored or published.
template <class T>
std::string to_json(const T& source) {
  JsonWriter out(BrokenUtf8::kKeep);
  internal::write_json(source, out);
  return internal::WrittenJson::take(out, internal::kNameOfType<T>);
}

/// Serializes a document on one line.
std::string json_text(const boost::json::value& value);

/// Merges `layer` into `target`. Objects are merged recursively; any other value, including null and arrays, replaces
/// the target's value. Keys that exist only in `target` are kept.
void merge_json(boost::json::value& target, const boost::json::value& layer);

/// Creates the error that `validate` returns for a field with the right type but an invalid value: `return
/// fail(invalid_field("max_items", "expected 1 to 1000"))`. The parser prepends the struct's path.
[[nodiscard]] Error invalid_field(std::string_view field, std::string_view problem);

}  // namespace skerry
