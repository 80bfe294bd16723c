// SPDX-License-Identifier: Apache-2.0
//
// RequestPump streams a request body upstream with backpressure, possibly while the response is arriving. It runs in
// its own task because the response body is read after the handler has returned. Until the first chunk has been sent,
// the request can be retried elsewhere. Use it on one worker.
//
//   auto pump = std::make_shared<RequestPump>(std::move(request.body), 15s, 300s);
//   pump->send_to(exchange);
//   Result<http::ResponseHead> head = co_await exchange->head().result();
//   if (!head && !pump->begun()) pump->send_to(another);
//   ...
//   pump->stop();
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include "skerry/async/sync.h"
#include "skerry/http/body.h"
#include "skerry/http/client.h"

namespace skerry::platform::gateway {

class RequestPump final : public std::enable_shared_from_this<RequestPump> {
 public:
  /// `answer_limit`: timeout for the response headers after the body is sent. `write_limit`: how long the upstream may
  /// take to accept a chunk before it has responded. nullopt means no timeout.
  RequestPump(http::Body body, std::optional<std::chrono::nanoseconds> answer_limit,
              std::optional<std::chrono::nanoseconds> write_limit)
      : body_(std::move(body)), answer_limit_(answer_limit), write_limit_(write_limit) {}
  RequestPump(const RequestPump&) = delete;
  RequestPump& operator=(const RequestPump&) = delete;

  /// Sends the body, or what is left of it, to this exchange from now on. The first call starts the task.
  void send_to(std::shared_ptr<http::Exchange> exchange);
  /// The exchange failed: the next chunk waits for another one.
  void forget_exchange() { exchange_ = nullptr; }
  /// True once body data, or the end of an empty body, has been forwarded.
  bool begun() const { return begun_; }
  /// Why the gateway aborted the exchange: reading the client's body failed (the error carries the response status), or
  /// the response timed out.
  const std::optional<Error>& failure() const { return failure_; }
  /// True until the client's body has ended properly or the upstream has stopped reading it.
  bool depends_on_client() const { return depends_on_client_; }
  const std::optional<std::chrono::nanoseconds>& answer_limit() const { return answer_limit_; }
  /// Signals that the response headers have arrived.
  void answered();
  /// Stops forwarding. The rest of the client's body is not read.
  void stop();

 private:
  static Task<> run(std::shared_ptr<RequestPump> self);
  Task<std::shared_ptr<http::Exchange>> next_exchange();
  Task<> await_answer();
  void fail(Error error);

  http::Body body_;
  const std::optional<std::chrono::nanoseconds> answer_limit_;
  const std::optional<std::chrono::nanoseconds> write_limit_;
  std::shared_ptr<http::Exchange> exchange_;
  Event exchange_changed_;
  Event settled_;
  std::optional<Error> failure_;
  bool started_ = false;
  bool begun_ = false;
  bool depends_on_client_ = true;
  bool stopped_ = false;
};

}  // namespace skerry::platform::gateway
