// SPDX-License-Identifier: Apache-2.0
//
// LiveContext holds the OpenSSL context for new connections. It is rebuilt when its files change, and periodically to
// rotate session ticket keys. Open connections keep their original context.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "skerry/base/clock.h"
#include "skerry/base/result.h"
#include "skerry/net/tls.h"
#include "skerry/telemetry/log.h"

namespace skerry::net {

/// Used to detect file changes: each file's device, inode, size and change time, or zeros if it is
/// missing.
using FileStamps = std::vector<std::uint64_t>;
FileStamps stamps_of(const std::vector<std::string>& files);

/// Thread-safe. The files are small and local, and checking each takes one system call, so the check runs inline when a
/// connection is created.
template <class Options, class Context>
class LiveContext {
 public:
  using Make = Result<std::shared_ptr<Context>> (*)(const Options&);
  using TimePoint = std::chrono::steady_clock::time_point;

  explicit LiveContext(Make make) : make_(make) {}

  /// The default options apply until this is called. Has no effect if the options are invalid.
  Result<> update(Options options) {
    const std::lock_guard lock(mutex_);
    // Take the stamps first, so that a change made while reading is detected next time.
    FileStamps stamps = stamps_of(files_of(options));
    Result<std::shared_ptr<Context>> made = make_(options);
    if (!made) return fail(std::move(made));
    options_ = std::move(options);
    context_ = *std::move(made);
    stamps_ = std::move(stamps);
    made_at_ = looked_at_ = steady_now();
    return {};
  }

  /// Null only when the default options cannot be used.
  std::shared_ptr<Context> current() {
    const std::lock_guard lock(mutex_);
    const TimePoint now = steady_now();
    if (now - looked_at_ >= kTlsFileInterval) {
      looked_at_ = now;
      renew(now);
    }
    return context_;
  }

 private:
  void renew(TimePoint now) {
    FileStamps stamps = stamps_of(files_of(options_));
    const bool changed = stamps != stamps_;
    if (context_ && !changed && now - made_at_ < kTlsTicketKeyLife) return;
    stamps_ = std::move(stamps);
    made_at_ = now;
    Result<std::shared_ptr<Context>> made = make_(options_);
    if (!made) {
      log::warning("failed to reload TLS certificates; keeping the previous ones", {{"error", made.error().message()}});
      return;
    }
    context_ = *std::move(made);
    if (changed) log::info("reloaded TLS certificates");
  }

  const Make make_;
  std::mutex mutex_;
  Options options_;
  std::shared_ptr<Context> context_;
  FileStamps stamps_;
  TimePoint made_at_;
  TimePoint looked_at_;
};

}  // namespace skerry::net
