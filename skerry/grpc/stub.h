// SPDX-License-Identifier: Apache-2.0
//
// Client stubs for the four kinds of call, for use by generated code only. A stub holds the messages, senders and
// receivers while the channel performs the call.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "skerry/async/task.h"
#include "skerry/grpc/channel.h"
#include "skerry/grpc/internal/message_stream.h"
#include "skerry/grpc/internal/untraced_call.h"
#include "skerry/grpc/service.h"

namespace skerry::grpc {

/// The default body of a service method: fails with UNIMPLEMENTED.
template <class R = void>
Task<R> unimplemented(Method method) {
  Error error = Error::unimplemented("{} does not implement {}", method.service(), method.name());
  if constexpr (std::is_void_v<R>) {
    co_await std::move(error);
  } else {
    co_return std::move(error);
  }
}

namespace internal {

template <class Q>
class ReceiverSource final : public RequestSource {
 public:
  explicit ReceiverSource(Receiver<Q>& receiver) : receiver_(receiver) {}
  Task<std::optional<std::string>> next_frame() override {
    std::optional<Q> request = co_await receiver_.receive();
    if (!request) co_return std::nullopt;
    std::string frame;
    co_await append_message_frame(frame, *request);
    co_return std::move(frame);
  }

 private:
  Receiver<Q>& receiver_;
};

template <class R>
class SenderSink final : public ResponseSink {
 public:
  explicit SenderSink(Sender<R>& sender) : sender_(sender) {}
  Task<> push(std::string_view bytes) override {
    R response;
    if (!parse_message(response, bytes)) return failed_task(unreadable_message(response));
    return sender_.send(std::move(response));
  }

 private:
  Sender<R>& sender_;
};

/// The sender passed to an in-process method. The stream ends with the call, not with this sender.
template <class R>
class LentSender final : public SenderEnd<R> {
 public:
  explicit LentSender(Sender<R>& sender) : sender_(&sender) {}
  Task<> send(R message) override {
    if (sender_ == nullptr) return failed_task(Error::cancelled("the call has already ended"));
    if (ended_) return failed_task(Error::failed_precondition("the stream is closed"));
    return sender_->send(std::move(message));
  }
  void end(std::optional<Error>) override { ended_ = true; }
  /// Detaches from the borrowed sender when the call ends.
  void take_back() { sender_ = nullptr; }

 private:
  Sender<R>* sender_;
  bool ended_ = false;
};

/// Lends a sender for the lifetime of this object and ends its stream with the call's result.
template <class R>
class Loan {
 public:
  explicit Loan(Sender<R>& sender)
      : sender_(sender), sink_(sender), end_(std::make_shared<LentSender<R>>(sender)), lent_(end_) {}
  ~Loan() { end_->take_back(); }
  Loan(const Loan&) = delete;
  Loan& operator=(const Loan&) = delete;

  void attach(ClientCall& call) {
    call.arguments.responses = &lent_;
    call.responses = &sink_;
  }
  void finish(const Result<>& outcome) {
    if (outcome) {
      sender_.close();
    } else {
      sender_.fail(outcome.error());
    }
  }

 private:
  Sender<R>& sender_;
  SenderSink<R> sink_;
  std::shared_ptr<LentSender<R>> end_;
  Sender<R> lent_;
};

template <class R>
Task<R> panicked(std::exception_ptr panic) {
  std::rethrow_exception(std::move(panic));
  co_return R();
}

/// Makes a unary call through the channel.
template <class Q, class R>
Task<R> call_channel(Channel& channel, Method method, Q& request) {
  R response;
  ClientCall call{.method = method, .arguments = {.request = &request, .response = &response}};
  co_await channel.call(call);
  co_return std::move(response);
}

/// Awaits the service method directly if nothing needs to wrap it, and otherwise calls through the channel. An
/// in-process call therefore costs one coroutine frame, and its response is not moved.
template <auto kMethod>
class [[nodiscard]] UnaryCall final : skerry::internal::Continuation {
  using Shape = MethodShape<decltype(kMethod)>;
  using Request = Shape::Request;
  using Response = Shape::Response;

