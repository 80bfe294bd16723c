// SPDX-License-Identifier: Apache-2.0
//
// TelemetryWatch takes the place of the collector. Spans and log lines become moments, states and lines of the story,
// and can be saved for the dashboard.
#pragma once

#include <deque>
#include <filesystem>
#include <memory>
#include <vector>

#include "platform/simulator_engine/watch/event_audit.h"
#include "platform/simulator_engine/watch/evidence.h"

namespace skerry::platform::simulator {

/// For a Telemetry whose log lines are read only as records.
std::unique_ptr<telemetry::LogSink> make_silent_sink();

class TelemetryWatch {
 public:
  TelemetryWatch(Stage& stage, EventAudit& audit, Evidence& evidence)
      : stage_(stage), audit_(audit), evidence_(evidence) {}

  /// The Telemetry must never be destroyed.
  void watch(Node& node, telemetry::Telemetry& telemetry);
  /// From now on, keeps everything for save().
  void keep() { is_keeping_ = true; }
  /// If the line is a fault, adds it to the kept log records of the users.
  void keep_fault(const StoryLine& line);
  /// Writes OTLP requests as N.traces and N.logs, with times that end at the real present.
  Result<> save(const std::filesystem::path& folder);

 private:
  struct Source {
    Node* node;
    telemetry::Telemetry* telemetry;
    std::vector<std::unique_ptr<telemetry::SpanData>> spans = {};
    std::vector<std::unique_ptr<telemetry::LogRecord>> logs = {};
  };

  void drain(Source& source);
  void note_span(Node& node, const telemetry::SpanData& span);
  void note_evidence(const Node& node, const telemetry::SpanData& span);
  void note_trouble(const telemetry::TraceId& trace, const std::string& state);
  void note_log(const Node& node, const telemetry::LogRecord& record);
  void check_error(const Node& node, std::string_view text);

  Stage& stage_;
  EventAudit& audit_;
  Evidence& evidence_;
  std::deque<Source> sources_;
  bool is_keeping_ = false;
};

}  // namespace skerry::platform::simulator
