// SPDX-License-Identifier: Apache-2.0
//
// The LogSink for the standard streams. Its queue takes memory only for the lines that wait, whereas that of spdlog's
// asynchronous logger would always hold 1.6 MB.
#include <spdlog/logger.h>
#include <spdlog/sinks/stdout_sinks.h>

#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>

#include "skerry/telemetry/log.h"

namespace skerry::telemetry {
namespace {

class StreamSink final : public LogSink {
 public:
  explicit StreamSink(spdlog::sink_ptr stream) : output_("lines", std::move(stream)) {
    output_.set_pattern("%v");
    writer_ = std::thread([this] { write_lines(); });  // tidy: allow(thread) logs are written without a runtime too
  }

  ~StreamSink() override {
    {
      const std::lock_guard lock(mutex_);
      is_closing_ = true;
    }
    changed_.notify_one();
    writer_.join();
  }

  void write(std::string_view line) override {
    std::string own(line);
    {
      const std::lock_guard lock(mutex_);
      if (lines_.size() == kMaxQueuedLogLines) {
        lines_.pop_front();
        ++dropped_;
      }
      lines_.push_back(std::move(own));
    }
    changed_.notify_one();
  }

  std::uint64_t dropped() const override {
    const std::lock_guard lock(mutex_);
    return dropped_;
  }

 private:
  // One write for each line, so that the lines of processes that share a pipe stay whole.
  void write_lines() {
    for (std::unique_lock lock(mutex_);; lock.lock()) {
      changed_.wait(lock, [this] { return is_closing_ || !lines_.empty(); });
      if (lines_.empty()) return;
      const std::string line = std::move(lines_.front());
      lines_.pop_front();
      lock.unlock();
      output_.log(spdlog::level::info, spdlog::string_view_t(line.data(), line.size()));
    }
  }

  spdlog::logger output_;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::string> lines_;
  std::uint64_t dropped_ = 0;
  bool is_closing_ = false;
  std::thread writer_;  // tidy: allow(thread) see the constructor
};

}  // namespace

std::unique_ptr<LogSink> make_stream_sink(LogTarget target) {
  switch (target) {
    case LogTarget::kStderr:
      return std::make_unique<StreamSink>(std::make_shared<spdlog::sinks::stderr_sink_mt>());
    case LogTarget::kStdout:
      return std::make_unique<StreamSink>(std::make_shared<spdlog::sinks::stdout_sink_mt>());
    case LogTarget::kNone:
      break;
  }
  return nullptr;
}

}  // namespace skerry::telemetry
