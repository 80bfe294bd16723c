// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/server/far_body.h"

#include <atomic>
#include <mutex>
#include <vector>

#include "skerry/async/internal/long_turn.h"
#include "skerry/async/internal/other_workers.h"
#include "skerry/async/scope.h"
#include "skerry/async/sync.h"
#include "skerry/base/defer.h"
#include "skerry/http/internal/error_responses.h"
#include "skerry/http/internal/task_local.h"

namespace skerry::http::internal {
namespace {

// The handler may want to refuse the request without its body.
constexpr std::chrono::milliseconds kFirstFetchTimeout{50};
// What a producer may write before it waits for the connection's worker.
constexpr std::size_t kMaxRelayedBytes = 64 * 1024;

class FarReader final : public BodyReader {
 public:
  FarReader(Body body, std::size_t read_ahead_bytes)
      : body_(bound_to_worker(std::move(body))), read_ahead_bytes_(read_ahead_bytes) {}

  Task<std::optional<std::string>> read() override {
    if (fetched_.empty() && !end_) co_await skerry::internal::run_on(owner_, [this] { return fetch(); });
    if (!fetched_.empty()) co_return std::exchange(fetched_, {});
    co_await *end_;
    co_return std::nullopt;
  }
  Headers& trailers() override { return trailers_; }
  void lift_limits() override { has_no_limits_ = true; }
  void set_kept_bytes(std::size_t bytes) override { kept_bytes_ = bytes; }

  /// Call it on the owner.
  Task<> fetch() {
    if (has_no_limits_) body_->lift_limits();
    do {
      body_->set_kept_bytes(kept_bytes_ + fetched_.size());
      auto chunk = co_await body_->read().result();
      if (!chunk) {
        end_ = fail(std::move(chunk));
      } else if (*chunk) {
        fetched_ += **chunk;
      } else {
        trailers_ = body_->take_trailers();
        end_.emplace();
      }
    } while (!end_ && fetched_.size() < read_ahead_bytes_);
  }

 private:
  Worker* const owner_ = Worker::current();
  const std::shared_ptr<Body> body_;
  const std::size_t read_ahead_bytes_;
  std::string fetched_;
  std::optional<Result<>> end_;
  Headers trailers_;
  std::atomic<bool> has_no_limits_ = false;
  std::atomic<std::size_t> kept_bytes_ = 0;
};

/// The application may keep it after the response has ended.
class FarSink final : public BodySink {
 public:
  explicit FarSink(ResponseHead* head) : head_(head) { has_room_.set(); }

  Task<> write(std::string chunk) override {
    if (chunk.empty() && !has_ended_) co_return;
    head_ = nullptr;
    {
      const std::lock_guard lock(mutex_);
      if (!has_ended_) {
        bytes_ += chunk.size();
        chunks_.push_back(std::move(chunk));
        if (bytes_ >= kMaxRelayedBytes) has_room_.reset();
        has_news_.set();
      }
    }
    if (skerry::internal::is_turn_overdue()) co_await skerry::internal::give_way();
    co_await has_room_.wait();
    if (has_ended_) co_await Error::unavailable("the client disconnected or the response is already complete");
  }
  void set_trailers(Headers trailers) override {
    const std::lock_guard lock(mutex_);
    trailers_ = std::move(trailers);
  }
  ResponseHead* head() override { return head_; }

  /// Call it on the producer's worker.
  void end() {
    head_ = nullptr;
    const std::lock_guard lock(mutex_);
    has_ended_ = true;
    has_news_.set();
    has_room_.set();
  }

  /// Call it on the connection's worker.
  Task<> pass_on(BodyWriter writer) {
    for (bool is_last = false; !is_last;) {
      co_await has_news_.wait();
      std::vector<std::string> chunks;
      {
        const std::lock_guard lock(mutex_);
        chunks.swap(chunks_);
        bytes_ = 0;
        has_news_.reset();
        has_room_.set();
        is_last = has_ended_;
        if (is_last) writer.set_trailers(std::move(trailers_));
      }
      for (std::string& chunk : chunks) co_await writer.write(std::move(chunk));
    }
  }

 private:
  ResponseHead* head_;
  std::mutex mutex_;
  std::vector<std::string> chunks_;
  std::size_t bytes_ = 0;
  Headers trailers_;
  bool has_ended_ = false;
  Event has_news_;
  Event has_room_;
};

}  // namespace

Task<> make_readable_anywhere(Body* body, std::size_t read_ahead_bytes) {
  if (body->is_complete() || body->file() != nullptr) co_return;
  const std::optional<std::uint64_t> size = body->size();
  auto reader = std::make_unique<FarReader>(std::move(*body), read_ahead_bytes);
  if (read_ahead_bytes > 0) (void)co_await with_timeout(kFirstFetchTimeout, reader->fetch()).result();
  *body = Body(std::move(reader), size);
}

Task<> produce_elsewhere(MoveTask move, std::shared_ptr<BodyProducer> producer, BodyWriter writer) {
  const auto sink = std::make_shared<FarSink>(writer.head());
  const ErrorFormat* format = current_error_format();
  Result<> produced;
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go(&FarSink::pass_on, sink, writer);
    co_await move([&]() -> Task<> {
      TaskLocal<const ErrorFormat*> same_format(format);
      const Defer end([&] { sink->end(); });
      // What was written before a failure still goes out.
      produced = co_await (*producer)(BodyWriter(sink)).result();
      *producer = nullptr;
    });
  });
  co_await std::move(produced);
}

}  // namespace skerry::http::internal
