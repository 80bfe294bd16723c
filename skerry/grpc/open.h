// SPDX-License-Identifier: Apache-2.0
//
// grpc::open starts a streaming call and returns its sender and receiver, which are used like a pair of channels. The
// call runs as a child task of a scope:
//
//   co_await with_scope([&](Scope& scope) -> Task<> {
//     auto read = grpc::open(scope, shelf, &ShelfService::Read);
//     co_await read.requests.send(request);
//     read.requests.close();
//     while (auto book = co_await read.responses.receive()) use(*book);  // fails with the call's error
//   });
//
// A failed call reports its error through `responses` and does not itself fail the scope. Destroying `responses`
// cancels the call, so the scope's body can simply return when it has read enough.
#pragma once

#include <memory>
#include <mutex>
#include <type_traits>
#include <utility>

#include "skerry/async/scope.h"
#include "skerry/base/defer.h"
#include "skerry/grpc/pipe.h"
#include "skerry/grpc/stream.h"

namespace skerry::grpc {

/// The client side of a bidirectional streaming call. Close `requests` after the last request.
template <class Q, class R>
struct Duplex {
  Sender<Q> requests;
  Receiver<R> responses;
};

/// The client side of a client-streaming call. `response` delivers one message.
template <class Q, class R>
struct Upload {
  Sender<Q> requests;
  Receiver<R> response;
};

namespace internal {

/// Cancels a running call from another task. Thread-safe.
class CallCanceller {
 public:
  void cancel() {
    std::lock_guard lock(mutex_);
    cancelled_ = true;
    if (scope_ != nullptr) scope_->cancel();
  }
  void attach(Scope* scope) {
    std::lock_guard lock(mutex_);
    scope_ = scope;
    if (cancelled_ && scope_ != nullptr) scope_->cancel();
  }

 private:
  std::mutex mutex_;
  Scope* scope_ = nullptr;
  bool cancelled_ = false;
};

/// Runs a call that `canceller` can cancel.
template <class T>
Task<T> run_cancellable(std::shared_ptr<CallCanceller> canceller, Task<T> call) {
  return with_scope([canceller = std::move(canceller), call = std::move(call)](Scope& scope) mutable -> Task<T> {
    canceller->attach(&scope);
    Defer detach([&] { canceller->attach(nullptr); });
    if constexpr (std::is_void_v<T>) {
      co_await std::move(call);
    } else {
      co_return co_await std::move(call);
    }
  });
}

/// Runs a call that writes its responses to a pipe, then ends the pipe with the call's result.
template <class R>
Task<> run_responses(std::shared_ptr<CallCanceller> canceller, Task<> call, std::shared_ptr<PipeState<R>> responses) {
  Sender<R> end(std::make_shared<PipeSender<R>>(responses));
  Result<> outcome = co_await run_cancellable(std::move(canceller), std::move(call)).result();
  if (outcome) {
    end.close();
  } else {
    end.fail(std::move(outcome).error());
  }
}

template <class R>
Task<> run_single_response(std::shared_ptr<CallCanceller> canceller, Task<R> call, Sender<R> response) {
  Result<R> outcome = co_await run_cancellable(std::move(canceller), std::move(call)).result();
  if (!outcome) {
    response.fail(std::move(outcome).error());
    co_return;
  }
  // If the receiver was destroyed, the response is no longer needed.
  (void)co_await response.send(std::move(*outcome)).result();
  response.close();
}

template <class R>
struct CancellingPipe {
  std::shared_ptr<CallCanceller> canceller = std::make_shared<CallCanceller>();
  std::shared_ptr<PipeState<R>> state = std::make_shared<PipeState<R>>(kPipeMessages);
  CancellingPipe() {
    state->on_drop = [held = canceller] { held->cancel(); };
  }
  Receiver<R> receiver() { return Receiver<R>(std::make_shared<PipeReceiver<R>>(state)); }
  Sender<R> sender() { return Sender<R>(std::make_shared<PipeSender<R>>(state)); }
};

/// The sender passed to the method. It ignores end(): run_responses ends the stream once it knows the result.
template <class R>
class UnendedSender final : public SenderEnd<R> {
 public:
  explicit UnendedSender(std::shared_ptr<PipeState<R>> state) : state_(std::move(state)) {}
  Task<> send(R message) override { return state_->send(std::move(message)); }
  void end(std::optional<Error>) override {}

 private:
  std::shared_ptr<PipeState<R>> state_;
};

}  // namespace internal

/// Starts a bidirectional streaming call. `service` is a client or an implementation and must outlive the scope.
template <class S, class Q, class R>
Duplex<Q, R> open(Scope& scope, std::type_identity_t<S>& service, Task<> (S::*method)(Receiver<Q>, Sender<R>)) {
  internal::CancellingPipe<R> responses;
  Pipe<Q> requests = make_pipe<Q>();
  Task<> call = (service.*method)(std::move(requests.receiver),
                                  Sender<R>(std::make_shared<internal::UnendedSender<R>>(responses.state)));
  Duplex<Q, R> ends{std::move(requests.sender), responses.receiver()};
  scope.go(internal::run_responses<R>, responses.canceller, std::move(call), responses.state);
  return ends;
}

/// Starts a server-streaming call. `service` must outlive the scope.
template <class S, class Q, class R>
Receiver<R> open(Scope& scope, std::type_identity_t<S>& service, Task<> (S::*method)(Q, Sender<R>),
                 std::type_identity_t<Q> request) {
  internal::CancellingPipe<R> responses;
  Task<> call =
      (service.*method)(std::move(request), Sender<R>(std::make_shared<internal::UnendedSender<R>>(responses.state)));
  Receiver<R> receiver = responses.receiver();
  scope.go(internal::run_responses<R>, responses.canceller, std::move(call), responses.state);
  return receiver;
}

/// Starts a client-streaming call. Close `requests` to get the response. `service` must outlive the scope.
template <class S, class Q, class R>
Upload<Q, R> open(Scope& scope, std::type_identity_t<S>& service, Task<R> (S::*method)(Receiver<Q>)) {
  internal::CancellingPipe<R> response;
  Pipe<Q> requests = make_pipe<Q>();
  Task<R> call = (service.*method)(std::move(requests.receiver));
  Upload<Q, R> ends{std::move(requests.sender), response.receiver()};
  scope.go(internal::run_single_response<R>, response.canceller, std::move(call), response.sender());
  return ends;
}

}  // namespace skerry::grpc
