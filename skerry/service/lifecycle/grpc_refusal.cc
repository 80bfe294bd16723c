// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/lifecycle/grpc_refusal.h"

#include "skerry/grpc/content_type.h"
#include "skerry/grpc/status.h"
#include "skerry/http/limit.h"
#include "skerry/resilience/retry_after.h"

namespace skerry::internal {

bool is_grpc_call(const http::Request& request) {
  return grpc::parse_content_type(request.headers.get("content-type").value_or("")).protocol == grpc::Protocol::kGrpc;
}

Task<http::Response> grpc_refusal(Error error) {
  http::count_limit_of(error);
  http::Response response(200);
  co_await response.headers.set("content-type", "application/grpc");
  co_await response.headers.set("grpc-status", std::string(grpc::status_text(error.code())));
  co_await response.headers.set("grpc-message", grpc::encode_status_message(error.message()));
  if (const auto delay = retry_after(error))
    co_await response.headers.set("grpc-retry-pushback-ms", std::to_string(*delay / std::chrono::milliseconds(1)));
  co_return std::move(response);
}

}  // namespace skerry::internal
