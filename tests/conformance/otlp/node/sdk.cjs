// SPDX-License-Identifier: Apache-2.0
// Sends a span, a counter, a histogram and a log record as OTLP JSON, as sdk_test.py expects them, and prints the trace
// ID.
const { ROOT_CONTEXT, trace } = require("@opentelemetry/api");
const { OTLPLogExporter } = require("@opentelemetry/exporter-logs-otlp-http");
const { OTLPMetricExporter } = require("@opentelemetry/exporter-metrics-otlp-http");
const { OTLPTraceExporter } = require("@opentelemetry/exporter-trace-otlp-http");
const { detectResources, envDetector } = require("@opentelemetry/resources");
const { BatchLogRecordProcessor, LoggerProvider } = require("@opentelemetry/sdk-logs");
const { MeterProvider, PeriodicExportingMetricReader } = require("@opentelemetry/sdk-metrics");
const { BatchSpanProcessor, TracerProvider } = require("@opentelemetry/sdk-trace");

const WARN = 13;
const resource = detectResources({ detectors: [envDetector] });
const spans = new BatchSpanProcessor({ exporter: new OTLPTraceExporter() });
const traces = new TracerProvider({ resource, spanProcessors: [spans] });
const reader = new PeriodicExportingMetricReader({ exporter: new OTLPMetricExporter() });
const metrics = new MeterProvider({ resource, readers: [reader] });
const records = new BatchLogRecordProcessor({ exporter: new OTLPLogExporter() });
const logs = new LoggerProvider({ resource, processors: [records] });

const span = traces.getTracer("conformance").startSpan("checkout");
const meter = metrics.getMeter("conformance");
meter.createCounter("orders.placed").add(3, { "shop.region": "eu" });
meter.createHistogram("checkout.duration", { unit: "s" }).record(0.25);
logs.getLogger("conformance").emit({
  context: trace.setSpan(ROOT_CONTEXT, span),
  severityNumber: WARN,
  body: "Größe is low",
  attributes: { sku: "pear", left: 2, reorder: true },
});
span.end();

Promise.all([traces.shutdown(), metrics.shutdown(), logs.shutdown()]).then(() => console.log(span.spanContext().traceId));
