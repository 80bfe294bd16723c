// SPDX-License-Identifier: Apache-2.0
//
// Configuration<T> is the live configuration of a process. Readers take a snapshot of the typed value or wait for the
// next one. Sources, such as a registry watch or a reloaded file, apply new documents to their layer. An invalid
// document changes nothing: it is reported, and `last_refusal` returns the reason until a valid document arrives.
//
//   Result<std::unique_ptr<config::Configuration<OrderConfig>>> made =
//       config::Configuration<OrderConfig>::create({.file = text, .environment = config::process_environment()});
//   auto now = (*made)->get();                             // std::shared_ptr<const OrderConfig>
//   Live<OrderConfig> live = (*made)->live();              // to watch for changes
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "skerry/async/live.h"
#include "skerry/config/layers.h"

namespace skerry::config {

/// A configuration event to log.
struct Report {
  enum class Severity : std::uint8_t {
    kInfo,     ///< A layer changed the effective configuration.
    kWarning,  ///< The document was accepted, but part of it was ignored.
    kError,    ///< The document was rejected; the previous configuration stays in effect.
  };
  Severity severity;
  Layer layer;
  std::string message;
};

/// Called on the thread that applies a change, with no lock held. May be empty.
using Reporter = std::function<void(const Report&)>;

/// The initial contents of the layers.
template <class T>
struct ConfigurationStart {
  T defaults{};
  /// The file layer as a JSON object, if any.
  std::optional<std::string> file;
  std::vector<EnvironmentVariable> environment;
  Reporter reporter;
};

/// Thread-safe.
template <class T>
class Configuration {
 public:
  using Snapshot = typename Live<T>::Snapshot;

  /// Fails if the file or the environment is invalid, or if the defaults are invalid and no layer corrects them. A
  /// process should not start in that case, whereas an invalid later change is only rejected.
  static Result<std::unique_ptr<Configuration>> create(ConfigurationStart<T> start) {
    auto configuration =
        std::make_unique<Configuration>(ByCreate(), std::move(start.defaults), std::move(start.reporter));
    Result<> started = configuration->finish(
        Layer::kEnvironment, [&] { return configuration->layers_.start(start.file, start.environment); });
    if (!started) return fail(std::move(started));
    return configuration;
  }

  /// Returns a snapshot of the current value.
  Snapshot get() const { return live_.get(); }
  /// Returns a handle to the current value, which can be watched or passed on.
  Live<T> live() const { return live_; }

  /// Replaces a layer with the JSON object in `text`, or removes the layer if `text` is nullopt. Wakes the watchers if
  /// the effective configuration changes. On failure nothing changes.
  Result<> apply(Layer layer, const std::optional<std::string>& text) {
    return finish(layer, [&] { return text ? layers_.apply(layer, *text) : layers_.clear(layer); });
  }
  /// Replaces the environment layer.
  Result<> apply_environment(const std::vector<EnvironmentVariable>& variables) {
    return finish(Layer::kEnvironment, [&] { return layers_.apply_environment(variables); });
  }

  /// Returns the effective configuration as JSON, for display.
  std::string document() const {
    std::lock_guard lock(mutex_);
    return json_text(layers_.document());
  }
  /// Returns the highest layer that sets the field at `path`.
  Layer origin(std::string_view path) const {
    std::lock_guard lock(mutex_);
    return layers_.origin(path);
  }
  /// Returns why the layer's latest document was rejected, or nullopt if it was accepted.
  std::optional<Error> last_refusal(Layer layer) const {
    std::lock_guard lock(mutex_);
    return refusals_[static_cast<std::size_t>(layer)];
  }

 private:
  struct ByCreate {};

 public:
  /// Use create() instead.
  Configuration(ByCreate, T defaults, Reporter reporter)
      : reporter_(std::move(reporter)), layers_(std::move(defaults)), live_(layers_.value()) {}

 private:
  template <class Change>
  Result<> finish(Layer layer, Change change) {
    std::unique_lock lock(mutex_);
    Result<Applied> applied = change();
    std::optional<Error>& refusal = refusals_[static_cast<std::size_t>(layer)];
    refusal.reset();
    if (!applied) refusal = applied.error();
    // Published under the lock, so that the later of two concurrent changes wins.
    if (applied && applied->changed) live_.set(layers_.value());
    lock.unlock();
    report(layer, applied);
    if (!applied) return fail(std::move(applied));
    return {};
  }

  void report(Layer layer, const Result<Applied>& applied) {
    if (!reporter_) return;
    if (!applied) {
      reporter_({Report::Severity::kError, layer,
                 fmt::format("rejected, keeping the last valid configuration: {}", applied.error().message())});
      return;
    }
    for (const std::string& warning : applied->warnings) reporter_({Report::Severity::kWarning, layer, warning});
    if (applied->changed) {
      reporter_({Report::Severity::kInfo, layer, fmt::format("{}: changed the configuration", layer_name(layer))});
    }
  }

  const Reporter reporter_;
  mutable std::mutex mutex_;
  Layers<T> layers_;
  std::array<std::optional<Error>, kLayerCount> refusals_;
  const Live<T> live_;
};

}  // namespace skerry::config
