// SPDX-License-Identifier: Apache-2.0
//
// Connection: what serving and asking have in common below the protocol: one task that reads, output that is written
// once at the end of a turn, deadlines without a timer for each, and an orderly end. What is spoken on it is a
// ConnectionProtocol: a plain state machine between bytes and messages, which starts tasks where it must wait. Internal
// to http/.
//
// Invariants:
//  1. Everything runs on the worker that the connection was made on.
//  2. Tasks that the connection starts (`spawn`) end before `run` does, on every way out.
//  3. Nothing reads from the stream but `run`, nothing writes to it but `flush`.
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

/// What a connection speaks: a state machine between bytes and messages. All calls come from the connection.
class ConnectionProtocol {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  virtual ~ConnectionProtocol() = default;
  virtual void on_bytes(std::string_view bytes) = 0;
  /// The peer sends no more. True when that is the end; false to go on writing, until `close_after_flush`.
  virtual bool on_peer_closed() = 0;
  /// Whether bytes are welcome; see Connection::resume_reading.
  virtual bool wants_bytes() const { return true; }
  /// Appends output that is made only when there is room for it. True when there is more.
  virtual bool produce(std::string& output) {
    (void)output;
    return false;
  }
  /// All output was written.
  virtual void on_written() {}
  /// What it keeps of input that nobody has taken yet, and of output that it has not produced, in bytes.
  virtual std::size_t buffered_bytes() const { return 0; }
  /// The deadline that was set last has passed.
  virtual void on_deadline(TimePoint now) = 0;
  /// The connection should end when the messages under way are complete.
  virtual void drain() = 0;
  /// The connection is over; called once, before its tasks are cancelled.
  virtual void on_closed() = 0;
};

/// Who bounds what connections keep in memory because their peers, or those who read from them, are slow.
class MemoryBudget {
 public:
  /// A connection keeps so many bytes more, or less. The budget may close connections then, this one too.
  virtual void change(std::int64_t difference) = 0;

 protected:
  ~MemoryBudget() = default;
};

class Connection final {
 public:
  using TimePoint = ConnectionProtocol::TimePoint;

  /// Bytes read from a connection at once.
  static constexpr std::size_t kReadBytes = 64 * 1024;
  /// Bytes written to a connection in one turn, before others have theirs.
  static constexpr std::size_t kMaxTurnBytes = 1024 * 1024;
  /// How long the end of the connection is waited for once the last byte was sent.
  static constexpr std::chrono::milliseconds kLingerTime{1000};

  /// `write_timeout`: the longest time in which the peer takes nothing.
  Connection(std::unique_ptr<net::Stream> stream, std::chrono::milliseconds write_timeout);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  /// Has the memory of this connection counted. To be called before `run`; the budget must outlive the connection.
  void set_budget(MemoryBudget& budget) { budget_ = &budget; }
  /// What the budget was told is in whole kCountedBytes: little never counts, so that quick peers cost no counting.
  static constexpr std::size_t kCountedBytes = 4096;
  /// How much this connection is in the way of others: what it keeps, and a part of that while it is quick, as a large
  /// answer that is just being taken.
  std::uint64_t eviction_weight(TimePoint now) const {
    constexpr std::chrono::milliseconds kQuick{1000};
    const auto age = std::chrono::duration_cast<std::chrono::milliseconds>(now - counted_since_);
    return counted_bytes_ * static_cast<std::uint64_t>(std::clamp(age, std::chrono::milliseconds(1), kQuick).count());
  }

  /// Sets what is spoken from now on. The one before stays until the next call: it may be the one that calls.
  void set_protocol(std::shared_ptr<ConnectionProtocol> protocol);
  ConnectionProtocol& protocol() { return *protocol_; }

  /// Reads until the connection is over, then ends all tasks that it started. Does not fail. The connection must stay
  /// until the task has ended.
  Task<> run();

