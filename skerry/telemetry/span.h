// SPDX-License-Identifier: Apache-2.0
//
// A Span measures one operation of a trace, from construction to destruction. It becomes the running task's current
// span, so everything that the task calls, spawns or publishes in the meantime becomes its child.
//
//   Span span = Span::start("charge card");
//   span.set("amount_cents", amount);
//
// An unsampled span propagates its ids but records nothing, so its attributes are dropped. If it fails, it is still
// exported, with everything set from `fail` onwards. To get attributes on every failure, set them after the status.
//
// A span belongs to one task and cannot be copied or moved. The spans of a task must end in reverse order of creation.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/error.h"
#include "skerry/telemetry/ambient.h"
#include "skerry/telemetry/span_data.h"

namespace skerry::telemetry {

/// A span's name. References a literal or takes over a std::string, so that an unsampled span copies no text. Name the
/// kind of operation, never its data: "GET /users/{id}".
class SpanName {
 public:
  template <std::size_t kSize>
  SpanName(const char (&literal)[kSize]) : text_(literal) {}
  SpanName(std::string name) : owned_(std::move(name)) {}

  /// References `text`, which must outlive the span.
  static SpanName outliving(std::string_view text) {
    SpanName name("");
    name.text_ = text;
    return name;
  }

  std::string_view view() const { return owned_.empty() ? text_ : std::string_view(owned_); }

 private:
  std::string_view text_;
  std::string owned_;
};

struct SpanOptions {
  SpanKind kind = SpanKind::kInternal;
  /// A remote parent. If invalid (the default), the parent is the running task's current span, if any.
  SpanContext parent = {};
  /// Starts a new trace even if there is a current span.
  bool new_trace = false;
  /// The start time, if the operation began before the span was created.
  std::optional<std::chrono::steady_clock::time_point> start = {};
  /// Spans that caused this span but are not its parent.
  std::vector<SpanContext> links = {};
};

class [[nodiscard]] Span {
 public:
  /// Starts a span in the running task's Telemetry and makes it the current span.
  static Span start(SpanName name, SpanOptions options = {});
  /// Like start(), but in `telemetry`, which must outlive the span.
  Span(Telemetry& telemetry, SpanName name, SpanOptions options = {});
  /// Ends the span.
  ~Span();
  Span(const Span&) = delete;
  Span& operator=(const Span&) = delete;

  std::string_view name() const { return name_.view(); }
  /// The ids to propagate. Invalid if tracing is off and there is no parent.
  const SpanContext& context() const { return trace_.trace.span; }
  /// Whether attributes and events are recorded. Check this before computing expensive values.
  bool recording() const { return data_ != nullptr; }

  /// Sets an attribute, replacing any earlier value of `key`.
  void set(std::string_view key, FieldValue value);
  /// Records an event with the current time.
  void add_event(std::string_view name, std::initializer_list<Field> fields = {});
  /// Changes the name, for example when a server learns the route after the span has started.
  void rename(SpanName name);

  /// Marks the span as failed and sets the attribute "error.type". The span is then exported even if its trace is not
  /// sampled. `type` should have low cardinality: an error code name, a status or a class name.
  void fail(std::string_view type, std::string_view message);
  /// Marks the span as failed with the error's code and text.
  void fail(const Error& error);
  /// Marks the span as successful, regardless of its children. Most spans leave the status unset.
  void succeed();
  /// Records a panic as an OpenTelemetry "exception" event and fails the span. `origin` is where the panic was raised.
  void record_panic(std::string_view type, std::string_view message, std::string_view origin);

  /// Ends the span early and makes the previous span current again. Idempotent. Later calls of set(), fail() and the
  /// like have no effect.
  void end();

 private:
  Telemetry& telemetry() { return *trace_.trace.telemetry; }
  void begin_recording();
  WallTime wall_time(std::chrono::steady_clock::time_point when) const;

  internal::TraceValue trace_;
  SpanName name_;
  SpanId parent_id_;
  SpanKind kind_;
  bool parent_remote_ = false;
  bool traced_ = false;
  bool ended_ = false;
  std::chrono::steady_clock::time_point start_;
  std::unique_ptr<SpanData> data_;
  std::vector<SpanContext> links_;
};

}  // namespace skerry::telemetry
