// SPDX-License-Identifier: Apache-2.0
//
// A ServiceDefinition pairs a service implementation with a table of type-erased methods, so that the dispatcher can
// call them. Generated code builds it:
//
//   grpc::ServiceDefinition definition = grpc::ServiceTraits<ShelfService>::definition(std::make_shared<Shelf>());
#pragma once

#include <google/protobuf/message.h>

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/grpc/internal/message_stream.h"
#include "skerry/grpc/method.h"
#include "skerry/grpc/stream.h"

namespace skerry::grpc {

/// Pointers to a method's arguments, of exactly the types Q, R, Receiver<Q> and Sender<R>. Arguments that the method
/// does not have are null. The objects must outlive the call; the receiver and sender are moved from.
struct MethodArguments {
  google::protobuf::Message* request = nullptr;
  google::protobuf::Message* response = nullptr;
  void* requests = nullptr;
  void* responses = nullptr;
};

/// The type-erased entry points of one method.
struct MethodDefinition {
  Method method;
  /// The default instances of the message types.
  const google::protobuf::Message* request = nullptr;
  const google::protobuf::Message* response = nullptr;

  /// Calls the method with typed arguments.
  Task<> (*call)(void* service, MethodArguments arguments) = nullptr;
  /// For unary methods: parses the request (INTERNAL on failure) and calls the method. On entry, `frame` owns the bytes
  /// that `request` refers to; on return, it holds the response as an uncompressed frame. It must outlive the task.
  Task<> (*serve_unary)(void* service, std::string_view request, std::string& frame) = nullptr;
  /// For streaming methods: calls the method with a sender or receiver on the stream. The stream must outlive the task
  /// and any work that the method starts with them.
  Task<> (*serve_stream)(void* service, std::shared_ptr<MessageStream> stream) = nullptr;
};

class MethodMetrics;

/// A method bound to its service implementation.
struct ServedMethod {
  const MethodDefinition* definition = nullptr;
  void* implementation = nullptr;
  MethodMetrics* metrics = nullptr;
};

namespace internal {

template <class>
struct MethodShape;

template <class S, class Q, class R>
struct MethodShape<Task<R> (S::*)(Q)> {
  using Service = S;
  using Request = Q;
  using Response = R;
  template <auto kMethod>
  static Task<> call(void* service, MethodArguments arguments) {
    Q& request = static_cast<Q&>(*arguments.request);
    static_cast<R&>(*arguments.response) = co_await (static_cast<S*>(service)->*kMethod)(std::move(request));
  }
  template <auto kMethod>
  static Task<> serve_unary(void* service, std::string_view bytes, std::string& frame) {
    Q request;
    if (!parse_message(request, bytes)) co_await unreadable_message(request);
    // Free the buffer: the parsed message has its own copy, and the method may run for a long time.
    frame = std::string();
    R response = co_await (static_cast<S*>(service)->*kMethod)(std::move(request));
    co_await append_message_frame(frame, response);
  }
  template <auto kMethod>
  static void define(MethodDefinition& definition) {
    definition.serve_unary = serve_unary<kMethod>;
  }
};

template <class S, class Q, class R>
struct MethodShape<Task<> (S::*)(Q, Sender<R>)> {
  using Service = S;
  using Request = Q;
  using Response = R;
  template <auto kMethod>
  static Task<> call(void* service, MethodArguments arguments) {
    return (static_cast<S*>(service)->*kMethod)(std::move(static_cast<Q&>(*arguments.request)),
                                                std::move(*static_cast<Sender<R>*>(arguments.responses)));
  }
  template <auto kMethod>
  static Task<> serve_stream(void* service, std::shared_ptr<MessageStream> stream) {
    std::optional<Q> request = co_await receive_message<Q>(*stream);
    if (!request) co_await missing_request();
    co_await (static_cast<S*>(service)->*kMethod)(std::move(*request), stream_sender<R>(std::move(stream)));
  }
  template <auto kMethod>
  static void define(MethodDefinition& definition) {
    definition.serve_stream = serve_stream<kMethod>;
  }
};

template <class S, class Q, class R>
struct MethodShape<Task<R> (S::*)(Receiver<Q>)> {
  using Service = S;
  using Request = Q;
  using Response = R;
  template <auto kMethod>
  static Task<> call(void* service, MethodArguments arguments) {
    static_cast<R&>(*arguments.response) =
        co_await (static_cast<S*>(service)->*kMethod)(std::move(*static_cast<Receiver<Q>*>(arguments.requests)));
  }
  template <auto kMethod>
  static Task<> serve_stream(void* service, std::shared_ptr<MessageStream> stream) {
    R response = co_await (static_cast<S*>(service)->*kMethod)(stream_receiver<Q>(stream));
    std::string frame;
    co_await append_message_frame(frame, response);
    co_await stream->write_frame(std::move(frame));
  }
  template <auto kMethod>
  static void define(MethodDefinition& definition) {
    definition.serve_stream = serve_stream<kMethod>;
  }
};

template <class S, class Q, class R>
struct MethodShape<Task<> (S::*)(Receiver<Q>, Sender<R>)> {
  using Service = S;
  using Request = Q;
  using Response = R;
  template <auto kMethod>
  static Task<> call(void* service, MethodArguments arguments) {
    return (static_cast<S*>(service)->*kMethod)(std::move(*static_cast<Receiver<Q>*>(arguments.requests)),
                                                std::move(*static_cast<Sender<R>*>(arguments.responses)));
  }
  template <auto kMethod>
  static Task<> serve_stream(void* service, std::shared_ptr<MessageStream> stream) {
    return (static_cast<S*>(service)->*kMethod)(stream_receiver<Q>(stream), stream_sender<R>(stream));
  }
  template <auto kMethod>
  static void define(MethodDefinition& definition) {
    definition.serve_stream = serve_stream<kMethod>;
  }
};

}  // namespace internal

/// A comment from a .proto file, with the full name of the element that it documents.
struct Comment {
  std::string_view name;
  std::string_view text;
};

class ServiceDefinition {
 public:
  /// `implementation` must point to the generated interface, not to a derived class: methods are called through it.
  ServiceDefinition(std::string_view full_name, std::shared_ptr<void> implementation)
      : full_name_(full_name), implementation_(std::move(implementation)) {}

  /// Adds a method, as in add<&UserService::GetUser>(ServiceTraits<UserService>::kMethods[0]).
  template <auto kMethod>
  void add(const Method& method) {
    using Shape = internal::MethodShape<decltype(kMethod)>;
    MethodDefinition definition{.method = method,
                                .request = &Shape::Request::default_instance(),
                                .response = &Shape::Response::default_instance(),
                                .call = Shape::template call<kMethod>};
    Shape::template define<kMethod>(definition);
    methods_.push_back(definition);
  }

  /// Sets the comments of the service, its methods and their messages. They must have static storage duration.
  void set_comments(std::span<const Comment> comments) { comments_ = comments; }
  std::span<const Comment> comments() const { return comments_; }

  /// For example, "shop.v1.UserService".
  const std::string& full_name() const { return full_name_; }
  const std::vector<MethodDefinition>& methods() const { return methods_; }
  void* implementation() const { return implementation_.get(); }

 private:
  std::string full_name_;
  std::shared_ptr<void> implementation_;
  std::vector<MethodDefinition> methods_;
  std::span<const Comment> comments_;
};

}  // namespace skerry::grpc