  /// What is to be written. Append, then schedule_flush.
  std::string& output() {
    if (!has_buffer()) take_buffer();
    // Else who is served again and again before all is written would get an ever larger buffer.
    if (written_ > unwritten_bytes()) out_.erase(0, std::exchange(written_, 0));
    return out_;
  }
  /// Bytes that wait to be written.
  std::size_t unwritten_bytes() const { return out_.size() - written_; }
  /// Whether at most that much waits, and no part of a file.
  bool has_room(std::size_t max_bytes) const { return !is_writing_file() && unwritten_bytes() <= max_bytes; }
  /// Has a part of a file written behind the output. Until it is, nothing is to be appended there, and no other part
  /// given. Precondition: stream().can_send_files().
  void write_file(net::FileSlice slice);
  bool is_writing_file() const { return file_.size > 0; }
  /// Writes what is there at the end of this turn.
  void schedule_flush();
  /// Writes what is there, says that no more comes, and waits a little for the peer to do the same.
  void close_after_flush();
  /// Ends the connection and its tasks without regard to what is under way.
  void close_now();
  bool is_closing() const { return closing_; }
  /// Whether the peer took nothing for too long, which has ended the connection.
  bool write_timed_out() const { return write_timed_out_; }
  /// UNAVAILABLE with this message, and why reading failed where it did.
  Error broken(std::string_view message) const;
  void resume_reading() {
    count_memory();
    gate_.notify();
  }
  /// Tells the budget what has changed. After input and output that is done here; the protocol calls it for the rest.
  void count_memory() {
    // The whole of the output stays until its last byte was written.
    if (budget_ != nullptr && !over_) set_counted_bytes(out_.size() + protocol_->buffered_bytes());
  }
  net::Stream& stream() { return *stream_; }
  /// When this turn of the worker began. For deadlines, which need no more, and it costs nothing.
  TimePoint turn_time() const { return worker_.turn_time(); }

  /// Makes on_deadline be called when this time has passed and no later one was set. kNever: not at all.
  void set_deadline(TimePoint when);
  static constexpr TimePoint kNever = TimePoint::max();

  /// Has the protocol drained at this time, and ends the connection with all that is left `grace` later.
  void set_end(TimePoint when, std::chrono::milliseconds grace);
  /// Whether that time has come.
  bool reached_end() const { return reached_end_; }

  /// Starts f(args...), which returns a Task<T>, on this worker; `on_end(SpawnEnd<T>)` is called when it has ended. The
  /// fiber is valid until then. Only while `run` runs.
  template <class OnEnd, class F, class... Args>
  [[gnu::noinline]] skerry::internal::Fiber* spawn(const char* name, OnEnd on_end, F function, Args... args) {
    using T = skerry::internal::TaskValue<F, Args...>;
    using SpawnedFiber = skerry::internal::SpawnedFiber<T, OnEnd, F, Args...>;
    // A fiber owns itself from its start on.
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
  /// False at the end of the connection.
  bool handle_read(const net::IoResult& result, std::span<const char> bytes);
  void flush();
  net::IoResult write_some();
  Task<> await_writable();
  void write_blocked();
  void finish_writing();
  /// Buffers for output are lent: a connection that has nothing to write has none.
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
  void timer_expired();
  void schedule_timer();

  std::unique_ptr<net::Stream> stream_;
  std::shared_ptr<ConnectionProtocol> protocol_;
  std::shared_ptr<ConnectionProtocol> former_protocol_;
  Worker& worker_;
  const std::chrono::milliseconds write_timeout_;
  MemoryBudget* budget_ = nullptr;
  std::size_t counted_bytes_ = 0;
  /// Since when that is not 0.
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
  bool closing_ = false;
  bool lingering_ = false;
  bool peer_closed_ = false;
  bool over_ = false;
  bool write_timed_out_ = false;
  Timer timer_;
  std::optional<Error> failure_;
  TimePoint deadline_ = kNever;
  TimePoint write_deadline_ = kNever;
  TimePoint end_ = kNever;
  std::chrono::milliseconds end_grace_{0};
  bool reached_end_ = false;
  TimePoint timer_due_ = kNever;
};

}  // namespace skerry::http::internal
