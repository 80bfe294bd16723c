// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/otlp/otlp_receiver.h"

#include <opentelemetry/proto/collector/logs/v1/logs_service.skerry.h>
#include <opentelemetry/proto/collector/metrics/v1/metrics_service.skerry.h>
#include <opentelemetry/proto/collector/trace/v1/trace_service.skerry.h>

#include "skerry/async/blocking.h"
#include "skerry/async/sleep.h"
#include "skerry/base/internal/text.h"
#include "skerry/grpc/compression.h"
#include "skerry/http/http_error.h"
#include "skerry/telemetry/attribute.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform::collector {
namespace {

namespace logs_service = opentelemetry::proto::collector::logs::v1;
namespace metrics_service = opentelemetry::proto::collector::metrics::v1;
namespace trace_v1 = opentelemetry::proto::collector::trace::v1;

/// Retry-After value for requests over the concurrency limit.
constexpr std::string_view kRetryAfterSeconds = "1";
/// The gRPC server parses JSON before the receiver sees it, so only its size limits the memory.
constexpr std::size_t kMaxGrpcJsonBytes = 1024 * 1024;
constexpr std::size_t kMaxLoggedCauseBytes = 300;

// The media type without its parameters, in lower case.
std::string media_type(const http::Headers& headers) {
  const std::string_view whole = headers.get("content-type").value_or("");
  return lower_case(trim_end(whole.substr(0, whole.find(';')), " "));
}

std::optional<OtlpEncoding> encoding_of(const http::Headers& headers) {
  const std::string type = media_type(headers);
  if (type == "application/x-protobuf") return OtlpEncoding::kProtobuf;
  if (type == "application/json") return OtlpEncoding::kJson;
  return std::nullopt;
}

http::Response otlp_answer(int status, OtlpEncoding encoding, std::string body) {
  http::Response response(status, http::Body(std::move(body)));
  const bool json = encoding == OtlpEncoding::kJson;
  // Cannot fail: the name and value are valid.
  (void)response.headers.add("content-type", json ? "application/json" : "application/x-protobuf");
  return response;
}

http::Response otlp_failure(const Error& error, OtlpEncoding encoding) {
  return otlp_answer(http::status_of(error), encoding, encode_otlp_error(error, encoding));
}

// RESOURCE_EXHAUSTED alone becomes the status 429, after which the sender would repeat the same request.
Error as_size_error(const Error& error) {
  return error.code() == Code::kResourceExhausted ? http::http_error(413, "{}", error.message()) : error;
}

Result<std::string> decoded_body(std::string body, std::string_view content_encoding, std::size_t max_bytes) {
  if (content_encoding.empty() || content_encoding == "identity") return body;
  const std::optional<grpc::Compression> compression = grpc::compression_from_name(content_encoding);
  if (!compression) {
    return fail(http::http_error(415, "content-encoding '{}' is not supported; use gzip", content_encoding));
  }
  Result<std::string> plain = grpc::decompress(*compression, body, max_bytes);
  if (plain) return plain;
  if (plain.error().code() == Code::kResourceExhausted) {
    return fail(http::http_error(413, "the decompressed request exceeds {} bytes; {}", max_bytes, kExportSizeAdvice));
  }
  return fail(Error::invalid_argument("the request body is not valid {} data", content_encoding));
}

}  // namespace

// Holds an in-flight request slot, if one was free.
class OtlpReceiver::Slot {
 public:
  explicit Slot(OtlpReceiver& receiver) : receiver_(receiver), taken_(receiver.slots_.try_acquire()) {
    if (!taken_) receiver.refused_.fetch_add(1, std::memory_order_relaxed);
  }
  ~Slot() {
    if (taken_) receiver_.slots_.release();
  }
  Slot(const Slot&) = delete;
  Slot& operator=(const Slot&) = delete;
  explicit operator bool() const { return taken_; }

 private:
  OtlpReceiver& receiver_;
  const bool taken_;
};

template <class Service, class Request, class Response>
class OtlpReceiver::GrpcSignal final : public Service {
 public:
  GrpcSignal(OtlpReceiver& receiver, Store store) : receiver_(receiver), store_(std::move(store)) {}

