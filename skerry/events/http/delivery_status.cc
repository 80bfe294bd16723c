// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/http/delivery_status.h"

#include <utility>

#include "skerry/http/response_error.h"
#include "skerry/resilience/retry_after.h"

namespace skerry::events::internal {

Task<http::Response> expect_accepted(http::Response response) {
  const int status = response.status;
  if (status / 100 == 2) co_return std::move(response);
  const Result<http::Response> answer = co_await http::error_for_status(std::move(response)).result();
  if (answer) co_return Error::failed_precondition("the server returned {}; redirects are not followed", status);
  // The message of a Skerry error does not name the status.
  const std::string prefix = fmt::format("the server returned {}", status);
  const std::string& text = answer.error().message();
  const bool retry = status == 404 || status == 408 || status == 409 || status == 429 || status >= 500;
  const Error error(retry ? Code::kUnknown : Code::kFailedPrecondition,
                    text.starts_with(prefix) ? text : prefix + ": " + text);
  const std::optional<std::chrono::nanoseconds> delay = retry_after(answer.error());
  co_return delay ? retry_after(*delay, error) : error;
}

}  // namespace skerry::events::internal
