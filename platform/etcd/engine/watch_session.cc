// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/engine/watch_session.h"

#include "skerry/base/clock.h"

namespace skerry::platform::etcd {
namespace {

// Clients expect the reason to contain an error formatted as by grpc-go.
std::string reason_of(const Error& error) {
  std::string_view code = "InvalidArgument";
  if (error.code() == Code::kUnauthenticated) code = "Unauthenticated";
  if (error.code() == Code::kPermissionDenied) code = "PermissionDenied";
  return fmt::format("rpc error: code = {} desc = {}", code, error.message());
}

}  // namespace

WatchSession::WatchSession(Engine& engine) : engine_(engine) {
  std::lock_guard lock(engine_.mutex_);
  stream_ = engine_.hub_.open_stream([ready = ready_] { ready.try_send(true); });
}

WatchSession::~WatchSession() {
  std::lock_guard lock(engine_.mutex_);
  engine_.hub_.close_stream(stream_);
}

void WatchSession::create(const etcdserverpb::WatchCreateRequest& request) {
  const Credentials credentials = engine_.credentials();
  std::lock_guard lock(engine_.mutex_);
  const Result<> allowed =
      engine_.permit(credentials, [&](const AccessCheck& access) { return access.check(request); });
  if (!allowed) return engine_.hub_.refuse(stream_, reason_of(allowed.error()));
  engine_.hub_.create(stream_, request, steady_now());
  if (engine_.hub_.catch_up_pending()) engine_.catch_up_pending_.try_send(true);
  if (request.progress_notify()) engine_.progress_changed_.try_send(true);
}

void WatchSession::cancel(WatchId id) {
  std::lock_guard lock(engine_.mutex_);
  engine_.hub_.cancel(stream_, id);
}

void WatchSession::request_progress() {
  std::lock_guard lock(engine_.mutex_);
  engine_.hub_.request_progress(stream_);
}

Task<> WatchSession::room() {
  while (true) {
    {
      std::lock_guard lock(engine_.mutex_);
      if (engine_.hub_.queued(stream_) < kMaxQueuedWatchOutputs) co_return;
    }
    co_await drained_.receive();
  }
}

Task<WatchOutput> WatchSession::next() {
  while (true) {
    std::optional<WatchOutput> output;
    {
      std::lock_guard lock(engine_.mutex_);
      output = engine_.hub_.take(stream_);
      if (output && engine_.hub_.catch_up_pending()) engine_.catch_up_pending_.try_send(true);
      if (output && engine_.hub_.queued(stream_) < kMaxQueuedWatchOutputs) drained_.try_send(true);
    }
    if (output) co_return *std::move(output);
    co_await ready_.receive();
  }
}

}  // namespace skerry::platform::etcd
