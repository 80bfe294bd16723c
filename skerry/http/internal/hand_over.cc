// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/internal/hand_over.h"

#include <algorithm>
#include <atomic>

#include "skerry/async/go.h"
#include "skerry/async/internal/other_workers.h"
#include "skerry/http/internal/task_local.h"
#include "skerry/http/server/connection.h"
#include "skerry/http/server/far_body.h"
#include "skerry/http/server/running_write.h"

namespace skerry::http::internal {
namespace {

// A handler that waits for its body would lose its worker to the next one, at every chunk.
constexpr std::size_t kReadAheadBytes = 4 * 1024 * 1024;
// For the whole process, because no guard or limit of a route has seen these requests yet.
constexpr std::size_t kMaxReadAheadTotalBytes = 256 * 1024 * 1024;
std::atomic<std::size_t> read_ahead_total = 0;

/// A request's share of that.
class ReadAhead {
 public:
  ReadAhead(const Request& request, HandlerShape shape) {
    const bool is_upload = request.body.size() && !request.headers.contains("expect");
    if (request.body.is_complete() || (shape != HandlerShape::kUnary && !is_upload)) return;
    // One byte more, so that the end is read too.
    bytes_ = std::min<std::uint64_t>(request.body.size().value_or(kReadAheadBytes), kReadAheadBytes) + 1;
    if (read_ahead_total.fetch_add(bytes_) + bytes_ > kMaxReadAheadTotalBytes) release();
  }
  ~ReadAhead() { release(); }
  ReadAhead(const ReadAhead&) = delete;
  ReadAhead& operator=(const ReadAhead&) = delete;

  std::size_t bytes() const { return bytes_; }
  void release() { read_ahead_total -= std::exchange(bytes_, 0); }

 private:
  std::size_t bytes_ = 0;
};

void move_producer(Response& response, MoveTask move, skerry::internal::StepCost* cost) {
  if (!response.producer) return;
  auto timed =
      bound_to_worker<BodyProducer>([cost, producer = std::move(response.producer)](BodyWriter writer) mutable {
        skerry::internal::Fiber::current()->time_steps(cost);
        return producer(std::move(writer));
      });
  response.producer = std::bind_front(produce_elsewhere, std::move(move), std::move(timed));
}

Task<> relay_interim(std::weak_ptr<RunningHandler> handler, ResponseHead head) {
  if (const auto running = handler.lock()) running->exchange->send_interim(head);
  co_return;
}

}  // namespace

bool can_hand_over(const Request& request) {
  const RunningHandler* running = TaskLocal<RunningHandler>::find();
  return running != nullptr && running->relay_interim == nullptr && request.method != "CONNECT" &&
         request.headers.get("upgrade").value_or("h2c") == "h2c";
}

Task<Response> hand_over(MoveTask move, Handler handler, Request request, HandlerShape shape,
                         skerry::internal::StepCost* cost) {
  Response response;
  if (shape == HandlerShape::kStream) {
    co_await make_readable_anywhere(&request.body, 0);
    response = co_await handler(std::move(request));
    move_producer(response, std::move(move), cost);
    co_return std::move(response);
  }
  const auto running = std::make_shared<RunningHandler>(*TaskLocal<RunningHandler>::find());
  const std::function relay = [&running, version = request.version](const ResponseHead& head) {
    go_on(*running->worker->home, "http interim", relay_interim, std::weak_ptr(running), head);
    return version != Version::kHttp10;
  };
  running->relay_interim = &relay;
  const ErrorFormat* format = current_error_format();
  RunningWrite* write = running->exchange->running_write;
  if (write != nullptr) write->postpone();
  ReadAhead read_ahead(request, shape);
  co_await make_readable_anywhere(&request.body, read_ahead.bytes());
  co_await move([&]() -> Task<> {
    if (write != nullptr && !write->begin()) co_await Error::cancelled("the client has left");
    read_ahead.release();
    skerry::internal::Fiber::current()->time_steps(cost);
    TaskLocal<RunningHandler> same_request(*running);
    TaskLocal<const ErrorFormat*> same_format(format);
    response = co_await handler(std::move(request));
    // These may hold the response of a call that the handler has made from here.
    co_await make_readable_anywhere(&response.body, 0);
    move_producer(response, std::bind_front(skerry::internal::run_on, Worker::current()), cost);
  });
  co_return std::move(response);
}

}  // namespace skerry::http::internal
