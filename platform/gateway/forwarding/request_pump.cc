// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/forwarding/request_pump.h"

#include <utility>

#include "skerry/async/go.h"
#include "skerry/async/timeout.h"

namespace skerry::platform::gateway {

void RequestPump::send_to(std::shared_ptr<http::Exchange> exchange) {
  exchange_ = std::move(exchange);
  exchange_changed_.set();
  if (!std::exchange(started_, true)) go_named("gateway request body", &RequestPump::run, shared_from_this());
}

void RequestPump::answered() { settled_.set(); }

void RequestPump::stop() {
  stopped_ = true;
  exchange_ = nullptr;
  exchange_changed_.set();
  settled_.set();
}

Task<> RequestPump::run(std::shared_ptr<RequestPump> self) {
  while (true) {
    Result<std::optional<std::string>> chunk = co_await self->body_.read().result();
    const std::shared_ptr<http::Exchange> exchange = co_await self->next_exchange();
    if (!exchange) co_return;
    if (!chunk) {
      self->fail(std::move(chunk).error());
      co_return;
    }
    self->begun_ = true;
    if (!*chunk) {
      self->depends_on_client_ = false;
      (void)co_await exchange->finish(self->body_.take_trailers()).result();
      co_await self->await_answer();
      co_return;
    }
    Task<> writing = exchange->write(std::move(**chunk));
    if (self->write_limit_ && !self->settled_.is_set()) writing = with_timeout(*self->write_limit_, std::move(writing));
    const Result<> written = co_await std::move(writing).result();
    if (written) continue;
    // The reader of the response sees any other failure itself.
    if (written.error().code() != Code::kDeadlineExceeded) co_return;
    self->depends_on_client_ = false;
    self->fail(written.error());
    co_return;
  }
}

Task<std::shared_ptr<http::Exchange>> RequestPump::next_exchange() {
  while (!exchange_ && !stopped_) {
    exchange_changed_.reset();
    co_await exchange_changed_.wait();
  }
  co_return exchange_;
}

Task<> RequestPump::await_answer() {
  if (!answer_limit_) co_return;
  const Result<> in_time = co_await with_timeout(*answer_limit_, settled_.wait()).result();
  if (!in_time && !settled_.is_set()) fail(Error::deadline_exceeded("timed out waiting for the upstream response"));
}

void RequestPump::fail(Error error) {
  failure_ = std::move(error);
  // Wake the task awaiting the response so that it sees the failure.
  if (const std::shared_ptr<http::Exchange> exchange = exchange_) exchange->cancel();
}

}  // namespace skerry::platform::gateway
