// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/layers.h"

#include <boost/json/value.hpp>

#include <algorithm>
#include <optional>

#include "skerry/base/check.h"
#include "skerry/base/internal/field_errors.h"
#include "skerry/base/internal/saved_text.h"
#include "skerry/base/internal/text.h"

namespace skerry::config {
namespace {

namespace json = boost::json;

// Maximum bytes of a non-object document quoted in the error.
constexpr std::size_t kMaxShownBytes = 64;

std::size_t index_of(Layer layer) { return static_cast<std::size_t>(layer); }

// Whether the document itself sets the field. The path uses the mapping's dot-separated format. Arrays are replaced
// whole, so anything after a bracket is ignored.
bool has_field(const json::value& document, std::string_view path) {
  const json::value* at = &document;
  path = path.substr(0, path.find('['));
  while (!path.empty()) {
    const std::size_t point = path.find('.');
    const std::string_view key = path.substr(0, point);
    path = point == std::string_view::npos ? std::string_view() : path.substr(point + 1);
    if (!at->is_object()) return true;
    at = at->get_object().if_contains(key);
    if (at == nullptr) return false;
  }
  return true;
}

Result<json::value> parse_saved_json(std::string_view bytes) {
  const Result<std::string> text = decode_saved_text(bytes);
  if (!text) return fail(text.error());
  return parse_json_value(*text);
}

// Removes the strings and numbers that the JSON mapping shows after ", got ".
std::string without_shown_values(std::string_view text) {
  constexpr std::string_view kGot = ", got ";
  std::string kept;
  while (text.contains(kGot)) {
    const std::size_t at = text.find(kGot);
    kept += text.substr(0, at);
    text.remove_prefix(at + kGot.size());
    if (text.starts_with('"')) {
      std::size_t end = 1;
      while (end < text.size() && text[end] != '"') end += text[end] == '\\' ? 2 : 1;
      text = trim_start(text.substr(std::min(end + 1, text.size())), ".");
    } else if (text.find_first_of("-0123456789") == 0) {
      text = trim_start(text, "+-.0123456789E");
    } else {
      kept += kGot;
    }
  }
  return kept.append(text);
}

// Any value of the file or the environment may be a secret from a variable.
Error refusal_of(Layer layer, Error error) {
  if (layer == Layer::kRegistry) return std::move(error).annotate(layer_name(layer));
  Error bare(error.code(), without_shown_values(error.message()));
  for (const auto& [name, value] : error.details())
    bare = std::move(bare).with_detail(name, without_shown_values(value));
  return std::move(bare).annotate(layer_name(layer));
}

// `path` is the mapping's, such as limits[2].burst or quotas["a b"]. Null if the document has nothing there.
json::value* value_at_path(json::value& document, std::string_view path) {
  if (path.starts_with('.')) path.remove_prefix(1);
  if (path.empty()) return &document;
  json::value step;
  if (path.starts_with('[')) {
    step = parse_json_value(take_until(path, ']').substr(1)).value_or(nullptr);
  } else {
    const std::string_view key = path.substr(0, path.find_first_of(".["));
    step = json::string(key);
    path.remove_prefix(key.size());
  }
  json::value* next = nullptr;
  if (step.is_string() && document.is_object()) next = document.get_object().if_contains(step.get_string());
  if (step.is_int64() && document.is_array())
    next = document.get_array().if_contains(static_cast<std::size_t>(step.get_int64()));
  return next != nullptr ? value_at_path(*next, path) : nullptr;
}

// A reference in the project file yields a text, whatever the type of its field. Parses the texts for which the error
// asks for a number or a boolean, and returns whether there were any.
bool parse_refused_texts(json::value& file, const Error& error) {
  bool has_parsed = false;
  for (const auto& [field, problem] : skerry::internal::field_errors(error)) {
    const bool wants_scalar = problem.starts_with("expected an integer, got ") ||
                              problem.starts_with("expected a number, got ") ||
                              problem.starts_with("expected true or false, got ");
    json::value* text = wants_scalar ? value_at_path(file, field) : nullptr;
    if (text == nullptr || !text->is_string()) continue;
    const json::value parsed = parse_json_value(text->get_string()).value_or(nullptr);
    if (!parsed.is_number() && !parsed.is_bool()) continue;
    *text = parsed;
    has_parsed = true;
  }
  return has_parsed;
}

}  // namespace

std::string_view layer_name(Layer layer) {
  static constexpr std::array<std::string_view, kLayerCount> kNames{"defaults", "file", "environment", "registry"};
  return kNames[index_of(layer)];
}

namespace internal {

struct LayerStack::Documents {
  std::array<std::optional<json::value>, kLayerCount> layers;
  json::value merged;
};

LayerStack::LayerStack(std::string_view defaults, Read read)
    : read_(std::move(read)), documents_(std::make_unique<Documents>()) {
  Result<json::value> document = parse_json_value(defaults);
  SKERRY_CHECK(document, "the configuration defaults must serialize to valid JSON");
  documents_->layers[0] = *document;
  documents_->merged = *std::move(document);
}

LayerStack::~LayerStack() = default;

json::value LayerStack::merge(const Documents& documents, Layer highest) const {
  json::value merged = json::object();
  for (std::size_t i = 0; i <= index_of(highest); ++i) {
    if (documents.layers[i]) merge_json(merged, *documents.layers[i]);
  }
  return merged;
}

// Validates the layer merged with lower layers only, so that an upper layer cannot mask an invalid value. Errors in
// fields that this layer does not set are left to the validation of the full merge.
Result<> LayerStack::check_own_fields(Layer layer, const Documents& documents,
                                      std::vector<std::string>& warnings) const {
  const json::value& own = *documents.layers[index_of(layer)];
  std::vector<std::string> unknown;
  Result<> read = read_(merge(documents, layer), unknown, false);
  if (!read) {
    const auto fields = skerry::internal::field_errors(read.error());
    const auto is_own = [&own](const auto& invalid) { return has_field(own, invalid.field); };
    if (fields.empty() || std::ranges::any_of(fields, is_own)) {
      return fail(refusal_of(layer, std::move(read).error()));
    }
  }
  for (const std::string& path : unknown) {
    if (has_field(own, path)) {
      warnings.push_back(fmt::format("{}: the unknown field {} is ignored", layer_name(layer), path));
    }
  }
  return {};
}

// Stores the document in its slot in `next`, ignoring higher layers.
Result<> LayerStack::put(Layer layer, const json::value* document, Documents& next,
                         std::vector<std::string>& warnings) const {
  SKERRY_CHECK(layer != Layer::kDefaults, "the defaults layer cannot be changed after construction");
  next.layers[index_of(layer)].reset();
  if (document == nullptr) return {};
  if (!document->is_object()) {
    if (layer != Layer::kRegistry)
      return fail(Error::invalid_argument("{}: expected a JSON object", layer_name(layer)));
    return fail(Error::invalid_argument("{}: expected a JSON object, got {}", layer_name(layer),
                                        json_text(*document).substr(0, kMaxShownBytes)));
  }
  next.layers[index_of(layer)] = *document;
  return check_own_fields(layer, next, warnings);
}

Result<> LayerStack::commit(Layer layer, Documents& next, Applied& applied) {
  next.merged = merge(next, Layer::kRegistry);
  applied.changed = next.merged != documents_->merged;
  std::vector<std::string> unknown;
  Result<> read = read_(next.merged, unknown, true);
  if (!read) return fail(refusal_of(layer, std::move(read).error()));
  *documents_ = std::move(next);
  return {};
}

Result<Applied> LayerStack::apply(Layer layer, const json::value* document) {
  Documents next = *documents_;
  Applied applied;
  Result<> done = put(layer, document, next, applied.warnings);
  if (done) done = commit(layer, next, applied);
  if (!done) return fail(std::move(done));
  return applied;
}

Result<Applied> LayerStack::apply_text(Layer layer, std::string_view text) {
  Result<json::value> document = parse_saved_json(text);
  if (!document) return fail(std::move(document).error().annotate(layer_name(layer)));
  return apply(layer, &*document);
}

Result<Applied> LayerStack::apply_environment(const std::vector<EnvironmentVariable>& variables, const Schema& schema) {
  return start(std::nullopt, variables, schema);
}

Result<Applied> LayerStack::start(const std::optional<std::string>& file,
                                  const std::vector<EnvironmentVariable>& variables, const Schema& schema) {
  Documents next = *documents_;
  Applied applied;
  std::vector<std::string> unknown;
  const json::value document = environment_document(variables, schema, unknown);
  if (file) {
    Result<json::value> own = parse_saved_json(*file);
    if (!own) return fail(std::move(own).error().annotate(layer_name(Layer::kFile)));
    // Without the environment, a missing field may hide the others' errors. With it, an overridden field has none.
    for (const json::value& above : {document, json::value(json::object())}) {
      for (bool has_changed = own->is_object(); has_changed;) {
        json::value merged = merge(next, Layer::kDefaults);
        merge_json(merged, *own);
        merge_json(merged, above);
        std::vector<std::string> ignored;
        const Result<> read = read_(merged, ignored, false);
        has_changed = !read && parse_refused_texts(*own, read.error());
      }
    }
    Result<> put_file = put(Layer::kFile, &*own, next, applied.warnings);
    if (!put_file) return fail(std::move(put_file));
  }
  for (const std::string& name : unknown) {
    applied.warnings.push_back(fmt::format("environment: {} does not match any field and is ignored", name));
  }
  Result<> done = put(Layer::kEnvironment, &document, next, applied.warnings);
  if (done) done = commit(Layer::kEnvironment, next, applied);
  if (!done) return fail(std::move(done));
  return applied;
}

const json::value& LayerStack::merged() const { return documents_->merged; }

Layer LayerStack::origin(std::string_view path) const {
  for (std::size_t i = kLayerCount; i-- > 1;) {
    if (documents_->layers[i] && has_field(*documents_->layers[i], path)) return static_cast<Layer>(i);
  }
  return Layer::kDefaults;
}

}  // namespace internal
}  // namespace skerry::config
