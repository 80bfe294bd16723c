// SPDX-License-Identifier: Apache-2.0
#include "skerry/otlp/http_transport.h"

#include <google/protobuf/message.h>

#include "skerry/grpc/compression.h"
#include "skerry/http/client.h"
#include "skerry/http/http_error.h"
#include "skerry/http/response_error.h"
#include "skerry/resilience/retry_after.h"

namespace skerry::otlp {
namespace {

constexpr std::string_view kProtobufType = "application/x-protobuf";

// The OTLP specification lists the retryable statuses. All other statuses must map to non-retryable error
// codes.
Error error_of(const http::Response& response) {
  Error error = http::http_error(response.status, "the collector returned HTTP {}", response.status);
  switch (response.status) {
    case 429:
      error = Error::resource_exhausted("the collector returned HTTP 429");
      break;
    case 502:
    case 503:
    case 504:
      error = Error::unavailable("the collector returned HTTP {}", response.status);
      break;
    default:
      return Error::invalid_argument("{}", error.message());
  }
  const auto pause = http::internal::wanted_pause(response.headers).value_or(std::chrono::nanoseconds::zero());
  return retry_after(pause, std::move(error));
}

class HttpTransport final : public Transport {
 public:
  HttpTransport(Endpoint endpoint, std::shared_ptr<net::TlsClient> tls, RequestOptions options)
      : endpoint_(std::move(endpoint)), options_(std::move(options)), client_({.tls = std::move(tls)}) {}

  Task<SendOutcome> send_traces(std::shared_ptr<const TraceRequest> request) override {
    opentelemetry::proto::collector::trace::v1::ExportTraceServiceResponse response;
    co_await post("/v1/traces", request->SerializeAsString(), &response);
    co_return SendOutcome{response.partial_success().rejected_spans(), response.partial_success().error_message()};
  }
  Task<SendOutcome> send_metrics(std::shared_ptr<const MetricsRequest> request) override {
    opentelemetry::proto::collector::metrics::v1::ExportMetricsServiceResponse response;
    co_await post("/v1/metrics", request->SerializeAsString(), &response);
    co_return SendOutcome{response.partial_success().rejected_data_points(),
                          response.partial_success().error_message()};
  }
  Task<SendOutcome> send_logs(std::shared_ptr<const LogsRequest> request) override {
    opentelemetry::proto::collector::logs::v1::ExportLogsServiceResponse response;
    co_await post("/v1/logs", request->SerializeAsString(), &response);
    co_return SendOutcome{response.partial_success().rejected_log_records(),
                          response.partial_success().error_message()};
  }

 private:
  // `answer` lives in the awaiting coroutine's frame.
  Task<> post(std::string path, std::string body, google::protobuf::Message* answer) {
    http::Request request;
    request.method = "POST";
    request.target = options_.path.empty() ? endpoint_.base_path + path : options_.path;
    request.authority = endpoint_.authority;
    request.scheme = endpoint_.tls ? "https" : "http";
    for (const auto& [name, value] : options_.headers) co_await request.headers.add(name, value);
    co_await request.headers.set("content-type", kProtobufType);
    if (options_.gzip) {
      co_await request.headers.set("content-encoding", "gzip");
      body = grpc::compress(grpc::Compression::kGzip, body);
    }
    request.body = http::Body(std::move(body));
    http::Response response = co_await client_.send(std::move(request));
    const std::string bytes = co_await response.body.read_all(kMaxResponseBytes);
    if (response.status != 200) co_await error_of(response);
    // Some collectors send a JSON or empty body on success; an unparsable body is not a partial success.
    const std::string_view type = response.headers.get("content-type").value_or("");
    if (type.starts_with(kProtobufType)) (void)answer->ParseFromString(bytes);
  }

  const Endpoint endpoint_;
  const RequestOptions options_;
  http::Client client_;
};

}  // namespace

std::unique_ptr<Transport> make_http_transport(Endpoint endpoint, std::shared_ptr<net::TlsClient> tls,
                                               RequestOptions options) {
  return std::make_unique<HttpTransport>(std::move(endpoint), std::move(tls), std::move(options));
}

}  // namespace skerry::otlp
