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

/// Lives in the calling task's frame. A call still in flight at destruction counts as cancelled.
class UntracedCall final : TaskCall, skerry::internal::ContextValue {
 public:
  UntracedCall() : ContextValue(skerry::internal::ValueKind::kCall, static_cast<const TaskCall*>(this)) {}
  ~UntracedCall() {
    if (under_way_) [[unlikely]]
      cancel();
  }
  bool under_way() const { return under_way_; }

  /// Begins a call if this process serves the method and this class suffices for the running task's call. Returns the
  /// method, which outlives the call, or null with no side effects. Call at most once.
  const ServedMethod* begin(const Channel& channel, const Method& method);
  // If begin() returned a method, call one of these:
  void succeed() {
    under_way_ = false;
    handled_ok_.increment();
  }
  /// Marks the call as failed; returns the error to expose to the caller.
  Error fail(const Error& error);
  Error fail(const std::exception_ptr& panic);

 private:
  ServerCall* server() const override { return made().get(); }
  const CallOptions* client() const override { return nullptr; }
  std::shared_ptr<const void> share() const override { return std::shared_ptr<const TaskCall>(made()); }
  const std::shared_ptr<ServerCall>& made() const;
  void cancel();

  /// Set by begin().
  const ServedMethod* method_ = nullptr;
  bool under_way_ = false;
  /// Created on first use.
  mutable std::unique_ptr<std::shared_ptr<ServerCall>> call_;
  telemetry::Counter handled_ok_;
};

}  // namespace skerry::grpc::internal
