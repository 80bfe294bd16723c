// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/json_mapping.h"

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include <algorithm>
#include <cmath>
#include <limits>

#include "skerry/base/check.h"
#include "skerry/base/internal/decimal_text.h"
#include "skerry/base/internal/error_list.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/internal/value_panic.h"
#include "skerry/base/json.h"
#include "skerry/base/json/tape.h"

namespace skerry::internal {
namespace {

namespace json = boost::json;
namespace dom = simdjson::dom;

// How much of an invalid value the error shows.
constexpr std::size_t kMaxShownBytes = 64;
// A list of errors ends at a longer path, because it would repeat a huge key for each field below it.
constexpr std::size_t kMaxListedPathBytes = 512;

// An exponent may add this many zeros to a Decimal, so that a short document cannot fill the memory.
constexpr std::int64_t kMaxAddedZeros = 100;

constinit thread_local JsonPurpose::Kind json_purpose = JsonPurpose::kUnknown;

bool is_plain_key(std::string_view key) {
  return !key.empty() && std::all_of(key.begin(), key.end(), [](unsigned char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '-';
  });
}

void append_path(const JsonPlace& place, std::string& path) {
  if (place.parent == nullptr) return;
  append_path(*place.parent, path);
  if (place.in_array) {
    path += fmt::format("[{}]", place.index);
  } else if (!is_plain_key(place.key)) {
    path += fmt::format("[{}]", json::serialize(json::string(place.key)));
  } else {
    if (!path.empty()) path += '.';
    path += place.key;
  }
}

std::string shortened_path(std::string path) {
  if (path.size() < kMaxListedPathBytes) return path;
  return std::string(utf8_prefix(path, kMaxListedPathBytes)) + "...";
}

std::string path_of(const JsonPlace& place) {
  std::string path;
  append_path(place, path);
  return shortened_path(std::move(path));
}

std::string shown(const json::value& value) {
  if (value.is_object()) return "an object";
  if (value.is_array()) return "an array";
  if (!value.is_string()) return json::serialize(value);
  std::string_view text = value.get_string();
  if (text.size() <= kMaxShownBytes) return json::serialize(value);
  return json::serialize(json::string(utf8_prefix(text, kMaxShownBytes))) + "...";
}

Error field_error(const std::string& path, std::string_view problem) {
  if (path.empty()) return Error::invalid_argument("{}", problem);
  return Error::invalid_argument("{}: {}", path, problem).with_detail("field", path);
}

Error mismatch(const JsonPlace& place, std::string_view expected) {
  return field_error(path_of(place),
                     fmt::format("expected {}, got {}", expected, shown(document_of(element_of(place.value)))));
}

// From 2^53 on, a double stands for several integers. It is trusted only if it has the few digits that survive parsing.
bool may_be_rounded(double number) {
  if (std::abs(number) < 0x1p53) return false;
  return fmt::format("{:.0f}", std::abs(number)).find_last_not_of('0') >= std::numeric_limits<double>::digits10;
}

// Returns the number as an integer if it is integral: accepts 2, 2.0 and 2e0.
template <class T>
std::optional<T> whole_number(const JsonPlace& place) {
  T number{};
  if (!element_of(place.value).get(number)) return number;
  boost::system::error_code ec;
  const json::value value = document_of(element_of(place.value));
  number = value.to_number<T>(ec);
  if (ec || (value.is_double() && may_be_rounded(value.get_double()))) return std::nullopt;
  return number;
}

bool lists_errors(const JsonPlace& place) {
  return place.lists_errors || (place.parent != nullptr && lists_errors(*place.parent));
}

Result<> check_value(const JsonPlace& place, const Constraints& limits, const TextPattern* pattern) {
  const dom::element value = element_of(place.value);
  std::optional<std::string> problem;
  if (limits.is_decimal) {
    if (const Result<std::string> digits = read_decimal_text(place)) {
      problem = text_problem(limits, pattern, *digits).or_else([&] { return decimal_problem(limits, *digits); });
    }
  } else if (std::string_view text; !value.get(text)) {
    problem = text_problem(limits, pattern, text);
  } else if (std::int64_t integer = 0; !value.get(integer)) {
    problem = number_problem(limits, static_cast<long double>(integer));
  } else if (std::uint64_t large = 0; !value.get(large)) {
    problem = number_problem(limits, static_cast<long double>(large));
  } else if (double real = 0; !value.get(real)) {
    problem = number_problem(limits, real);
  }
  return problem ? fail(invalid_at(place, *problem)) : Result<>();
}

Result<> check_depth(const JsonPlace& place) {
  if (place.depth < place.options.depth_max) return {};
  return fail(field_error(path_of(place), fmt::format("nested deeper than {}", place.options.depth_max)));
}

Result<dom::object> read_object(const JsonPlace& place) {
  if (Result<> depth = check_depth(place); !depth) return fail(std::move(depth));
  dom::object object;
  if (element_of(place.value).get(object)) return fail(mismatch(place, "an object"));
  return object;
}

}  // namespace

Result<bool> read_bool(const JsonPlace& place) {
  if (bool value = false; !element_of(place.value).get(value)) return value;
  return fail(mismatch(place, "true or false"));
}

Result<std::int64_t> read_signed(const JsonPlace& place, std::int64_t min, std::int64_t max) {
  if (const auto number = whole_number<std::int64_t>(place); number && *number >= min && *number <= max) return *number;
  if (!element_of(place.value).is_number()) return fail(mismatch(place, "an integer"));
  return fail(mismatch(place, fmt::format("an integer from {} to {}", min, max)));
}

Result<std::uint64_t> read_unsigned(const JsonPlace& place, std::uint64_t max) {
  if (const auto number = whole_number<std::uint64_t>(place); number && *number <= max) return *number;
  if (!element_of(place.value).is_number()) return fail(mismatch(place, "an integer"));
  return fail(mismatch(place, fmt::format("an integer from 0 to {}", max)));
}

Result<double> read_double(const JsonPlace& place, double max) {
  double number = 0;
  if (element_of(place.value).get(number)) return fail(mismatch(place, "a number"));
  if (!(std::abs(number) <= max)) return fail(mismatch(place, fmt::format("a number from {} to {}", -max, max)));
  return number;
}

Result<std::string> read_string(const JsonPlace& place) {
  std::string_view text;
  if (element_of(place.value).get(text)) return fail(mismatch(place, "a string"));
  return std::string(text);
}

Result<std::string> read_decimal_text(const JsonPlace& place) {
  const dom::element value = element_of(place.value);
  // Python and Java write a small number's string with an exponent.
  std::string_view given;
  const bool has_exponent =
      !value.get(given) && given.find_first_of("eE") != std::string_view::npos && split_decimal(given);
  if (value.is_string() && !has_exponent) return read_string(place);
  if (!has_exponent && !value.is_number()) return fail(mismatch(place, "a decimal number"));
  if (!has_exponent && value.type() != dom::element_type::DOUBLE) return shown(document_of(value));
  const JsonPlace* root = &place;
  while (root->parent != nullptr) root = root->parent;
  const bool is_exact = has_exponent || root->numbers != nullptr;
  std::string text(given);
  if (!has_exponent)
    text =
        is_exact ? std::string(root->numbers->of(place.value)) : fmt::format("{}", value.get_double().value_unsafe());
  const std::optional<DecimalParts> parts = split_decimal(text);
  if (!parts || parts->whole_digits() + parts->written_places > std::ssize(text) + kMaxAddedZeros)
    return fail(invalid_at(place, fmt::format("expected an exponent from -{0} to {0}", kMaxAddedZeros)));
  if (!is_exact && std::ssize(parts->digits) > std::numeric_limits<double>::digits10)
    return fail(invalid_at(place, "this number may have been rounded; write it as a string"));
  return plain_decimal(*parts, parts->written_places);
}

Result<std::size_t> read_tag(const JsonPlace& place, std::span<const JsonTag> tags, bool is_open) {
  const std::string_view key = tags.front().key;
  JsonNode found;
  const Result<dom::object> object = read_object(place);
  if (!object) return fail(object.error());
  if (dom::element tag; !object->at_key(key).get(tag)) found = node_of(tag);
  if (!found) return fail(missing_field(place, key));
  std::string_view value;
  if (!element_of(found).get(value)) {
    const auto known = std::ranges::find(tags, value, &JsonTag::value);
    if (known != tags.end() || is_open) return static_cast<std::size_t>(known - tags.begin());
  }
  std::string expected = tags.size() > 1 ? "one of " : "";
  for (const JsonTag& tag : tags) expected += fmt::format("{}\"{}\"", &tag == tags.data() ? "" : ", ", tag.value);
  return fail(mismatch(place.member(key, found), is_open ? "a string" : expected));
}

Result<std::size_t> read_enumerator(const JsonPlace& place, std::span<const char* const> names) {
  std::string_view text;
  const bool is_string = !element_of(place.value).get(text);
  std::string expected;
  for (std::size_t i = 0; i < names.size(); ++i) {
    const std::string name = enumerator_text(names[i]);
    if (is_string && text == name) return i;
    expected += fmt::format("{}\"{}\"", i == 0 ? "one of " : ", ", name);
  }
  return fail(mismatch(place, expected));
}

Result<std::size_t> read_array_size(const JsonPlace& place) {
  if (Result<> depth = check_depth(place); !depth) return fail(std::move(depth));
  dom::array array;
  if (element_of(place.value).get(array)) return fail(mismatch(place, "an array"));
  return array.size();
}

bool is_null(const JsonPlace& place) { return element_of(place.value).is_null(); }

Result<> visit_elements(const JsonPlace& array, JsonVisitor visit) {
  Result<> all;
  std::size_t index = 0;
  const dom::array elements = element_of(array.value).get_array().value_unsafe();
  for (const dom::element element : elements) {
    const Result<> visited = visit(array.element(index++, node_of(element)));
    if (!visited && !add_error(array, all, visited.error())) break;
  }
  return all;
}

Result<> visit_members(const JsonPlace& place, JsonVisitor visit) {
  const Result<dom::object> object = read_object(place);
  if (!object) return fail(object.error());
  Result<> all;
  for (const dom::key_value_pair member : *object) {
    const Result<> visited = visit(place.member(member.key, node_of(member.value)));
    if (!visited && !add_error(place, all, visited.error())) break;
  }
  return all;
}

Result<bool> find_members(const JsonPlace& place, std::span<const std::string_view> keys, std::span<JsonNode> found) {
  const Result<dom::object> object = read_object(place);
  if (!object) return fail(object.error());
  bool others = false;
  std::size_t next = 0;
  for (const dom::key_value_pair member : *object) {
    // Most inputs list the keys in struct order.
    if (next >= keys.size() || keys[next] != member.key) {
      next = static_cast<std::size_t>(std::ranges::find(keys, member.key) - keys.begin());
    }
    if (next < keys.size()) {
      found[next++] = node_of(member.value);
    } else if (!std::exchange(others, true) && reads_stored_data(place.options)) {
      reading_of(place).unknown_keys.emplace(place.value.index, member.key);
    }
  }
  return others;
}

void read_document(const JsonPlace& place, json::value& out) { out = document_of(element_of(place.value)); }

Error missing_field(const JsonPlace& place, std::string_view key) {
  const std::string path = path_of(place.member(key, place.value));
  const auto& unknown_keys = reading_of(place).unknown_keys;
  const auto unknown = unknown_keys.find(place.value.index);
  if (unknown == unknown_keys.end()) return field_error(path, "this field is required");
  const std::string other = shown(json::string(unknown->second));
  return field_error(path, fmt::format("the stored object lacks this field, but has the unknown key {0}; if the member "
                                       "was renamed, give it the rule key({0}), and otherwise a default",
                                       other))
      .with_detail("unknown_key", other)
      .as_server_fault();
}

Error invalid_at(const JsonPlace& place, std::string_view problem) { return field_error(path_of(place), problem); }

bool add_error(const JsonPlace& place, Result<>& all, const Error& error) {
  const bool is_listable =
      error.code() == Code::kInvalidArgument && !error.has_private_message() && !error.detail("field").empty();
  if (!is_listable || (all && !lists_errors(place) && !is_error_list(error))) {
    all = fail(error);
    return false;
  }
  std::vector<FieldError> fields = all ? std::vector<FieldError>() : field_errors(all.error());
  const std::size_t limit = std::max<std::size_t>(place.options.max_field_errors, 1);
  bool is_full = fields.size() >= limit;
  for (FieldError& next : field_errors(error)) {
    if (is_full) break;
    const bool is_long = next.field.size() >= kMaxListedPathBytes;
    next.field = shortened_path(std::move(next.field));
    fields.push_back(std::move(next));
    is_full = is_long || fields.size() == limit;
  }
  Error list = error_list(fields, is_full);
  if (!all) list = with_other_details(std::move(list), all.error());
  all = fail(with_other_details(std::move(list), error));
  return !is_full;
}

bool checks_rules(const JsonPlace& place) { return place.options.check_rules; }

// Stored data may be older than a member. But beside an unknown key, the member may have had another name.
bool checks_members(const JsonPlace& place) {
  return !reads_stored_data(place.options) || reading_of(place).unknown_keys.contains(place.value.index);
}

Result<> read_constrained(const JsonPlace& place, const Constraints& limits, const TextPattern* pattern,
                          JsonVisitor read) {
  if (pattern != nullptr && !pattern->mistake().empty()) {
    return fail(
        Error::internal("the pattern for {} is invalid: {}", path_of(place), pattern->mistake()).as_server_fault());
  }
  const dom::element value = element_of(place.value);
  if (value.is_null() && limits.refuses_null) return fail(mismatch(place, "a value"));
  if (!value.is_array() && !value.is_object()) {
    if (Result<> done = read(place); !done) return done;
    return check_value(place, limits, pattern);
  }
  const std::size_t size =
      value.is_array() ? value.get_array().value_unsafe().size() : value.get_object().value_unsafe().size();
  if (const auto problem = count_problem(limits, size)) return fail(invalid_at(place, *problem));
  Result<> all = read(place);
  // An error that is no list is about the whole value.
  if (!limits.limits_values() || (!all && !is_error_list(all.error()))) return all;
  const auto check = [&](const JsonPlace& element) { return check_value(element, limits, pattern); };
  const Result<> checked = value.is_array() ? visit_elements(place, check) : visit_members(place, check);
  if (!checked) add_error(place, all, checked.error());
  return all;
}

bool meets_constraints(std::string_view text, const Constraints& limits, const TextPattern* pattern) {
  const auto skip = [](const JsonPlace&) { return Result<>(); };
  const auto check = [&](const JsonPlace& root) { return read_constrained(root, limits, pattern, skip); };
  return parse_and_read(text, {}, check).has_value();
}

void handle_unknown_fields(const JsonPlace& place, std::span<const std::string_view> known, Result<>& all) {
  if (place.options.unknown_fields == UnknownFields::kIgnore) return;
  const dom::object members = element_of(place.value).get_object().value_unsafe();
  for (const dom::key_value_pair member : members) {
    if (std::ranges::find(known, member.key) != known.end()) continue;
    std::string path = path_of(place.member(member.key, node_of(member.value)));
    if (place.options.unknown_fields == UnknownFields::kReject) {
      if (add_error(place, all, field_error(path, "unknown field"))) continue;
      return;
    }
    SKERRY_CHECK(place.options.unknown != nullptr, "kCollect requires JsonOptions::unknown");
    place.options.unknown->push_back(std::move(path));
  }
}

Error at_place(const JsonPlace& place, Error error) {
  const std::string path = path_of(place);
  if (path.empty()) return error;
  if (is_error_list(error) && !error.has_private_message()) {
    std::vector<FieldError> fields = field_errors(error);
    for (FieldError& each : fields) each.field = fmt::format("{}.{}", path, each.field);
    return with_other_details(error_list(fields, false), error);
  }
  // invalid_field messages start with the field, so "items[2]" and "quantity: too many" are joined with a dot.
  const std::string_view field = error.detail("field");
  const bool names_field = !field.empty() && error.message().starts_with(field);
  Error placed(error.code(), fmt::format("{}{}{}", path, names_field ? "." : ": ", error.message()));
  placed = std::move(placed).with_detail("field", names_field ? fmt::format("{}.{}", path, field) : path);
  for (const auto& [name, value] : error.details()) {
    if (name != "field") placed = std::move(placed).with_detail(name, value);
  }
  if (error.is_server_fault()) return std::move(placed).as_server_fault();
  return error.has_private_message() ? std::move(placed).with_private_message() : placed;
}

JsonPurpose::JsonPurpose(Kind kind) : previous_(std::exchange(json_purpose, kind)) {}
JsonPurpose::~JsonPurpose() { json_purpose = previous_; }

std::string WrittenJson::take(JsonWriter& out, std::string_view type) {
  const char* const unreadable = out.unreadable_;
  std::string text = std::move(out).text();
  if (json_purpose == JsonPurpose::kUnchecked) return text;
  if (unreadable != nullptr) {
    const std::string problem = fmt::format("the JSON of {} could not be read back: it has {}", type, unreadable);
    throw ValuePanic(problem);  // tidy: allow(throw) panic() is a layer above
  }
  if (json_purpose == JsonPurpose::kStorage || is_utf8(text)) return text;
  std::string valid;
  append_valid_utf8(valid, text);
  return valid;
}

void write_double(JsonWriter& out, double value) {
  if (std::isfinite(value)) {
    out.value(value);
  } else {
    if (json_purpose == JsonPurpose::kStorage)
      WrittenJson::note_unreadable(out, "a number that is NaN or infinite; use an empty std::optional for it");
    out.null();
  }
}

void write_float(JsonWriter& out, float value) {
  if (std::isfinite(value)) {
    // A reader parses a double first, which turns a few of the shortest texts into another float.
    const std::string text = fmt::format("{}", value);
    const double read = parse_number<double>(text).value_or(0);
    if (std::abs(read) <= std::numeric_limits<float>::max() && static_cast<float>(read) == value) {
      out.raw(text);
      return;
    }
  }
  write_double(out, value);
}

void write_document(JsonWriter& out, const json::value& value) { out.raw(json::serialize(value)); }
void write_enumerator(JsonWriter& out, const char* name) { out.value(enumerator_text(name)); }

}  // namespace skerry::internal
