// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/transport/connection.h"

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

#include "skerry/async/internal/spawn.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"

namespace skerry::http::internal {
namespace {

/// The maximum consecutive reads before yielding.
constexpr int kMaxReadsPerTurn = 8;
/// A socket is reported as writable only once a third of its buffer is free, which takes a slow reader minutes. So a
/// blocked write is tried again this many times within the write timeout.
constexpr int kWriteProbes = 4;
/// The maximum number and size of spare output buffers cached per thread.
constexpr std::size_t kMaxSpareBuffers = 64;
constexpr std::size_t kMaxSpareBytes = 64 * 1024;

std::vector<std::string>& spare_buffers() {
  thread_local std::vector<std::string> spare;
  return spare;
}

/// One buffer for all connections of a thread: between a read and its on_bytes nothing else runs.
std::span<char> read_buffer() {
  thread_local const std::unique_ptr<char[]> buffer = std::make_unique<char[]>(Connection::kReadBytes);
  return {buffer.get(), Connection::kReadBytes};
}

}  // namespace

Connection::Connection(std::unique_ptr<net::Stream> stream, std::chrono::milliseconds write_timeout)
    : stream_(std::move(stream)),
      worker_(*Worker::current()),
      write_timeout_(write_timeout),
      flush_item_(std::make_unique<FlushItem>()) {
  flush_item_->connection = this;
  flush_item_->run = [](skerry::internal::WorkItem* item) {
    auto* flush_item = static_cast<FlushItem*>(item);
    if (flush_item->connection == nullptr) {
      const std::unique_ptr<FlushItem> left_over(flush_item);
      return;
    }
    flush_item->connection->flush_scheduled_ = false;
    flush_item->connection->flush();
  };
  timer_.connection = this;
  timer_.expired = [](skerry::internal::TimerNode* node) { static_cast<Timer*>(node)->connection->timer_expired(); };
}

Connection::~Connection() {
  set_counted_bytes(0);
  worker_.cancel(timer_);
  if (!flush_scheduled_) return;
  flush_item_->connection = nullptr;
  // The item is in the worker's queue and frees itself when it runs.
  (void)flush_item_.release();
}

void Connection::set_protocol(std::shared_ptr<ConnectionProtocol> protocol) {
  former_protocol_ = std::exchange(protocol_, std::move(protocol));
}

Task<> Connection::run() {
  skerry::internal::ScopeState group;
  group_ = &group;
  schedule_flush();
  try {
    (void)co_await skerry::internal::at_boundary(read_until_end());
  } catch (...) {
    // A panic in a protocol's state machine closes only its own connection.
    close_now();
  }
  over_ = true;
  protocol_->on_closed();
  group.cancel(skerry::internal::CancelState::kCancelled);
  co_await group.join();
  group.leave();
}

Task<> Connection::read_until_end() {
  int reads = 0;
  while (!over_) {
    if (peer_closed_ || (!lingering_ && !protocol_->wants_bytes())) {
      co_await gate_.wait("connection");
      continue;
    }
    const std::span<char> buffer = read_buffer();
    const net::IoResult result = stream_->try_read(buffer);
    if (result.state == net::IoResult::State::kWouldBlock) {
      reads = 0;
      co_await stream_->readable();
      continue;
    }
    if (!handle_read(result, buffer.first(result.size))) co_return;
    if (++reads % kMaxReadsPerTurn == 0) co_await yield();
  }
}

bool Connection::handle_read(const net::IoResult& result, std::span<const char> bytes) {
  switch (result.state) {
    case net::IoResult::State::kDone:
      if (!closing_) protocol_->on_bytes({bytes.data(), bytes.size()});
      count_memory();
      return true;
    case net::IoResult::State::kEnd:
      peer_closed_ = true;
      // Still flush pending output: the peer may have only half-closed.
      return !lingering_ && (closing_ || !protocol_->on_peer_closed());
    default:
      failure_ = stream_->failure(result, "read");
      read_errno_ = result.error;
      return false;
  }
}

Error Connection::broken(std::string_view message) const {
  Error error = Error::unavailable("{}", message);
  return failure_ ? std::move(error).caused_by(*failure_) : error;
}

void Connection::schedule_flush() {
  if (blocked_) return count_memory();
  if (flush_scheduled_ || over_) return;
  flush_scheduled_ = true;
  worker_.at_end_of_turn(*flush_item_);
}

void Connection::flush() {
  // Not running yet: `run` flushes when it begins.
  if (group_ == nullptr) return;
  std::size_t turn_bytes = 0;
  while (!over_ && !blocked_) {
    bool more = false;
    if (unwritten_bytes() == 0 && !is_writing_file()) {
      out_.clear();
      written_ = 0;
      more = protocol_->produce(output());
      if (out_.empty()) return finish_writing();
    }
    const net::IoResult result = write_some();
    if (result.state == net::IoResult::State::kWouldBlock) return write_blocked();
    if (result.state != net::IoResult::State::kDone) return close_now();
    failed_write_probes_ = 0;
    turn_bytes += result.size;
    if (unwritten_bytes() == 0 && !is_writing_file() && !more) protocol_->on_written();
    if (turn_bytes > kMaxTurnBytes) return schedule_flush();
  }
}

net::IoResult Connection::write_some() {
  if (unwritten_bytes() > 0) {
    const iovec part{out_.data() + written_, unwritten_bytes()};
    const net::IoResult result =
        is_writing_file() ? stream_->try_write_first({&part, 1}) : stream_->try_write({&part, 1});
    written_ += result.size;
    return result;
  }
  const net::IoResult result = stream_->try_send_file(file_);
  file_.offset += result.size;
  file_.size -= result.size;
  if (file_.size == 0) file_.file.reset();
  return result;
}

void Connection::write_file(net::FileSlice slice) {
  file_ = std::move(slice);
  schedule_flush();
}

void Connection::finish_writing() {
  give_buffer_back();
  count_memory();
  if (!closing_ || lingering_ || over_) return;
  if (peer_closed_) {
    over_ = true;
    gate_.notify();
    return;
  }
  stream_->shutdown_write();
  lingering_ = true;
  set_deadline(steady_now() + kLingerTime);
  gate_.notify();
}

void Connection::take_buffer() {
  std::vector<std::string>& spare = spare_buffers();
  if (spare.empty()) return;
  out_.swap(spare.back());
  spare.pop_back();
}

void Connection::give_buffer_back() {
  if (!has_buffer()) return;
  std::string buffer = std::exchange(out_, {});
  std::vector<std::string>& spare = spare_buffers();
  if (buffer.capacity() <= kMaxSpareBytes && spare.size() < kMaxSpareBuffers) spare.push_back(std::move(buffer));
}

void Connection::write_blocked() {
  blocked_ = true;
  write_deadline_ = steady_now() + std::max(write_timeout_ / kWriteProbes, std::chrono::milliseconds(1));
  schedule_timer();
  count_memory();
  if (over_ || std::exchange(awaits_writable_, true)) return;
  spawn("http write", [](const skerry::internal::SpawnEnd<void>&) {}, [this] { return await_writable(); });
}

Task<> Connection::await_writable() {
  co_await stream_->writable();
  awaits_writable_ = false;
  resume_writing();
}

void Connection::resume_writing() {
  blocked_ = false;
  write_deadline_ = kNever;
  flush();
}

void Connection::close_after_flush() {
  if (closing_) return;
  closing_ = true;
  schedule_flush();
}

void Connection::close_now() {
  // Also for a connection that has just ended by itself, or the eviction would choose it for ever.
  set_counted_bytes(0);
  if (over_) return;
  over_ = true;
  closing_ = true;
  if (group_ != nullptr) group_->cancel(skerry::internal::CancelState::kCancelled);
}

void Connection::set_deadline(TimePoint when) {
  deadline_ = when;
  schedule_timer();
}

void Connection::set_end(TimePoint when, std::chrono::milliseconds grace) {
  end_ = when;
  end_grace_ = grace;
  schedule_timer();
}

// The timer only moves earlier. A later deadline is picked up when the timer fires, since most deadlines are extended
// repeatedly and never expire.
void Connection::schedule_timer() {
  const TimePoint due = std::min({deadline_, write_deadline_, end_});
  if (due >= timer_due_) return;
  worker_.cancel(timer_);
  timer_due_ = due;
  worker_.schedule(timer_, due);
}

void Connection::timer_expired() {
  timer_due_ = kNever;
  if (over_) return;
  const TimePoint now = steady_now();
  if (now >= write_deadline_) {
    ++failed_write_probes_;
    resume_writing();
    if (over_) return;
  }
  if (failed_write_probes_ == kWriteProbes) {
    write_timed_out_ = true;
    stream_->reset_on_close();
    return close_now();
  }
  if (now >= end_) {
    if (std::exchange(reached_end_, true)) return close_now();
    end_ = now + end_grace_;
    protocol_->drain();
  }
  if (now >= deadline_) {
    deadline_ = kNever;
    if (lingering_) return close_now();
    protocol_->on_deadline(now);
  }
  schedule_timer();
}

}  // namespace skerry::http::internal
