// SPDX-License-Identifier: Apache-2.0
//
// The samples from this module's public headers. A test compiles this file; nothing runs it.
#include "skerry/async/runtime.h"
#include "skerry/async/sync.h"
#include "skerry/telemetry/ambient.h"
#include "skerry/telemetry/attribute.h"
#include "skerry/telemetry/baggage.h"
#include "skerry/telemetry/export_queue.h"
#include "skerry/telemetry/in_span.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/metrics.h"
#include "skerry/telemetry/outcome.h"
#include "skerry/telemetry/runtime_metrics.h"
#include "skerry/telemetry/span.h"
#include "skerry/telemetry/span_context.h"
#include "skerry/telemetry/telemetry.h"
#include "skerry/telemetry/trace_id.h"

namespace skerry::telemetry {
namespace {

struct Order {};
struct Receipt {};
struct Cards {
  Task<Receipt> charge(Order) { co_return Receipt(); }
};

void ambient_sample(Telemetry& telemetry) {
  AttachTelemetry attached(telemetry);  // in main's task, or in a test
  BaggageGuard tenant(current_baggage().with("tenant", "blue"));
}

void attribute_sample(Span& span, std::string_view id, int total) {
  span.set("order_id", id);
  log::info("order stored", {{"order_id", id}, {"total_cents", total}});
}

void baggage_sample() {
  Baggage baggage = Baggage().with("tenant", "blue");
  baggage.find("tenant");  // "blue"
  baggage.header();        // "tenant=blue"
}

void export_queue_sample(SpanQueue& queue, Event& filled) {
  queue.open();
  queue.wake_at(1, [&] { filled.set(); });  // called once, on the thread that pushes the item
  std::vector<std::unique_ptr<SpanData>> batch = queue.drain(512);
}

Task<> in_span_sample(Cards cards, Order order) {
  Receipt receipt = co_await in_span("charge card", cards.charge(order));
}

void log_sample(std::string_view id, int total) {
  log::info("order stored", {{"order_id", id}, {"total_cents", total}});
}

void outcome_sample(std::string_view id) {
  Span span = Span::start("place order");
  span.set("order.id", id);
  set_outcome(span, "cancelled", "OUT_OF_STOCK");
}

void metrics_sample(Metrics& metrics, std::chrono::nanoseconds elapsed) {
  Counter orders = metrics.counter("orders_total", "Orders stored");
  orders.increment();
  HistogramFamily latency = metrics.histograms("query_seconds", "Query duration", {"table"});
  latency.with({"orders"}).observe(elapsed);
}

void runtime_metrics_sample(Telemetry& telemetry) {
  const std::vector<MetricCallback> runtime_metrics = add_runtime_metrics(telemetry.metrics(), Runtime::current());
}

void span_sample(int amount) {
  Span span = Span::start("charge card");
  span.set("amount_cents", amount);
}

void span_context_sample(std::string_view traceparent, std::string_view tracestate, const SpanContext& context) {
  std::optional<SpanContext> parent = parse_trace_headers(traceparent, tracestate);
  char buffer[kTraceparentBytes];
  std::string_view outgoing = write_traceparent(context, buffer);
}

void telemetry_sample(std::string_view id) {
  Telemetry telemetry({.service = "order"});
  AttachTelemetry attached(telemetry);
  telemetry.metrics().counter("orders_total", "Orders stored").increment();
  log::info("order stored", {{"order_id", id}});
}

void trace_id_sample() {
  TraceId id = TraceId::generate();
  id.to_hex();  // "4bf92f3577b34da6a3ce929d0e0e4736"
  std::optional<TraceId> same = TraceId::from_hex(id.to_hex());
}

}  // namespace
}  // namespace skerry::telemetry
