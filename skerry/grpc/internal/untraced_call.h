// SPDX-License-Identifier: Apache-2.0
//
// The fast path for an in-process unary call with an unsampled trace, no interceptors and no options. It supports
// grpc::call(), counts the call and converts panics to INTERNAL. One more clock read, span or allocation would cost as
// much as the call itself, so the ServerCall is created on demand.
#pragma once

#include <exception>
#include <memory>

#include "skerry/async/internal/context_values.h"
#include "skerry/base/error.h"
#include "skerry/grpc/call.h"
#include "skerry/grpc/channel.h"
#include "skerry/grpc/definition.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::grpc::internal {

/// Lives in the frame of the task that makes the call. One that has begun and not ended when this goes was cancelled.
class UntracedCall final : TaskCall, skerry::internal::ContextValue {
 public:
  UntracedCall() : ContextValue(skerry::internal::ValueKind::kCall, static_cast<const TaskCall*>(this)) {}
  ~UntracedCall() {
    if (under_way_) [[unlikely]]
      cancel();
  }
  bool under_way() const { return under_way_; }

  /// Begins a call, where this process serves the method and the running task's call of it needs no more than this: the
  /// method then, which outlives the call. Else null, and nothing has happened. Once.
  const ServedMethod* begin(const Channel& channel, const Method& method);
  // After begin() has given a method, one of these:
  void succeed() {
    under_way_ = false;
    handled_ok_.increment();
  }
  /// The call has failed; gives the error as its caller may see it.
  Error fail(const Error& error);
  Error fail(const std::exception_ptr& panic);

 private:
  ServerCall* server() const override { return made().get(); }
  const CallOptions* client() const override { return nullptr; }
  std::shared_ptr<const void> share() const override { return std::shared_ptr<const TaskCall>(made()); }
  const std::shared_ptr<ServerCall>& made() const;
  void cancel();

  /// Since begin().
  const ServedMethod* method_ = nullptr;
  bool under_way_ = false;
  /// Null until somebody asks.
  mutable std::unique_ptr<std::shared_ptr<ServerCall>> call_;
  telemetry::Counter handled_ok_;
};

}  // namespace skerry::grpc::internal
