// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/access_log/access_log_writer.h"

#include <algorithm>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/finally.h"
#include "skerry/async/sleep.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform::gateway {
namespace {

/// The pause after a batch, which lets the next one grow.
constexpr std::chrono::milliseconds kAccessLogPause{10};

}  // namespace

AccessLogWriter::AccessLogWriter(const LogFileOptions& file, std::uint64_t max_buffered_bytes,
                                 telemetry::Metrics& metrics)
    : name_(file.path.empty() ? "stdout" : file.path),
      file_(file),
      dropped_(metrics.counter("gateway_access_log_dropped_total",
                               "Access log lines that could not be buffered or written")),
      max_buffered_bytes_(max_buffered_bytes) {}

void AccessLogWriter::write(std::string_view line) {
  const std::lock_guard lock(mutex_);
  if (buffer_.size() + line.size() > max_buffered_bytes_) return dropped_.increment();
  if (buffer_.empty()) has_lines_.set();
  buffer_.append(line);
}

Task<> AccessLogWriter::run() {
  return finally(write_batches(), [this] { return close(); });
}

Task<> AccessLogWriter::write_batches() {
  // The first batch may be empty: it creates the file, or reveals at once that this is impossible.
  while (true) {
    const Result<> written = co_await blocking([this] { return flush(); }).result();
    if (!written) log::error("cannot write the access log", {{"output", name_}, {"error", written.error().message()}});
    co_await sleep(kAccessLogPause);
    co_await has_lines_.wait();
  }
}

Task<> AccessLogWriter::close() {
  const std::lock_guard lock(mutex_);
  max_buffered_bytes_ = 0;
  return blocking([this] { return flush(); });
}

Result<> AccessLogWriter::flush() {
  std::unique_lock lock(mutex_);
  const std::string batch = std::exchange(buffer_, {});
  has_lines_.reset();
  lock.unlock();
  std::string_view unwritten = batch;
  const Result<> written = file_.append(unwritten);
  dropped_.add(static_cast<double>(std::ranges::count(unwritten, '\n')));
  lock.lock();
  const bool was_failing = !failure_.empty();
  failure_ = written ? std::string() : written.error().message();
  return was_failing ? Result<>() : written;
}

void AccessLogWriter::report(std::vector<MechanismState>& states) const {
  const std::lock_guard lock(mutex_);
  states.push_back({.kind = "access_log",
                    .name = name_,
                    .state = failure_.empty() ? "writing" : "failing",
                    .reason = failure_,
                    .details = {{"dropped", fmt::format("{:.0f}", dropped_.value())}}});
}

}  // namespace skerry::platform::gateway
