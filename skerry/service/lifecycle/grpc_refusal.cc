// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/lifecycle/grpc_refusal.h"

#include "skerry/base/encoding.h"
#include "skerry/grpc/content_type.h"
#include "skerry/grpc/status.h"
#include "skerry/http/internal/client_error.h"
#include "skerry/http/limit.h"
#include "skerry/resilience/retry_after.h"

namespace skerry::internal {
namespace {

http::Response status_only_response(const Error& error) {
  http::Response response(200);
  response.headers.add_validated("content-type", "application/grpc");
  response.headers.add_validated("grpc-status", grpc::status_text(error.code()));
  (void)response.headers.set("grpc-message", grpc::encode_status_message(error.message()));
  // Tells the caller that this is no exhausted quota, oversized message or refusal by the method.
  const std::string reason(error.detail("reason"));
  if (reason == "OVERLOADED" || reason == http::internal::kCallerDeniedReason)
    response.headers.add_validated(
        "grpc-status-details-bin",
        base64_encode(grpc::encode_status_details(Error(error.code(), error.message()).with_detail("reason", reason)),
                      false));
  if (const auto delay = retry_after(error))
    response.headers.add_validated("grpc-retry-pushback-ms", std::to_string(*delay / std::chrono::milliseconds(1)));
  return response;
}

}  // namespace

bool is_grpc_call(const http::Request& request) {
  return grpc::parse_content_type(request.headers.get("content-type").value_or("")).protocol == grpc::Protocol::kGrpc;
}

Task<http::Response> grpc_refusal(Error error) {
  http::count_limit_of(error);
  co_return status_only_response(error);
}

http::Handler behind_guards(const std::vector<http::Middleware>& guards, http::Handler calls) {
  for (auto guard = guards.rbegin(); guard != guards.rend(); ++guard) {
    // Each on its own, or outer middleware could turn an error into a response that is not gRPC.
    calls = http::wrap(http::map_errors(status_only_response), http::wrap(*guard, std::move(calls)));
  }
  return calls;
}

}  // namespace skerry::internal