 public:
  UnaryCall(Channel& channel, const Method& method, Request& request)
      : Continuation(skerry::internal::Delivery::kResult), channel_(channel), method_(method), request_(request) {}

  bool await_ready() const noexcept { return false; }
  template <class P>
  std::coroutine_handle<> await_suspend(std::coroutine_handle<P> frame) {
    parent = &frame.promise();
    const ServedMethod* served = untraced_.begin(channel_, method_);
    if (served != nullptr) [[likely]] {
      end_.task.frame = call_service(served->implementation).release();
    } else {
      end_.task.frame = call_channel<Request, Response>(channel_, method_, request_).release();
    }
    end_.task.frame.promise().continuation = this;
    return skerry::internal::transfer_to(end_.task.frame);
  }
  skerry::internal::TaskEnd<Response>& await_resume() {
    if (end_.error || end_.task.frame.promise().has_panic()) [[unlikely]] {
      end_.error = failure();
    } else if (untraced_.under_way()) {
      untraced_.succeed();
    }
    return end_;
  }

 private:
  Task<Response> call_service(void* service) {
    try {
      return (static_cast<Shape::Service*>(service)->*kMethod)(std::move(request_));
    } catch (...) {
      return panicked<Response>(std::current_exception());
    }
  }
  /// Returns the call's error, or rethrows a panic from a client interceptor.
  [[gnu::noinline]] Error failure() {
    if (end_.error) return untraced_.under_way() ? untraced_.fail(*end_.error) : std::move(*end_.error);
    const std::exception_ptr panic = end_.task.frame.promise().panic();
    if (!untraced_.under_way()) std::rethrow_exception(panic);
    return untraced_.fail(panic);
  }
  void drop_child() noexcept override { std::exchange(end_.task.frame, nullptr).destroy(); }
  void deliver(Error&& error, bool) noexcept override { end_.error.emplace(std::move(error)); }

  Channel& channel_;
  const Method& method_;
  Request& request_;
  UntracedCall untraced_;
  skerry::internal::TaskEnd<Response> end_;
};

}  // namespace internal

namespace stub {

/// Makes a unary call from a generated client method:
///
///   co_return co_await grpc::stub::unary<&ShelfService::Find>(channel, method, request);
///
/// The request is moved from. All three arguments must outlive the call.
template <auto kMethod, class Q>
internal::UnaryCall<kMethod> unary(Channel& channel, const Method& method, Q& request) {
  return internal::UnaryCall<kMethod>(channel, method, request);
}

template <class Q, class R>
Task<> server_stream(std::shared_ptr<Channel> channel, Method method, Q request, Sender<R> responses) {
  internal::Loan<R> loan(responses);
  ClientCall call{.method = method, .arguments = {.request = &request}};
  loan.attach(call);
  Result<> outcome = co_await channel->call(call).result();
  loan.finish(outcome);
  co_await std::move(outcome);
}

template <class R, class Q>
Task<R> client_stream(std::shared_ptr<Channel> channel, Method method, Receiver<Q> requests) {
  R response;
  internal::ReceiverSource<Q> source(requests);
  ClientCall call{.method = method, .arguments = {.response = &response, .requests = &requests}, .requests = &source};
  co_await channel->call(call);
  co_return std::move(response);
}

template <class Q, class R>
Task<> bidirectional(std::shared_ptr<Channel> channel, Method method, Receiver<Q> requests, Sender<R> responses) {
  internal::Loan<R> loan(responses);
  internal::ReceiverSource<Q> source(requests);
  ClientCall call{.method = method, .arguments = {.requests = &requests}, .requests = &source};
  loan.attach(call);
  Result<> outcome = co_await channel->call(call).result();
  loan.finish(outcome);
  co_await std::move(outcome);
}

}  // namespace stub

}  // namespace skerry::grpc
