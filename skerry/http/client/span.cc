// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/client/span.h"

#include "skerry/http/server/telemetry.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::http::internal {
namespace {

/// To a client an answer of 4xx is a failure too.
constexpr int kMinFailedStatus = 400;

}  // namespace

ClientSpan::ClientSpan(const RequestHead& request) {
  // A gRPC call has its span already, which knows its name and its code.
  if (request.headers.get("content-type").value_or("").starts_with("application/grpc")) return;
  span_.emplace(telemetry::current(), telemetry::SpanName::outliving(method_label(request.method)),
                telemetry::SpanOptions{.kind = telemetry::SpanKind::kClient});
  if (!span_->recording()) return;
  span_->set("server.address", request.authority);
  span_->set("url.path", request.path());
}

void ClientSpan::finish(const Error* failure, int status) {
  if (!span_) return;
  if (failure != nullptr) {
    span_->fail(*failure);
  } else if (status >= kMinFailedStatus) {
    span_->fail(std::to_string(status), reason_phrase(status));
  }
  if (span_->recording()) {
    span_->set("http.request.method", span_->name());
    if (failure == nullptr) span_->set("http.response.status_code", status);
  }
  span_.reset();
}

}  // namespace skerry::http::internal
