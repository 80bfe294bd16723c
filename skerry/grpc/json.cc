// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/json.h"

#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "skerry/base/internal/saved_text.h"
#include "skerry/grpc/internal/message_stream.h"
#include "skerry/grpc/internal/protobuf_versions.h"

namespace skerry::grpc {
namespace {

using google::protobuf::Descriptor;

#if GOOGLE_PROTOBUF_VERSION < 4022000
// The path in front of protobuf's reports, which read "(items[2].quantity): invalid value ...", and for an unknown
// field "color: Cannot find field." or "(items[2]) color: Cannot find field.". Empty where the report begins otherwise.
std::string field_path(std::string_view report) {
  std::string path;
  const std::size_t close = report.find(')');
  if (report.starts_with('(') && close != std::string_view::npos) {
    path = report.substr(1, close - 1);
    report.remove_prefix(close + 1);
    if (report.starts_with(' ')) report.remove_prefix(1);
  }
  const std::string_view name = report.substr(0, report.find(": "));
  if (name.size() == report.size() || name.find_first_of(" \n{\"") != std::string_view::npos) return path;
  if (!path.empty() && !name.empty()) path += '.';
  return path.append(name);
}
#else
// The path in protobuf's reports, which read "invalid JSON in Order @ items[2].quantity: int32, near 1:9 (offset 8):
// REASON". For an unknown field, the reason is "no such field: 'color'".
std::string field_path(std::string_view report) {
  const auto between = [](std::string_view text, std::string_view start, char end) {
    const std::size_t at = text.find(start);
    text.remove_prefix(at == std::string_view::npos ? text.size() : at + start.size());
    return text.substr(0, text.find(end));
  };
  if (report.ends_with("unexpected EOF")) return "";
  std::string path(between(report.substr(0, report.find("(offset")), " @ ", ':'));
  const std::string_view unknown = between(report, "): no such field: '", '\'');
  if (!path.empty() && !unknown.empty()) path += '.';
  return path.append(unknown);
}
#endif

Error json_error(std::string_view report) {
#if GOOGLE_PROTOBUF_VERSION >= 4022000
  // These versions add spaces at random.
  std::string even(report);
  even.erase(std::ranges::unique(even, [](char a, char b) { return a == ' ' && b == ' '; }).begin(), even.end());
  report = even;
#endif
  const std::string path = field_path(report);
  // The first line is followed by an excerpt of the input with a marker.
  const Error error = Error::invalid_argument("malformed JSON: {}", report.substr(0, report.find('\n')));
  return path.empty() ? error : Error(error).with_detail("field", path);
}

/// Maximum factor by which protobuf's parser may expand the input.
constexpr std::size_t kMaxMaskGrowth = 32;

/// Returns the next character of a string and its encoded length. Only escapes that are significant in a field mask are
/// distinguished.
std::pair<char, std::size_t> next_character(std::string_view text) {
  if (text.front() != '\\') return {text.front(), 1};
  if (!text.starts_with("\\u")) return {'x', 2};
  const std::string_view digits = text.substr(2, 4);
  if (digits == "0028") return {'(', 6};
  if (digits == "0029") return {')', 6};
  return {digits == "002c" || digits == "002C" ? ',' : 'x', 6};
}

/// Whether any string would expand excessively as a google.protobuf.FieldMask. protobuf expands "a(b,c)" to "a.b" and
/// "a.c", so a long prefix with many suffixes turns kilobytes into gigabytes.
bool has_growing_mask(std::string_view json) {
  if (!json.contains('(') && !json.contains("\\u0028")) return false;
  const std::size_t max_growth = kMaxMaskGrowth * json.size();
  std::size_t growth = 0;
  std::size_t segment = 0;
  std::vector<std::size_t> prefixes;
  char quote = '\0';
  while (!json.empty()) {
    const auto [character, size] = next_character(json);
    json.remove_prefix(std::min(size, json.size()));
    if (quote == '\0' || (character == quote && size == 1)) {
      // protobuf accepts single and double quotes.
      const bool opens = quote == '\0' && (character == '"' || character == '\'');
      quote = opens ? character : '\0';
      segment = 0;
      prefixes.clear();
      continue;
    }
    ++segment;
    if (character != '(' && character != ')' && character != ',') continue;
    const std::size_t prefix = prefixes.empty() ? 0 : prefixes.back();
    growth += prefix;
    if (growth > max_growth) return true;
    if (character == '(') prefixes.push_back(prefix + segment);
    if (character == ')' && !prefixes.empty()) prefixes.pop_back();
    segment = 0;
  }
  return false;
}

/// Whether there may be a field mask in a message of this type.
bool may_hold_mask(const Descriptor& type, std::set<const Descriptor*>& seen) {
  if (!seen.insert(&type).second) return false;
  if (type.full_name() == "google.protobuf.FieldMask" || type.full_name() == "google.protobuf.Any") return true;
  for (int i = 0; i < type.field_count(); ++i) {
    const Descriptor* inner = type.field(i)->message_type();
    if (inner != nullptr && may_hold_mask(*inner, seen)) return true;
  }
  return false;
}

}  // namespace

Result<> message_from_json(std::string_view json, google::protobuf::Message& message) {
  std::set<const Descriptor*> seen;
  if (has_growing_mask(json) && may_hold_mask(*message.GetDescriptor(), seen)) {
    return fail(Error::invalid_argument("malformed JSON: a field mask has too many parentheses"));
  }
  const auto status =
      google::protobuf::util::JsonStringToMessage(grpc::internal::protobuf_text(without_bom(json)), &message);
  if (status.ok()) return {};
  return fail(json_error({status.message().data(), status.message().size()}));
}

Result<std::string> message_to_json(const google::protobuf::Message& message) {
  google::protobuf::util::JsonPrintOptions options;
#if GOOGLE_PROTOBUF_VERSION < 5026000
  options.always_print_primitive_fields = true;
#else
  options.always_print_fields_with_no_presence = true;
#endif
  std::string json;
  const auto status = google::protobuf::util::MessageToJsonString(message, &json, options);
  if (status.ok()) return json;
  return fail(Error::internal("cannot convert {} to JSON: {}", message.GetTypeName(), status.ToString()));
}

Result<std::string> frame_from_json(std::string_view json, const google::protobuf::Message& type) {
  const std::unique_ptr<google::protobuf::Message> message(type.New());
  std::string frame;
  Result<> done = message_from_json(json, *message);
  if (done) done = append_message_frame(frame, *message);
  if (!done) return fail(std::move(done));
  return frame;
}

Result<std::string> frame_to_json(std::string_view frame, const google::protobuf::Message& type) {
  const std::unique_ptr<google::protobuf::Message> message(type.New());
  if (!parse_message(*message, frame.substr(kMessagePrefixBytes))) return fail(unreadable_message(type));
  return message_to_json(*message);
}

}  // namespace skerry::grpc
