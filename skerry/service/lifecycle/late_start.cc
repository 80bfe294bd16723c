// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/lifecycle/late_start.h"

#include "skerry/base/internal/number.h"
#include "skerry/grpc/timeout.h"
#include "skerry/http/limit.h"

namespace skerry::internal {

Result<> spend_timeout(http::Headers& headers, std::chrono::nanoseconds waited) {
  using std::chrono::milliseconds;
  const auto of_grpc = headers.get("grpc-timeout");
  std::optional<std::chrono::nanoseconds> timeout;
  if (of_grpc) {
    timeout = grpc::parse_timeout(*of_grpc);
  } else if (const auto ms = parse_number<std::uint32_t>(headers.get("connect-timeout-ms").value_or(""))) {
    timeout = milliseconds(*ms);
  }
  if (timeout && *timeout <= waited)
    return fail(http::limit_error("deadline", 504, "the deadline passed before the request could start"));
  if (!timeout || waited < milliseconds(1)) return {};
  if (of_grpc) return headers.set("grpc-timeout", grpc::format_timeout(*timeout - waited));
  return headers.set("connect-timeout-ms", std::to_string(std::chrono::ceil<milliseconds>(*timeout - waited).count()));
}

}  // namespace skerry::internal
