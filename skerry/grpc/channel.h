// SPDX-License-Identifier: Apache-2.0
//
// A Channel carries the calls of a generated client to a service, either over HTTP/2 (client.h) or in-process
// (local.h). Client interceptors run around every call on either kind.
#pragma once

#include <google/protobuf/message.h>

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/grpc/call.h"
#include "skerry/grpc/definition.h"
#include "skerry/grpc/method.h"

namespace skerry::grpc {

/// Supplies the requests of a client stream to a network channel.
class RequestSource {
 public:
  virtual ~RequestSource() = default;
  /// Returns the next request as an uncompressed frame, or nullopt at the end of the stream.
  virtual Task<std::optional<std::string>> next_frame() = 0;
};

/// Receives the responses of a server stream from a network channel.
class ResponseSink {
 public:
  virtual ~ResponseSink() = default;
  /// Delivers one message, waiting if the receiver is slow. `bytes` must outlive the task.
  virtual Task<> push(std::string_view bytes) = 0;
};

/// An outgoing call. Interceptors may change its options.
struct ClientCall {
  Method method;
  CallOptions options = {};
  /// The typed arguments. In-process channels use all of them; network channels use `request` and `response`.
  MethodArguments arguments = {};
  /// The type-erased streams for a network channel; null if the method does not stream in that direction.
  RequestSource* requests = nullptr;
  ResponseSink* responses = nullptr;
};

class ClientNext;
class Channel;
class Dispatcher;
struct ChannelInfo;
struct ChannelOptions;

/// Wraps every call on a channel. Interceptors run in the order listed:
///
///   options.interceptors.push_back([token](grpc::ClientCall& call, grpc::ClientNext next) -> Task<> {
///     call.options.metadata.add("authorization", "Bearer " + token);
///     co_await next();
///   });
using ClientInterceptor = std::function<Task<>(ClientCall& call, ClientNext next)>;
using ClientInterceptors = std::vector<ClientInterceptor>;

/// `co_await next()` runs the remaining interceptors and the call itself. Call it at most once.
class ClientNext {
 public:
  ClientNext(std::span<const ClientInterceptor> rest, ClientCall& call, Channel& channel)
      : rest_(rest), call_(&call), channel_(&channel) {}
  Task<> operator()();

 private:
  std::span<const ClientInterceptor> rest_;
  ClientCall* call_;
  Channel* channel_;
};

/// Thread-safe: tasks on all workers may use a channel concurrently.
class Channel {
 public:
  explicit Channel(ClientInterceptors interceptors = {}) : interceptors_(std::move(interceptors)) {}
  virtual ~Channel() = default;
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;

  /// Creates an HTTP/2 channel to "host:port", which connects on first use. The options are described in client.h.
  static std::shared_ptr<Channel> create(std::string target);
  static std::shared_ptr<Channel> create(std::string target, ChannelOptions options);

  /// For generated code. Runs the call through the interceptors, with the options of the enclosing with_options. The
  /// task fails if the call fails. `call` must outlive the task.
  Task<> call(ClientCall& call);

  /// Returns the dispatcher of an in-process channel, otherwise null. Valid for the lifetime of the channel.
  const Dispatcher* services_here() const { return services_here_; }
  bool has_interceptors() const { return !interceptors_.empty(); }

  /// Returns diagnostics (channel_info.h); empty for an in-process channel.
  virtual Task<ChannelInfo> describe();

 protected:
  Channel(ClientInterceptors interceptors, const Dispatcher& services_here)
      : interceptors_(std::move(interceptors)), services_here_(&services_here) {}

 private:
  friend class ClientNext;
  /// Performs the call, after the interceptors.
  virtual Task<> transmit(ClientCall& call) = 0;

  ClientInterceptors interceptors_;
  const Dispatcher* const services_here_ = nullptr;
};

}  // namespace skerry::grpc