  /// The service, with an entry point that gets the bytes of a request. The generated one would parse them first, with
  /// no limit on the memory, and would refuse all records because of one.
  static grpc::ServiceDefinition definition(std::shared_ptr<GrpcSignal> signal) {
    grpc::ServiceDefinition service = grpc::ServiceTraits<Service>::definition(std::move(signal));
    const_cast<grpc::MethodDefinition&>(service.methods().front()).serve_unary = serve_bytes;
    return service;
  }

  Task<Response> Export(Request request) override { return export_bytes(request.SerializeAsString()); }

 private:
  static Task<> serve_bytes(void* service, std::string_view request, std::string& frame) {
    std::string bytes(request);
    frame = std::string();
    const Response response =
        co_await static_cast<GrpcSignal*>(static_cast<Service*>(service))->export_bytes(std::move(bytes));
    co_await grpc::append_message_frame(frame, response);
  }

  Task<Response> export_bytes(std::string bytes) {
    const Slot slot(receiver_);
    if (!slot)
      co_return Error::unavailable("the collector is busy; retry later, or raise telemetry.max_concurrent_exports");
    const AppendOutcome outcome = co_await blocking([&] { return store_(bytes, OtlpEncoding::kProtobuf); });
    Response response;
    (void)response.ParseFromString(encode_export_response(outcome, OtlpEncoding::kProtobuf, {}));
    co_return std::move(response);
  }

  OtlpReceiver& receiver_;
  const Store store_;
};

OtlpReceiver::OtlpReceiver(OtlpReceiverOptions options, std::size_t max_export_bytes)
    : max_export_bytes_(max_export_bytes),
      slots_(options.max_exports_in_progress),
      grpc_(grpc::ServerOptions{.receive_message_bytes_max = max_export_bytes}),
      grpc_as_json_(grpc::ServerOptions{.receive_message_bytes_max = kMaxGrpcJsonBytes}) {}

template <class Service, class Response, class Request>
void OtlpReceiver::accept(std::string path, std::string_view rejected_key,
                          Result<Request> (*decode)(std::string_view, OtlpEncoding, AppendOutcome*, std::size_t),
                          Sink<Request> sink) {
  Store store_only = [this, path, decode, sink = std::move(sink)](std::string_view body,
                                                                  OtlpEncoding encoding) -> Result<AppendOutcome> {
    AppendOutcome skipped;
    const Result<Request> request = decode(body, encoding, &skipped, max_export_bytes_);
    if (!request) {
      note_unreadable(unreadable_exports_, 1, path, request.error().message());
      return fail(as_size_error(request.error()));
    }
    Result<AppendOutcome> outcome = sink(*request);
    if (outcome && skipped.rejected > 0) {
      note_unreadable(unreadable_records_, skipped.rejected, path, skipped.message);
      outcome->rejected += skipped.rejected;
      outcome->message = std::move(skipped.message);
    }
    return outcome;
  };
  Store store = [this, path, store_only](std::string_view body, OtlpEncoding encoding) {
    Result<AppendOutcome> outcome = store_only(body, encoding);
    if (outcome && copy_) copy_(path, body, encoding);
    return outcome;
  };
  using Signal = GrpcSignal<Service, Request, Response>;
  for (grpc::Server* server : {&grpc_, &grpc_as_json_}) {
    server->add(Signal::definition(std::make_shared<Signal>(*this, store)));
  }
  signals_.emplace(std::move(path), HttpSignal{std::move(store), rejected_key, std::move(store_only)});
}

Result<> OtlpReceiver::store_copy(std::string_view path, std::string_view body, OtlpEncoding encoding) {
  const auto signal = signals_.find(path);
  if (signal == signals_.end()) return fail(Error::not_found("there is no signal at {}", path));
  const Result<AppendOutcome> outcome = signal->second.store_only(body, encoding);
  return outcome ? Result<>() : fail(outcome.error());
}

void OtlpReceiver::note_unreadable(std::atomic<std::uint64_t>& counter, std::size_t count, std::string_view path,
                                   std::string_view why) {
  counter.fetch_add(count, std::memory_order_relaxed);
  const std::scoped_lock lock(mutex_);
  unreadable_[std::string(path)] = telemetry::bounded_text(why, kMaxLoggedCauseBytes);
}

Task<> OtlpReceiver::keep_logging_unreadable() {
  for (;;) {
    std::map<std::string, std::string> causes;
    {
      const std::scoped_lock lock(mutex_);
      causes.swap(unreadable_);
    }
    for (const auto& [path, why] : causes) log::warning("OTLP data was refused", {{"path", path}, {"error", why}});
    co_await sleep(std::chrono::seconds(causes.empty() ? 5 : 60));
  }
}

