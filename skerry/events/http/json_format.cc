// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/http/json_format.h"

#include <boost/json/value.hpp>

#include <utility>

#include "skerry/base/encoding.h"
#include "skerry/base/internal/saved_text.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/json.h"
#include "skerry/base/json_writer.h"
#include "skerry/base/utf8.h"
#include "skerry/events/cloud_event.h"
#include "skerry/http/http_error.h"
#include "skerry/http/media_type.h"

namespace skerry::events::internal {
namespace {

constexpr std::size_t kMaxDataDepth = 100;
constexpr std::string_view kJsonSpace = " \t\r\n";

// `wrappers` is the nesting around the data: an event, and perhaps a batch.
Result<boost::json::value> parse_document(std::string_view text, std::size_t wrappers) {
  return parse_json_value(text, {.bytes_max = text.size(), .depth_max = kMaxDataDepth + wrappers});
}

// The text of each value in a valid array or object.
std::vector<std::string_view> value_texts(std::string_view container) {
  std::vector<std::string_view> values;
  std::size_t depth = 0;
  std::size_t start = 0;
  bool in_string = false;
  for (std::size_t i = 0; i < container.size(); ++i) {
    const char c = container[i];
    if (in_string) {
      if (c == '\\') ++i;
      in_string = c != '"';
      continue;
    }
    in_string = c == '"';
    const bool opens = c == '{' || c == '[';
    const bool closes = c == '}' || c == ']';
    if (opens) ++depth;
    if (depth == 1 && (c == ',' || closes)) values.push_back(trim(container.substr(start, i - start), kJsonSpace));
    if (depth == 1 && (c == ',' || c == ':' || opens)) start = i + 1;
    if (closes) --depth;
  }
  return values;
}

// An event without a content type has JSON data.
std::string data_media_type(const Envelope& event) {
  http::Headers headers;
  (void)headers.add("content-type", event.get("datacontenttype"));
  std::string type = http::media_type_of(headers);
  return type.empty() || type == "text/json" ? std::string(kJsonContentType) : type;
}

Result<> read_attribute(Envelope& event, std::string_view name, const boost::json::value& value) {
  if (value.is_string()) {
    event.attributes.emplace(name, std::string_view(value.get_string()));
  } else if (value.is_bool() || value.is_int64()) {
    event.attributes.emplace(name, json_text(value));
  } else if (!value.is_null()) {
    return fail(Error::invalid_argument("the attribute {:.40} must be a string, an integer or a boolean", name));
  }
  return {};
}

Result<> read_data(Envelope& event, const boost::json::object& object, std::string_view data_text) {
  const boost::json::value* data = object.if_contains("data");
  if (const boost::json::value* encoded = object.if_contains("data_base64"); encoded && !encoded->is_null()) {
    if (data != nullptr && !data->is_null()) return fail(Error::invalid_argument("set data or data_base64, not both"));
    std::optional<std::string> bytes = encoded->is_string() ? base64_decode(encoded->get_string()) : std::nullopt;
    if (!bytes) return fail(Error::invalid_argument("data_base64 is not valid Base64"));
    event.data = *std::move(bytes);
  } else if (data != nullptr && http::is_json(data_media_type(event))) {
    event.data = data_text;
    event.attributes.try_emplace("datacontenttype", kJsonContentType);
  } else if (data != nullptr && !data->is_null()) {
    event.data = data->is_string() ? std::string_view(data->get_string()) : data_text;
  }
  return {};
}

Result<Envelope> read_json_event(const boost::json::value& document, std::string_view text) {
  if (!document.is_object()) return fail(Error::invalid_argument("a structured event must be a JSON object"));
  const std::vector<std::string_view> texts = value_texts(text);
  Envelope event;
  std::string_view data_text;
  std::size_t index = 0;
  for (const auto& member : document.get_object()) {
    const std::string_view name = member.key();
    if (name == "data") {
      data_text = texts[index];
    } else if (name != "data_base64") {
      if (Result<> read = read_attribute(event, name, member.value()); !read) return fail(std::move(read));
    }
    ++index;
  }
  if (Result<> read = read_data(event, document.get_object(), data_text); !read) return fail(std::move(read));
  if (Result<> checked = check(event); !checked) return fail(std::move(checked));
  return event;
}

}  // namespace

bool is_json_document(std::string_view text) { return without_bom(text) == text && parse_document(text, 0); }

Result<Envelope> parse_json_event(std::string_view text) {
  text = without_bom(text);
  Result<boost::json::value> document = parse_document(text, 1);
  if (!document) return fail(std::move(document));
  return read_json_event(*document, text);
}

Result<std::vector<Envelope>> parse_json_batch(std::string_view text) {
  text = without_bom(text);
  Result<boost::json::value> document = parse_document(text, 2);
  if (!document) return fail(std::move(document));
  if (!document->is_array()) return fail(Error::invalid_argument("a batch of events must be a JSON array"));
  const boost::json::array& elements = document->get_array();
  if (elements.size() > kMaxBatchEvents) {
    return fail(http::http_error(413, "the batch has {} events; send at most {}", elements.size(), kMaxBatchEvents));
  }
  const std::vector<std::string_view> texts = value_texts(text);
  std::vector<Envelope> events;
  for (std::size_t i = 0; i < elements.size(); ++i) {
    Result<Envelope> event = read_json_event(elements[i], texts[i]);
    if (!event) return fail(std::move(event).error().annotate(fmt::format("event {} of the batch", i + 1)));
    events.push_back(*std::move(event));
  }
  return events;
}

std::string format_json_event(const Envelope& event) {
  JsonWriter json;
  json.begin_object();
  for (const auto& [name, value] : event.attributes) json.key(name).value(value);
  const std::string type = data_media_type(event);
  const bool is_json = http::is_json(type);
  const bool is_text = type.starts_with("text/") || type.ends_with("/xml") || type.ends_with("+xml");
  if (is_json && is_json_document(event.data)) {
    json.key("data").raw(trim(event.data, kJsonSpace));
  } else if (!is_json && is_text && is_utf8(event.data)) {
    json.key("data").value(event.data);
  } else if (!event.data.empty()) {
    json.key("data_base64").value(base64_encode(event.data));
  }
  json.end_object();
  return std::move(json).text();
}

}  // namespace skerry::events::internal
