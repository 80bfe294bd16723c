// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/watch/telemetry_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "skerry/base/internal/text.h"
#include "skerry/disk/internal/replace_file.h"
#include "skerry/otlp/convert.h"

namespace skerry::platform::simulator {
namespace {

using telemetry::SpanKind;

// How a Database reports a statement that is invalid, or was written for another schema.
constexpr auto kSchemaErrors = std::to_array<std::string_view>(
    {"INTERNAL: prepare: ", "INTERNAL: execute: ", "execute: NOT NULL constraint failed", "(SQLSTATE 42",
     "(SQLSTATE 23502)"});
constexpr std::size_t kItemsPerRequest = 512;

class SilentSink final : public telemetry::LogSink {
  void write(std::string_view) override {}
};

std::string text_of(const telemetry::Attribute& attribute) {
  return std::visit([](const auto& value) { return fmt::to_string(value); }, attribute.value);
}

std::string attribute_of(const telemetry::SpanData& span, std::string_view key) {
  const auto found = std::ranges::find(span.attributes, key, &telemetry::Attribute::key);
  return found != span.attributes.end() ? text_of(*found) : "";
}

bool is_http_call(const telemetry::SpanData& span) {
  return span.kind == SpanKind::kClient && !attribute_of(span, "url.path").empty();
}

std::string result_of(const telemetry::SpanData& span) {
  for (const char* key : {"http.response.status_code", "skerry.event.outcome", "error.type"}) {
    if (std::string result = attribute_of(span, key); !result.empty()) return result;
  }
  // These get their result as an attribute.
  const bool is_event = span.kind == SpanKind::kConsumer && attribute_of(span, "messaging.system").empty();
  if (is_event || is_http_call(span)) return "cancelled";
  return span.status.code == telemetry::SpanStatusCode::kError ? "failed" : "ok";
}

std::string name_of_work(const telemetry::SpanData& span) {
  if (std::string type = attribute_of(span, "cloudevents.event_type"); !type.empty()) return type;
  return is_http_call(span) ? std::string(trim(span.name + " " + attribute_of(span, "server.address"))) : span.name;
}

template <class T>
std::vector<T> take_batch(std::vector<T>& items) {
  const auto end = items.begin() + static_cast<std::ptrdiff_t>(std::min(items.size(), kItemsPerRequest));
  std::vector<T> batch(std::make_move_iterator(items.begin()), std::make_move_iterator(end));
  items.erase(items.begin(), end);
  return batch;
}

}  // namespace

std::unique_ptr<telemetry::LogSink> make_silent_sink() { return std::make_unique<SilentSink>(); }

void TelemetryWatch::watch(Node& node, telemetry::Telemetry& telemetry) {
  telemetry.spans().open();
  telemetry.log_records().open();
  drain(sources_.emplace_back(&node, &telemetry));
}

void TelemetryWatch::drain(Source& source) {
  telemetry::LogQueue& logs = source.telemetry->log_records();
  telemetry::SpanQueue& spans = source.telemetry->spans();
  // Each is kept first, because noting it may end the run.
  for (auto& record : logs.drain(logs.pending())) note_log(*source.node, *source.logs.emplace_back(std::move(record)));
  for (auto& span : spans.drain(spans.pending())) note_span(*source.node, *source.spans.emplace_back(std::move(span)));
  if (!is_keeping_) {
    source.logs.clear();
    source.spans.clear();
  }
  const auto wake = [this, &source] { stage_.soon([this, &source] { drain(source); }); };
  logs.wake_at(1, wake);
  spans.wake_at(1, wake);
}

void TelemetryWatch::note_span(Node& node, const telemetry::SpanData& span) {
  const bool has_failed = span.status.code == telemetry::SpanStatusCode::kError;
  // The statements of SQL have moments of their own.
  const bool is_exchange = span.kind != SpanKind::kInternal && span.kind != SpanKind::kProducer &&
                           attribute_of(span, "db.system.name") != "postgresql";
  if (span.name.starts_with("etcdserverpb.") || span.name == "GET /health") return;
  note_evidence(node, span);
  if (!is_exchange && !has_failed) return;
  std::string_view verb = "ran";
  if (span.kind == SpanKind::kServer) verb = "answered";
  if (span.kind == SpanKind::kClient) verb = "called";
  if (span.kind == SpanKind::kConsumer) verb = "received";
  const std::string subject = name_of_work(span);
  const std::string text = fmt::format("{} {}: {}", verb, subject, result_of(span));
  if (stage_.is_telling()) {
    const Weight usual = span.kind == SpanKind::kClient ? Weight::kDetail : Weight::kStep;
    std::string why = span.status.message;
    const std::string code = result_of(span);
    why = why.starts_with(code) ? why.substr(code.size()) : std::string(why.empty() ? "" : " ") + why;
    stage_.tell(has_failed ? Weight::kTrouble : usual, node.name, text + why, span.context.trace_id,
                span.kind == SpanKind::kServer ? subject_of(node.machine->name, subject) : "");
  }
  stage_.reach(node.machine->name + ": " + text);
  if (has_failed || text.ends_with(": duplicate"))
    note_trouble(span.context.trace_id, node.machine->name + ": " + text);
  check_error(node, span.status.message);
  if (span.kind == SpanKind::kConsumer && !attribute_of(span, "skerry.queue.attempt").empty()) {
    audit_.note_attempt(node, attribute_of(span, "messaging.message.id"),
                        EventAudit::tasks_of_trace(span.context.trace_id), false);
  } else if (span.kind == SpanKind::kConsumer) {
    audit_.note_attempt(node, attribute_of(span, "messaging.consumer.group.name"),
                        attribute_of(span, "cloudevents.event_id"),
                        !attribute_of(span, "skerry.event.outcome").empty());
  }
  if (is_exchange) stage_.pass({&node, verb, subject, fmt::format("as it {}", verb), span.context.trace_id});
}

void TelemetryWatch::note_evidence(const Node& node, const telemetry::SpanData& span) {
  const bool has_failed = span.status.code == telemetry::SpanStatusCode::kError;
  const std::string result = result_of(span);
  // The span that publishes an event has the name of its handler.
  if (span.kind != SpanKind::kConsumer && !attribute_of(span, "cloudevents.event_type").empty()) return;
  if (span.kind != SpanKind::kClient) {
    if (result == "501") evidence_.note_missing_feature(node, span.name + " answered 501");
    if (has_failed && span.kind == SpanKind::kServer)
      evidence_.note_error(fmt::format("{} answered {}: {}", node.machine->name, span.name, result));
    return evidence_.note_work(node, name_of_work(span), !has_failed && !result.starts_with('4'));
  }
  const bool is_rpc = !is_http_call(span) && span.name.contains('/');
  const std::string host = attribute_of(span, "server.address");
  const bool is_answered = !attribute_of(span, "http.response.status_code").empty();
  if (has_failed && is_rpc) evidence_.note_failed_method(node, span.name);
  // The network reports the hosts that are no services.
  if (has_failed && is_http_call(span) && !is_answered && !host.contains('.')) evidence_.note_host(host);
  if (has_failed && is_http_call(span) && host.contains('.') && span.status.message.contains("refused"))
    evidence_.note_refused_call(host, attribute_of(span, "url.full"));
  if (node.machine->name != kUsers || (!is_rpc && !is_http_call(span))) return;
  evidence_.note_users_call(
      fmt::format("{} {}: {} {}", span.name, attribute_of(span, "url.full"), result, span.status.message),
      !has_failed && result != "cancelled");
}

void TelemetryWatch::note_trouble(const telemetry::TraceId& trace, const std::string& state) {
  if (trace.valid() && stage_.listeners().on_trouble) stage_.listeners().on_trouble(trace, state);
}

void TelemetryWatch::note_log(const Node& node, const telemetry::LogRecord& record) {
  const bool is_trouble = record.level >= telemetry::LogLevel::kWarning;
  std::string text = record.message;
  for (const auto& attribute : record.attributes) text += fmt::format(" {}={}", attribute.key, text_of(attribute));
  stage_.tell(is_trouble ? Weight::kTrouble : Weight::kDetail, node.name, "logged: " + text, record.trace_id);
  if (is_trouble) {
    const std::string state = fmt::format("{}: logged \"{}\"", node.machine->name, record.message);
    stage_.reach(state);
    note_trouble(record.trace_id, state);
  }
  // Its span names the route of a failed request.
  if (record.level >= telemetry::LogLevel::kError && record.message != "a request failed")
    evidence_.note_error(fmt::format("{} logged \"{}\"", node.machine->name, record.message));
  check_error(node, text);
  if (record.message == "panic") stage_.violate(Check::kNoPanic, fmt::format("{}: {}", node.name, text));
}

void TelemetryWatch::check_error(const Node& node, std::string_view text) {
  // Its disk fails as it dies.
  if (node.is_doomed) return;
  if (text.contains("UNIMPLEMENTED")) evidence_.note_missing_feature(node, text);
  if (text.contains("INTERNAL: panic: ") || text.contains("error=panic: "))
    stage_.violate(Check::kNoPanic, fmt::format("{}: {}", node.name, text));
  if (std::ranges::any_of(kSchemaErrors, [&](std::string_view error) { return text.contains(error); }))
    stage_.violate(Check::kValidSql, fmt::format("{}: {}", node.name, text));
}

void TelemetryWatch::keep_fault(const StoryLine& line) {
  if (!is_keeping_ || line.weight != Weight::kFault) return;
  sources_.front().logs.push_back(std::make_unique<telemetry::LogRecord>(
      telemetry::LogRecord{.time = system_now(),
                           .level = telemetry::LogLevel::kWarning,
                           .message = fmt::format("fault: {} {}", line.node, line.text),
                           .trace_id = telemetry::TraceId::from_hex(line.trace).value_or(telemetry::TraceId())}));
}

Result<> TelemetryWatch::save(const std::filesystem::path& folder) {
  const auto shift = std::chrono::system_clock::now() - system_now();  // tidy: allow(clock) for a real dashboard
  int files = 0;
  Result<> written;
  const auto write = [&](std::string_view signal, const google::protobuf::Message& request) {
    written = disk::internal::replace_file(folder / fmt::format("{}.{}", ++files, signal), request.SerializeAsString());
  };
  for (Source& source : sources_) {
    for (const auto& record : source.logs) record->time += shift;
    for (const auto& span : source.spans) {
      span->start += shift;
      span->end += shift;
      for (telemetry::SpanEvent& event : span->events) event.time += shift;
    }
    const telemetry::Resource& resource = source.telemetry->resource();
    while (written && !source.spans.empty()) write("traces", otlp::trace_request(resource, take_batch(source.spans)));
    while (written && !source.logs.empty()) write("logs", otlp::logs_request(resource, take_batch(source.logs)));
  }
  return written;
}

}  // namespace skerry::platform::simulator
