// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/scope.h"
#include "skerry/etcd/client.h"
#include "skerry/etcd/client/member.h"
#include "skerry/etcd/client/watch_tracker.h"
#include "skerry/etcd/errors.h"
#include "skerry/grpc/pipe.h"

namespace skerry::etcd {

namespace pb = etcdserverpb;

/// The state of a watch that survives reconnects.
struct Client::WatchRun {
  std::shared_ptr<const WatchOptions> options;
  Channel<std::shared_ptr<WatchBatch>> batches;
  WatchTracker tracker;
  /// A batch taken from the tracker but not yet delivered. Kept here so that a broken connection does not lose it.
  std::shared_ptr<WatchBatch> pending = nullptr;
  bool was_established = false;
  std::string token = {};

  Task<> hand_over() {
    if (!pending) co_return;
    co_await batches.send(pending);
    pending.reset();
  }
};

Task<> Client::watch(WatchOptions options, WatchHandler handler) {
  Channel<std::shared_ptr<WatchBatch>> batches(kMaxQueuedBatches);
  auto shared = std::make_shared<const WatchOptions>(std::move(options));
  std::optional<Error> end;
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go([&]() -> Task<> {
      Result<> ended = co_await read_watch(shared, batches).result();
      end = std::move(ended).error();
      // The handler receives the queued batches before the error is returned.
      batches.close();
    });
    for (;;) {
      std::optional<std::shared_ptr<WatchBatch>> batch = co_await batches.receive();
      if (!batch) break;
      co_await handler(std::move(**batch));
    }
  });
  co_await std::move(*end);
}

// Keeps reconnecting until an error is permanent.
Task<> Client::read_watch(std::shared_ptr<const WatchOptions> options, Channel<std::shared_ptr<WatchBatch>> batches) {
  WatchRun run{.options = options, .batches = std::move(batches), .tracker = WatchTracker(*options)};
  Backoff backoff(options_.backoff);
  bool was_denied = false;
  for (;;) {
    const std::size_t at = current();
    run.was_established = false;
    Result<> ended = co_await read_watch_on(at, run).result();
    // etcd before 3.4.22 and 3.5.6 answers an expired token with "permission denied", so a denial counts only if the
    // next attempt, with a new token, is denied too.
    const bool had_new_token = was_denied && !run.was_established;
    was_denied = ended.error().code() == Code::kPermissionDenied;
    if (login_ && was_denied && !had_new_token) {
      login_->forget(run.token);
      co_await sleep(backoff.next());
      continue;
    }
    if (!is_worth_another_try(ended.error(), run.token)) co_await Error(ended.error());
    if (options->on_connection) options->on_connection(ended);
    leave(at);
    if (run.was_established) backoff.reset();
    co_await sleep(backoff.next());
  }
}

// Reads from one connection. Always ends with an error.
Task<> Client::read_watch_on(std::size_t at, WatchRun& run) {
  co_await run.hand_over();
  run.token = co_await with_timeout(options_.attempt_timeout, token(at));
  grpc::Pipe<pb::WatchRequest> requests = grpc::make_pipe<pb::WatchRequest>(1);
  grpc::Pipe<pb::WatchResponse> responses = grpc::make_pipe<pb::WatchResponse>();
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go([&]() -> Task<> {
      // require_leader makes a partitioned member end the stream instead of staying silent. The response pipe reports
      // the call's final status after the earlier responses.
      Task<> watch = member(at).watch.Watch_(std::move(requests.receiver), std::move(responses.sender));
      co_await require_leader(with_token(run.token, std::move(watch))).result();
    });
    co_await requests.sender.send(run.tracker.begin()).result();
    std::optional<pb::WatchResponse> response =
        co_await with_timeout(options_.attempt_timeout, responses.receiver.receive());
    while (response) {
      WatchTracker::Step step = co_await run.tracker.accept(*std::move(response));
      if (step.behind) {
        RangeResult now = co_await range(run.options->keys, {.limit = 1, .count_only = true});
        co_await run.tracker.check_store(now.header);
      }
      if (step.established) {
        run.was_established = true;
        if (run.options->on_connection) run.options->on_connection({});
      }
      if (step.batch) run.pending = std::make_shared<WatchBatch>(*std::move(step.batch));
      co_await run.hand_over();
      response = co_await responses.receiver.receive();
    }
    co_await Error::unavailable("the member ended the stream of the watch");
  });
}

}  // namespace skerry::etcd
