// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/http/client/response_reader.h"
#include "skerry/http/client/send.h"

namespace skerry::http::internal {
namespace {

using TimePoint = std::chrono::steady_clock::time_point;

/// The client's total deadline, and the server it is waiting for.
struct TotalDeadline {
  TimePoint at;
  std::chrono::milliseconds limit;
  std::string authority;

  /// Runs the task under the deadline. Earlier failures pass through unchanged.
  template <class T>
  Task<T> keep(Task<T> task) const {
    Result<T> result = co_await with_deadline(at, std::move(task)).result();
    if (!result && result.error().code() == Code::kDeadlineExceeded && steady_now() >= at) {
      co_return Error::deadline_exceeded("the request to {} timed out after {} ms (total_timeout)", authority,
                                         limit.count())
          .as_server_fault();
    }
    co_return co_await std::move(result);
  }
};

/// A body that has to be read before the deadline.
class TimedReader final : public ResponseReader {
 public:
  TimedReader(Body body, TotalDeadline deadline) : body_(std::move(body)), deadline_(std::move(deadline)) {}
  Task<std::optional<std::string>> read() override {
    std::optional<std::string> chunk = co_await deadline_.keep(body_.read());
    if (!chunk) trailers_ = body_.take_trailers();
    co_return std::move(chunk);
  }
  Headers& trailers() override { return trailers_; }

 private:
  Body body_;
  const TotalDeadline deadline_;
  Headers trailers_;
};

}  // namespace

Task<ResponseHead> head_in_time(std::shared_ptr<ClientExchange> exchange, std::string authority,
                                std::chrono::milliseconds first_byte_timeout) {
  Result<ResponseHead> head = co_await with_timeout(first_byte_timeout, exchange->head()).result();
  if (!head && head.error().code() == Code::kDeadlineExceeded) {
    co_return Error::deadline_exceeded("{} did not respond within {} ms (first_byte_timeout)", authority,
                                       first_byte_timeout.count())
        .as_server_fault();
  }
  co_return co_await std::move(head);
}

Task<Response> send_in_time(ClientCall call, Request request) {
  const std::chrono::milliseconds limit = call.options().total_timeout;
  TotalDeadline deadline{.at = steady_now() + limit, .limit = limit, .authority = request.authority};
  Response response = co_await deadline.keep(send_by_policy(std::move(call), std::move(request)));
  if (!response.body.is_complete()) {
    const std::optional<std::uint64_t> size = response.body.size();
    response.body = Body(std::make_unique<TimedReader>(std::move(response.body), std::move(deadline)), size);
  }
  co_return std::move(response);
}

}  // namespace skerry::http::internal
