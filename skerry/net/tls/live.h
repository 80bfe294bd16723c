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

/// Tells whether files have changed: for each its device, inode, size and time of change; zeros for one that is
/// missing.
using FileStamps = std::vector<std::uint64_t>;
FileStamps stamps_of(const std::vector<std::string>& files);

/// All members may be used on any thread. The files are small and local, and looking at them is one call of the kernel
/// each, so this happens where the connection is made.
template <class Options, class Context>
class LiveContext {
 public:
  using Make = Result<std::shared_ptr<Context>> (*)(const Options&);
  using TimePoint = std::chrono::steady_clock::time_point;

  explicit LiveContext(Make make) : make_(make) {}

  /// Until it is called the options are the default ones. Leaves everything as it is when the options cannot be used.
  Result<> update(Options options) {
    const std::lock_guard lock(mutex_);
    // Taken first: what changes while the files are read is seen the next time.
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
