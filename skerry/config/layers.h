// SPDX-License-Identifier: Apache-2.0
//
// Layers<T> merges a configuration from four layers, without I/O: the struct's defaults, the file (`skerry.yaml`), the
// environment, and the registry. Later layers override earlier ones field by field. An invalid document is rejected
// whole, and the previous configuration stays in effect.
//
//   struct OrderConfig {
//     int max_items = 100;
//     int downstream_timeout_ms = 500;
//     Result<> validate() const {
//       if (max_items < 1) return fail(invalid_field("max_items", "expected at least 1"));
//       return {};
//     }
//   };
//   BOOST_DESCRIBE_STRUCT(OrderConfig, (), (max_items, downstream_timeout_ms))
//
//   config::Layers<OrderConfig> layers;
//   Result<config::Applied> applied = layers.apply(config::Layer::kRegistry, R"({"max_items": 20})");
//   int limit = layers.value().max_items;      // 20
//
// Each layer must be valid on top of the layers below it, so that removing a higher layer never exposes an invalid
// value. Not thread-safe; skerry/config/configuration.h has the thread-safe, live wrapper.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/base/json.h"
#include "skerry/config/environment.h"
#include "skerry/config/internal/schema.h"

namespace skerry::config {

/// In order of increasing precedence.
enum class Layer : std::uint8_t { kDefaults, kFile, kEnvironment, kRegistry };
inline constexpr std::size_t kLayerCount = 4;

/// Returns "defaults", "file", "environment" or "registry".
std::string_view layer_name(Layer layer);

/// The outcome of an accepted change.
struct Applied {
  /// Whether the effective configuration changed.
  bool changed = false;
  /// Messages to log, for example about unknown fields.
  std::vector<std::string> warnings;
};

namespace internal {

/// The part of Layers that does not depend on T.
class LayerStack {
 public:
  /// Converts a merged document to the typed value, and stores the value if `keep` is true. Adds the paths of unknown
  /// fields to `unknown`.
  using Read = std::function<Result<>(const boost::json::value& merged, std::vector<std::string>& unknown, bool keep)>;

  /// `defaults` is the JSON text of the struct's defaults, which need not pass its validation.
  LayerStack(std::string_view defaults, Read read);
  ~LayerStack();
  LayerStack(const LayerStack&) = delete;
  LayerStack& operator=(const LayerStack&) = delete;

  Result<Applied> apply_text(Layer layer, std::string_view text);
  Result<Applied> apply(Layer layer, const boost::json::value* document);
  Result<Applied> apply_environment(const std::vector<EnvironmentVariable>& variables, const Schema& schema);
  Result<Applied> start(const std::optional<std::string>& file, const std::vector<EnvironmentVariable>& variables,
                        const Schema& schema);
  const boost::json::value& merged() const;
  Layer origin(std::string_view path) const;

 private:
  struct Documents;
  boost::json::value merge(const Documents& documents, Layer highest) const;
  Result<> put(Layer layer, const boost::json::value* document, Documents& next,
               std::vector<std::string>& warnings) const;
  Result<> commit(Layer layer, Documents& next, Applied& applied);
  Result<> check_own_fields(Layer layer, const Documents& documents, std::vector<std::string>& warnings) const;

  Read read_;
  std::unique_ptr<Documents> documents_;
};

/// A default may be unreadable, such as an unset Date that a layer has to supply.
template <class T>
std::string json_of_defaults(const T& defaults) {
  const skerry::internal::JsonPurpose purpose(skerry::internal::JsonPurpose::kUnchecked);
  return to_json(defaults);
}

}  // namespace internal

template <class T>
class Layers {
 public:
  explicit Layers(T defaults = T{})
      : value_(std::make_unique<T>(std::move(defaults))),
        stack_(internal::json_of_defaults(*value_),
               [target = value_.get()](const boost::json::value& merged, std::vector<std::string>& unknown,
                                       bool keep) -> Result<> {
                 const JsonOptions options{.unknown_fields = UnknownFields::kCollect, .unknown = &unknown};
                 Result<T> read = from_json<T>(merged, options);
                 if (!read) return fail(std::move(read));
                 if (keep) *target = *std::move(read);
                 return {};
               }) {}

  /// Replaces a layer with the JSON object in `text`. Fails with INVALID_ARGUMENT and changes nothing if the document
  /// is invalid; the message starts with the layer's name and the field's path. Precondition: `layer` is not kDefaults.
  Result<Applied> apply(Layer layer, std::string_view text) { return stack_.apply_text(layer, text); }
  /// Like apply(), for a parsed document.
  Result<Applied> apply_document(Layer layer, const boost::json::value& document) {
    return stack_.apply(layer, &document);
  }

  /// Replaces the environment layer; see skerry/config/environment.h for the names.
  Result<Applied> apply_environment(const std::vector<EnvironmentVariable>& variables) {
    return stack_.apply_environment(variables, internal::schema_of<T>());
  }

  /// Sets the file and environment layers in one step, for startup. Neither layer has to be valid without the other.
  Result<Applied> start(const std::optional<std::string>& file, const std::vector<EnvironmentVariable>& variables) {
    return stack_.start(file, variables, internal::schema_of<T>());
  }

  /// Removes a layer, so that its fields fall back to the layers below. Fails and keeps the layer if the result would
  /// be invalid.
  Result<Applied> clear(Layer layer) { return stack_.apply(layer, nullptr); }

  /// The effective configuration. Valid until the next change.
  const T& value() const { return *value_; }
  /// The effective configuration as JSON, including unknown fields, which another version may understand.
  const boost::json::value& document() const { return stack_.merged(); }
  /// Returns the highest layer that sets the field at `path`, such as "limits.burst".
  Layer origin(std::string_view path) const { return stack_.origin(path); }

 private:
  std::unique_ptr<T> value_;
  internal::LayerStack stack_;
};

}  // namespace skerry::config
