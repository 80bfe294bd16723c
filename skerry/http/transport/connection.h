// SPDX-License-Identifier: Apache-2.0
//
// Connection is the transport that server and client share: one reading task, output flushed once per turn, deadlines
// that share one timer, and graceful close. It drives a ConnectionProtocol, a state machine between bytes and messages
// that starts tasks when it has to wait.
//
// Invariants:
//  1. Everything runs on the worker that created the connection.
//  2. Tasks started with `spawn` finish before `run` does, on every path.
//  3. Only `run` reads from the stream, and only `flush` writes to it.
#pragma once

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "skerry/async/internal/worker.h"
#include "skerry/async/scope.h"
#include "skerry/async/task.h"
#include "skerry/http/transport/signal.h"
#include "skerry/net/stream.h"

namespace skerry::http::internal {

class Connection;

/// A connection's protocol: a state machine between bytes and messages. Called only by the connection.
class ConnectionProtocol {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  virtual ~ConnectionProtocol() = default;
  virtual void on_bytes(std::string_view bytes) = 0;
  /// The peer half-closed. Return true to close now, or false to keep writing until `close_after_flush`.
  virtual bool on_peer_closed() = 0;
  /// Whether the protocol accepts more input; see Connection::resume_reading.
  virtual bool wants_bytes() const { return true; }
  /// Appends output that is generated only when there is buffer space. Returns true if more remains.
  virtual bool produce(std::string& output) {
    (void)output;
    return false;
  }
  /// All output was written.
  virtual void on_written() {}
  /// The bytes buffered as unread input and as output not yet produced.
  virtual std::size_t buffered_bytes() const { return 0; }
  /// The deadline that was set last has passed.
  virtual void on_deadline(TimePoint now) = 0;
  /// Closes the connection once in-flight messages are complete.
  virtual void drain() = 0;
  /// The connection is over; called once, before its tasks are cancelled.
  virtual void on_closed() = 0;
};

/// Limits the memory that connections buffer for slow peers or slow readers.
class MemoryBudget {
 public:
  /// Reports a change in a connection's buffered bytes. May close connections, including the caller.
  virtual void change(std::int64_t difference) = 0;

 protected:
  ~MemoryBudget() = default;
};

class Connection final {
 public:
  using TimePoint = ConnectionProtocol::TimePoint;

  /// The maximum bytes per read.
  static constexpr std::size_t kReadBytes = 64 * 1024;
  /// The maximum bytes written to a connection before yielding.
  static constexpr std::size_t kMaxTurnBytes = 1024 * 1024;
  /// How long to wait for the peer to close after the last byte was sent.
  static constexpr std::chrono::milliseconds kLingerTime{1000};

  /// `write_timeout` is how long the peer may accept no output.
  Connection(std::unique_ptr<net::Stream> stream, std::chrono::milliseconds write_timeout);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  /// Counts this connection's memory toward `budget`, which must outlive the connection. Call before `run`.
  void set_budget(MemoryBudget& budget) { budget_ = &budget; }
  /// Buffered bytes are rounded down to a multiple of this, so fast peers cause no accounting work.
  static constexpr std::size_t kCountedBytes = 4096;
  /// Eviction weight: buffered bytes x time buffered, with the time capped at one second. A large response that the
  /// peer reads promptly therefore weighs little.
  std::uint64_t eviction_weight(TimePoint now) const {
    constexpr std::chrono::milliseconds kQuick{1000};
    const auto age = std::chrono::duration_cast<std::chrono::milliseconds>(now - counted_since_);
    return counted_bytes_ * static_cast<std::uint64_t>(std::clamp(age, std::chrono::milliseconds(1), kQuick).count());
  }

  /// Switches the protocol. The previous one lives until the next switch, because it may be the caller.
  void set_protocol(std::shared_ptr<ConnectionProtocol> protocol);
  ConnectionProtocol& protocol() { return *protocol_; }

  /// Reads until the connection closes, then stops all tasks that it started. Never fails. The connection must outlive
  /// the task.
  Task<> run();

  /// The output buffer. Append to it, then call schedule_flush.
  std::string& output() {
    if (!has_buffer()) take_buffer();
    // Drop the written prefix, or the buffer would grow forever on a connection that never fully drains.
    if (written_ > unwritten_bytes()) out_.erase(0, std::exchange(written_, 0));
    return out_;
  }
  /// Bytes that wait to be written.
  std::size_t unwritten_bytes() const { return out_.size() - written_; }
  /// Whether at most `max_bytes`, and no file slice, are waiting to be written.
  bool has_room(std::size_t max_bytes) const { return !is_writing_file() && unwritten_bytes() <= max_bytes; }
  /// Queues a file slice after the output. Add no output or further slice until it has been written. Precondition:
  /// stream().can_send_files().
  void write_file(net::FileSlice slice);
  bool is_writing_file() const { return file_.size > 0; }
  /// Writes the pending output at the end of this turn.
  void schedule_flush();
  /// Flushes, half-closes, and waits briefly for the peer to close.
  void close_after_flush();
  /// Closes the connection immediately and cancels its tasks.
  void close_now();
  bool is_closing() const { return closing_; }
  /// Applies from the next write that has to wait.
  void set_write_timeout(std::chrono::milliseconds timeout) { write_timeout_ = timeout; }
  /// Whether the write timeout closed the connection.
  bool write_timed_out() const { return write_timed_out_; }
  /// Of the read that ended the connection, or 0. EPROTO if TLS ended without close_notify.
  int read_errno() const { return read_errno_; }
  /// UNAVAILABLE with this message and the read error, if any.
  Error broken(std::string_view message) const;
  void resume_reading() {
    count_memory();
    gate_.notify();
  }
  /// Updates the budget. Automatic after reads and writes; the protocol calls it for other changes.
  void count_memory() {
    // The whole output buffer is retained until its last byte is written.
    if (budget_ != nullptr && !over_) set_counted_bytes(out_.size() + protocol_->buffered_bytes());
  }
  net::Stream& stream() { return *stream_; }
  /// The start of the worker's current turn. Precise enough for deadlines, and needs no clock read.
  TimePoint turn_time() const { return worker_.turn_time(); }

