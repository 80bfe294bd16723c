// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/middleware.h"

#include "skerry/async/timeout.h"
#include "skerry/http/internal/client_error.h"
#include "skerry/http/internal/error_responses.h"
#include "skerry/http/internal/guard_collector.h"
#include "skerry/http/internal/hand_over.h"
#include "skerry/http/internal/route_signature.h"
#include "skerry/http/limit.h"
#include "skerry/http/typed.h"

namespace skerry::http {
namespace {

Error too_large(std::uint64_t max_bytes) {
  return limit_error("limit_body", 413, "the body is larger than {} bytes", max_bytes);
}

/// Forwards a body up to a size limit.
class LimitedReader final : public BodyReader {
 public:
  LimitedReader(Body body, std::uint64_t max_bytes) : body_(std::move(body)), max_bytes_(max_bytes) {}

  Task<std::optional<std::string>> read() override {
    std::optional<std::string> chunk = co_await body_.read();
    if (chunk) {
      if (chunk->size() > max_bytes_ - read_) co_return too_large(max_bytes_);
      read_ += chunk->size();
    } else {
      trailers_ = body_.take_trailers();
    }
    co_return std::move(chunk);
  }
  Headers& trailers() override { return trailers_; }
  void set_kept_bytes(std::size_t bytes) override { body_.set_kept_bytes(bytes); }

 private:
  Body body_;
  const std::uint64_t max_bytes_;
  std::uint64_t read_ = 0;
  Headers trailers_;
};

Task<Response> refuse(Error error) { co_return std::move(error); }

}  // namespace

Task<Response> Next::answered(Task<Response> response) {
  Result<Response> handled = co_await response.result();
  if (handled) co_return *std::move(handled);
  co_return error_response(internal::error_for_client(handled.error()));
}

Handler wrap(Middleware middleware, Handler handler) {
  return [middleware = std::move(middleware), handler = std::move(handler)](Request&& request) {
    return middleware(std::move(request), Next(handler));
  };
}

Middleware map_errors(ErrorAnswer answer) {
  return internal::with_description(
      [answer = std::move(answer)](Request&& request, Next next) {
        return internal::with_errors_mapped(&answer, next(std::move(request)));
      },
      [](internal::RouteSignature& signature) { signature.maps_errors = true; });
}

Middleware limit_time(std::chrono::nanoseconds limit) {
  return internal::no_guard<internal::HttpOnly>([limit](Request&& request, Next next) {
    const auto* waited = request.attached<internal::WaitedFor>();
    const std::chrono::nanoseconds left = waited != nullptr ? limit - waited->time : limit;
    if (waited != nullptr && left.count() <= 0)
      return refuse(Error::deadline_exceeded("the deadline passed before the request could start"));
    return with_timeout(left, next(std::move(request)));
  });
}

Middleware limit_body(std::uint64_t max_bytes) {
  return internal::no_guard<internal::HttpOnly>([max_bytes](Request&& request, Next next) {
    const std::optional<std::uint64_t> size = request.body.size();
    if (size.value_or(0) > max_bytes) return refuse(too_large(max_bytes));
    if (!size) request.body = Body(std::make_unique<LimitedReader>(std::move(request.body), max_bytes));
    return next(std::move(request));
  });
}

Middleware limit_parsed_body(std::size_t max_bytes) {
  return internal::no_guard<internal::HttpOnly>([max_bytes](Request&& request, Next next) {
    request.attach(internal::ParsedBodyLimit{max_bytes});
    return next(std::move(request));
  });
}

}  // namespace skerry::http
