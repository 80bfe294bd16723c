// SPDX-License-Identifier: Apache-2.0
//
// An in-process message stream with a Sender at one end and a Receiver at the other. Use it to call a streaming method
// of a client, for example in a test:
//
//   auto [sender, receiver] = grpc::make_pipe<Book>();
//   scope.go([&, out = std::move(sender)]() mutable -> Task<> { co_await shelf.List(ListRequest(), std::move(out)); });
//   while (auto book = co_await receiver.receive()) use(*book);
#pragma once

#include <functional>
#include <mutex>

#include "skerry/async/select.h"
#include "skerry/grpc/stream.h"

namespace skerry::grpc {

/// The default number of messages that a pipe buffers before send() waits.
inline constexpr std::size_t kPipeMessages = 8;

template <class T>
struct Pipe {
  Sender<T> sender;
  Receiver<T> receiver;
};

namespace internal {

/// The state shared by both ends. `ended_` and `dropped_` carry no values; closing them wakes the other side.
template <class T>
class PipeState {
 public:
  explicit PipeState(std::size_t capacity) : messages_(capacity) {}

  Task<> send(T message) {
    if (dropped_.is_closed()) co_await Error::cancelled("the stream's receiver was destroyed");
    if (ended_.is_closed()) co_await Error::failed_precondition("the stream is closed");
    if (messages_.try_send(message)) co_return;
    std::optional<bool> nothing;
    const std::size_t chosen = co_await select(messages_.on_send(std::move(message)), dropped_.on_receive(nothing));
    if (chosen != 0) co_await Error::cancelled("the stream's receiver was destroyed");
  }

  Task<std::optional<T>> receive() {
    std::optional<T> message = messages_.try_receive();
    if (message) co_return message;
    std::optional<bool> nothing;
    const std::size_t chosen = co_await select(messages_.on_receive(message), ended_.on_receive(nothing));
    // Both cases may have been ready. Deliver buffered messages before the end of the stream.
    if (chosen == 1) message = messages_.try_receive();
    if (message) co_return message;
    std::optional<Error> error = end_error();
    if (error) co_await std::move(*error);
    co_return std::nullopt;
  }

  void end(std::optional<Error> error) {
    {
      std::lock_guard lock(mutex_);
      if (is_ended_) return;
      is_ended_ = true;
      error_ = std::move(error);
    }
    ended_.close();
  }

  void drop() {
    if (!dropped_.close_once()) return;
    if (on_drop) on_drop();
  }

  /// Called once when the receiver is destroyed. Set it before sharing the pipe.
  std::function<void()> on_drop;

 private:
  std::optional<Error> end_error() {
    std::lock_guard lock(mutex_);
    return error_;
  }

  skerry::Channel<T> messages_;
  skerry::Channel<bool> ended_{0};
  skerry::Channel<bool> dropped_{0};
  std::mutex mutex_;
  bool is_ended_ = false;
  std::optional<Error> error_;
};

template <class T>
class PipeSender final : public SenderEnd<T> {
 public:
  explicit PipeSender(std::shared_ptr<PipeState<T>> state) : state_(std::move(state)) {}
  Task<> send(T message) override { return state_->send(std::move(message)); }
  void end(std::optional<Error> error) override { state_->end(std::move(error)); }

 private:
  std::shared_ptr<PipeState<T>> state_;
};

template <class T>
class PipeReceiver final : public ReceiverEnd<T> {
 public:
  explicit PipeReceiver(std::shared_ptr<PipeState<T>> state) : state_(std::move(state)) {}
  Task<std::optional<T>> receive() override { return state_->receive(); }
  void drop() override { state_->drop(); }

 private:
  std::shared_ptr<PipeState<T>> state_;
};

template <class T>
Pipe<T> make_pipe(std::size_t capacity, std::function<void()> on_drop) {
  auto state = std::make_shared<PipeState<T>>(capacity);
  state->on_drop = std::move(on_drop);
  return {Sender<T>(std::make_shared<PipeSender<T>>(state)), Receiver<T>(std::make_shared<PipeReceiver<T>>(state))};
}

}  // namespace internal

/// Creates a pipe that buffers up to `capacity` messages. With 0, each send() waits for a receive().
template <class T>
Pipe<T> make_pipe(std::size_t capacity = kPipeMessages) {
  return internal::make_pipe<T>(capacity, nullptr);
}

}  // namespace skerry::grpc