  /// Schedules on_deadline, replacing the previous deadline. kNever cancels it.
  void set_deadline(TimePoint when);
  TimePoint deadline() const { return deadline_; }
  static constexpr TimePoint kNever = TimePoint::max();

  /// Drains the protocol at `when`, and closes the connection forcibly `grace` later.
  void set_end(TimePoint when, std::chrono::milliseconds grace);
  /// Whether the time passed to `set_end` has been reached.
  bool reached_end() const { return reached_end_; }

  /// Starts f(args...), which returns a Task<T>, on this worker; `on_end(SpawnEnd<T>)` is called when it has ended. The
  /// fiber is valid until then. Only while `run` runs.
  template <class OnEnd, class F, class... Args>
  [[gnu::noinline]] skerry::internal::Fiber* spawn(const char* name, OnEnd on_end, F function, Args... args) {
    using T = skerry::internal::TaskValue<F, Args...>;
    using SpawnedFiber = skerry::internal::SpawnedFiber<T, OnEnd, F, Args...>;
    // A fiber owns itself once started.
    const skerry::internal::SpawnLabel label(name, __builtin_return_address(0));
    auto* fiber = std::make_unique<SpawnedFiber>(worker_, group_, label, std::move(on_end), std::move(function),
                                                 std::move(args)...)
                      .release();
    const skerry::internal::Fiber* spawner = skerry::internal::Fiber::current();
    if (spawner != nullptr) fiber->values.inherit(spawner->values);
    worker_.start(*fiber);
    return fiber;
  }

 private:
  struct FlushItem : skerry::internal::WorkItem {
    Connection* connection;
  };
  struct Timer : skerry::internal::TimerNode {
    Connection* connection;
  };

  Task<> read_until_end();
  /// Returns false when the connection has ended.
  bool handle_read(const net::IoResult& result, std::span<const char> bytes);
  void flush();
  net::IoResult write_some();
  Task<> await_writable();
  void write_blocked();
  void finish_writing();
  /// Output buffers are pooled: a connection with nothing to write holds none.
  bool has_buffer() const { return out_.capacity() > std::string().capacity(); }
  void take_buffer();
  void give_buffer_back();
  void set_counted_bytes(std::size_t bytes) {
    const std::size_t counted = bytes / kCountedBytes * kCountedBytes;
    if (counted == counted_bytes_) return;
    if (counted_bytes_ == 0) counted_since_ = worker_.turn_time();
    const auto difference = static_cast<std::int64_t>(counted) - static_cast<std::int64_t>(counted_bytes_);
    counted_bytes_ = counted;
    budget_->change(difference);
  }
  void resume_writing();
  void timer_expired();
  void schedule_timer();

  std::unique_ptr<net::Stream> stream_;
  std::shared_ptr<ConnectionProtocol> protocol_;
  std::shared_ptr<ConnectionProtocol> former_protocol_;
  Worker& worker_;
  std::chrono::milliseconds write_timeout_;
  MemoryBudget* budget_ = nullptr;
  std::size_t counted_bytes_ = 0;
  /// When `counted_bytes_` last became nonzero.
  TimePoint counted_since_{};
  skerry::internal::ScopeState* group_ = nullptr;
  Signal gate_;
  std::string out_;
  std::size_t written_ = 0;
  net::FileSlice file_;
  /// While it is scheduled it may have to outlive this object.
  std::unique_ptr<FlushItem> flush_item_;
  bool flush_scheduled_ = false;
  bool blocked_ = false;
  bool awaits_writable_ = false;
  std::uint8_t failed_write_probes_ = 0;
  bool closing_ = false;
  bool lingering_ = false;
  bool peer_closed_ = false;
  bool over_ = false;
  bool write_timed_out_ = false;
  Timer timer_;
  std::optional<Error> failure_;
  int read_errno_ = 0;
  TimePoint deadline_ = kNever;
  TimePoint write_deadline_ = kNever;
  TimePoint end_ = kNever;
  std::chrono::milliseconds end_grace_{0};
  bool reached_end_ = false;
  TimePoint timer_due_ = kNever;
};

}  // namespace skerry::http::internal