void OtlpReceiver::accept_traces(Sink<OtlpTraceRequest> sink) {
  accept<trace_v1::TraceService, trace_v1::ExportTraceServiceResponse>("/v1/traces", "rejectedSpans",
                                                                       decode_trace_request, std::move(sink));
}

void OtlpReceiver::accept_metrics(Sink<OtlpMetricsRequest> sink) {
  accept<metrics_service::MetricsService, metrics_service::ExportMetricsServiceResponse>(
      "/v1/metrics", "rejectedDataPoints", decode_metrics_request, std::move(sink));
}

void OtlpReceiver::accept_logs(Sink<OtlpLogsRequest> sink) {
  accept<logs_service::LogsService, logs_service::ExportLogsServiceResponse>("/v1/logs", "rejectedLogRecords",
                                                                             decode_logs_request, std::move(sink));
}

Task<http::Response> OtlpReceiver::handle(http::Request request) {
  if (!grpc_.accepts(request)) return handle_http(std::move(request));
  if (media_type(request.headers).contains("json")) return grpc_as_json_.handle(std::move(request));
  return handle_grpc(std::move(request));
}

// The gRPC server refuses an oversized message before any method runs, so only its response tells of it. Overload
// has the same status and a detail would reach every gRPC client, so a test ties this to the server's wording.
Task<http::Response> OtlpReceiver::handle_grpc(http::Request request) {
  const std::string path(request.path());
  http::Response response = co_await grpc_.handle(std::move(request));
  std::string message(response.headers.get("grpc-message").value_or(""));
  if (response.headers.get("grpc-status") == "8" && message.contains("larger than")) {
    message.append("; ").append(kExportSizeAdvice);
    note_unreadable(unreadable_exports_, 1, path, message);
    co_await response.headers.set("grpc-message", message);
  }
  co_return std::move(response);
}

Task<http::Response> OtlpReceiver::handle_http(http::Request request) {
  const auto signal = signals_.find(request.path());
  if (signal == signals_.end()) co_return http::not_found(request);
  if (request.method != "POST") co_return http::method_not_allowed(request, {"POST"});
  const std::optional<OtlpEncoding> encoding = encoding_of(request.headers);
  if (!encoding) {
    co_return http::error_response(
        http::http_error(415, "content-type must be application/x-protobuf or application/json"));
  }
  co_return co_await receive(std::move(request), &signal->second, *encoding);
}

Task<http::Response> OtlpReceiver::receive(http::Request request, const HttpSignal* signal, OtlpEncoding encoding) {
  Result<std::string> body = co_await request.body.read_all(max_export_bytes_).result();
  const std::string path(request.path());
  if (!body && http::status_of(body.error()) == 413) {
    body = fail(http::http_error(413, "the request exceeds {} bytes; {}", max_export_bytes_, kExportSizeAdvice));
    note_unreadable(unreadable_exports_, 1, path, body.error().message());
  }
  if (!body) co_return otlp_failure(body.error(), encoding);
  // Only now, or slow senders would keep the others out. The server bounds the memory of unfinished bodies.
  const Slot slot(*this);
  if (!slot) {
    http::Response busy = otlp_failure(
        Error::unavailable("the collector is busy; retry later, or raise telemetry.max_concurrent_exports"), encoding);
    co_await busy.headers.add("retry-after", kRetryAfterSeconds);
    co_return std::move(busy);
  }
  std::string content_encoding(request.headers.get("content-encoding").value_or(""));
  const Result<AppendOutcome> outcome =
      co_await blocking([this, &path, signal, body = *std::move(body), content_encoding = std::move(content_encoding),
                         encoding]() mutable -> Result<AppendOutcome> {
        Result<std::string> plain = decoded_body(std::move(body), content_encoding, max_export_bytes_);
        if (plain) return signal->store(*plain, encoding);
        note_unreadable(unreadable_exports_, 1, path, plain.error().message());
        return fail(std::move(plain));
      }).result();
  if (!outcome) co_return otlp_failure(outcome.error(), encoding);
  co_return otlp_answer(200, encoding, encode_export_response(*outcome, encoding, signal->rejected_key));
}

}  // namespace skerry::platform::collector
