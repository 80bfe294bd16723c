// SPDX-License-Identifier: Apache-2.0
//
// Per-call options and metadata. A client wraps the call, and a service method inspects the call that it is serving:
//
//   co_await grpc::with_metadata({{"x-tenant", "blue"}}, shelf.Find(request));  // in the client
//   auto tenant = grpc::call().metadata().find("x-tenant");                     // in the service
//
// Deadlines and cancellation belong to the current task and propagate automatically, so `co_await with_timeout(200ms,
// shelf.Find(request))` is a call with a deadline.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "skerry/async/internal/context_values.h"
#include "skerry/async/task.h"
#include "skerry/grpc/compression.h"
#include "skerry/grpc/metadata.h"
#include "skerry/grpc/method.h"
#include "skerry/telemetry/span_context.h"

namespace skerry::net {
struct TlsIdentity;
}

namespace skerry::grpc {

/// The metadata that the server sent with its response.
struct ResponseMetadata {
  Metadata headers;
  Metadata trailers;
};

/// Options for outgoing calls; see with_options.
struct CallOptions {
  /// Sent to the server before the first message.
  Metadata metadata = {};
  /// If no server is reachable, wait until the deadline instead of failing with UNAVAILABLE. If unset, the channel's
  /// service config decides; the default is false.
  std::optional<bool> wait_for_ready = std::nullopt;
  /// The compression of request messages.
  Compression compression = Compression::kIdentity;
  /// If set, receives the response metadata when the call ends, even on failure. Must outlive the call.
  ResponseMetadata* received = nullptr;
};

class ServerCall;

namespace internal {

/// A task's gRPC context: the call that it is serving and the options for its outgoing calls.
class TaskCall {
 public:
  virtual ServerCall* server() const = 0;
  virtual const CallOptions* client() const = 0;

 protected:
  ~TaskCall() = default;
};

/// Returns the current task's context, or null.
const TaskCall* current_call();

/// Sets the current task's context for the lifetime of this object.
class CallValue final : skerry::internal::ContextValue {
 public:
  explicit CallValue(std::shared_ptr<const TaskCall> call)
      : ContextValue(skerry::internal::ValueKind::kCall, call.get()), call_(std::move(call)) {
    enter();
  }

 private:
  std::shared_ptr<const void> share() const override { return call_; }
  const std::shared_ptr<const TaskCall> call_;
};

/// Returns the current task's context with `options` merged over the options already in effect.
std::shared_ptr<const TaskCall> call_with_options(CallOptions options);

}  // namespace internal

/// The call that a service method is serving. It remains valid for the method's task and the tasks that the method
/// starts, but must not be used by two tasks concurrently. Metadata is only sent while the call is in progress.
class ServerCall : public internal::TaskCall {
 public:
  explicit ServerCall(Method method) : method_(method) {}
  virtual ~ServerCall() = default;
  ServerCall(const ServerCall&) = delete;
  ServerCall& operator=(const ServerCall&) = delete;

  const Method& method() const { return method_; }
  /// The request metadata.
  const Metadata& metadata() const;
  /// The client's address, such as "127.0.0.1:51234"; "local" for an in-process call.
  virtual std::string_view peer() const = 0;
  /// The identity in the client's verified certificate, or null. Valid for the lifetime of the call.
  virtual const net::TlsIdentity* peer_identity() const { return nullptr; }
  /// Whether the caller is in this process.
  virtual bool is_local() const { return false; }
  /// The caller's span context if it was received over the network; otherwise invalid.
  virtual telemetry::SpanContext remote_span() const { return {}; }
  /// The caller's baggage header if it was received over the network; otherwise empty.
  virtual std::string_view remote_baggage() const { return {}; }

  /// Adds a response header, sent before the first message. Fails with FAILED_PRECONDITION after that message, and with
  /// INVALID_ARGUMENT for invalid metadata.
  Result<> add_header(std::string_view key, std::string value);
  /// Adds a trailer, sent after the last message. Fails with INVALID_ARGUMENT for invalid metadata.
  Result<> add_trailer(std::string_view key, std::string value);
  /// Compresses subsequent responses. Has no effect if the client does not accept this compression.
  void compress_responses(Compression compression) { response_compression_ = compression; }

  // Used by the transports.
  const Metadata& headers() const { return headers_; }
  const Metadata& trailers() const { return trailers_; }
  Compression response_compression() const { return response_compression_; }
  void headers_are_sent() { headers_sent_ = true; }
  ServerCall* server() const final { return const_cast<ServerCall*>(this); }
  const CallOptions* client() const final { return nullptr; }

 protected:
  /// Returns the request metadata. Called once, on first use.
  virtual Metadata received_metadata() const = 0;

 private:
  Method method_;
  mutable std::optional<Metadata> metadata_;
  Metadata headers_;
  Metadata trailers_;
  Compression response_compression_ = Compression::kIdentity;
  bool headers_sent_ = false;
};

/// Returns the call that the current task is serving. Panics if there is none; see find_call.
ServerCall& call();
/// Returns the call that the current task is serving, or null.
ServerCall* find_call();

/// Applies the options to every call that `task` makes, in addition to those of an enclosing with_options.
template <class T>
Task<T> with_options(CallOptions options, Task<T> task) {
  const internal::CallValue value(internal::call_with_options(std::move(options)));
  if constexpr (std::is_void_v<T>) {
    co_await std::move(task);
  } else {
    co_return co_await std::move(task);
  }
}

/// Sends the metadata with every call that `task` makes.
template <class T>
Task<T> with_metadata(Metadata metadata, Task<T> task) {
  CallOptions options;
  options.metadata = std::move(metadata);
  return with_options(std::move(options), std::move(task));
}

}  // namespace skerry::grpc
