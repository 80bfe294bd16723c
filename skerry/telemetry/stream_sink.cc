// SPDX-License-Identifier: Apache-2.0
//
// The LogSink for the standard streams. Its queue takes memory only for the lines that wait. It writes to the
// descriptor, because a write that is stuck inside the C library's stream would also hold up the end of the process.
#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <memory>
#include <mutex>
#include <thread>

#include "skerry/telemetry/log.h"

namespace skerry::telemetry {
namespace {

constexpr std::size_t kMaxQueuedLogBytes = std::size_t{16} << 20;
// How long the end of a sink waits for a reader that takes nothing, or too little.
constexpr std::chrono::seconds kLastLinesTimeout{5};

// One write for each line, so that the lines of processes that share a pipe stay whole.
void write_whole_line(int descriptor, std::string_view line) {
  while (!line.empty()) {
    const ssize_t written = ::write(descriptor, line.data(), line.size());
    if (written >= 0) {
      line.remove_prefix(static_cast<std::size_t>(written));
    } else if (errno == EAGAIN) {
      pollfd stream{.fd = descriptor, .events = POLLOUT, .revents = 0};
      ::poll(&stream, 1, -1);
    } else if (errno != EINTR) {
      return;
    }
  }
}

// A writer that is stuck outlives its sink.
struct WaitingLines {
  std::mutex mutex;
  std::condition_variable changed;
  std::deque<std::string> lines;
  std::size_t bytes = 0;
  std::uint64_t dropped = 0;
  bool is_closing = false;
  bool is_closed = false;

  std::string take() {
    std::string line = std::move(lines.front());
    lines.pop_front();
    bytes -= line.size();
    return line;
  }

  void write_to(int descriptor) {
    std::unique_lock lock(mutex);
    for (;; lock.lock()) {
      changed.wait(lock, [this] { return is_closing || !lines.empty(); });
      if (lines.empty()) break;
      const std::string line = take();
      lock.unlock();
      write_whole_line(descriptor, line);
    }
    is_closed = true;
    changed.notify_all();
  }
};

class StreamSink final : public LogSink {
 public:
  explicit StreamSink(int descriptor) {
    const auto write_lines = [waiting = waiting_, descriptor] { waiting->write_to(descriptor); };
    writer_ = std::thread(write_lines);  // tidy: allow(thread) logs are written without a runtime too
  }

  ~StreamSink() override {
    std::unique_lock lock(waiting_->mutex);
    waiting_->is_closing = true;
    waiting_->changed.notify_all();
    if (waiting_->changed.wait_for(lock, kLastLinesTimeout, [this] { return waiting_->is_closed; })) {
      lock.unlock();
      writer_.join();
    } else {
      waiting_->lines.clear();
      writer_.detach();
    }
  }

  void write(std::string_view line) override {
    std::string own;
    own.reserve(line.size() + 1);
    own.append(line).push_back('\n');
    {
      const std::lock_guard lock(waiting_->mutex);
      for (; waiting_->lines.size() == kMaxQueuedLogLines || waiting_->bytes > kMaxQueuedLogBytes; ++waiting_->dropped)
        waiting_->take();
      waiting_->bytes += own.size();
      waiting_->lines.push_back(std::move(own));
    }
    waiting_->changed.notify_one();
  }

  std::uint64_t dropped() const override {
    const std::lock_guard lock(waiting_->mutex);
    return waiting_->dropped;
  }

 private:
  const std::shared_ptr<WaitingLines> waiting_ = std::make_shared<WaitingLines>();
  std::thread writer_;  // tidy: allow(thread) see the constructor
};

}  // namespace

std::unique_ptr<LogSink> make_stream_sink(LogTarget target) {
  if (target == LogTarget::kNone) return nullptr;
  return std::make_unique<StreamSink>(target == LogTarget::kStdout ? STDOUT_FILENO : STDERR_FILENO);
}

}  // namespace skerry::telemetry
