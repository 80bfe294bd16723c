// SPDX-License-Identifier: Apache-2.0
//
// Fork runs a function in a copy of this process, so that nothing it does, not even a crash, reaches the caller.
#pragma once

#include <sys/types.h>

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "skerry/base/result.h"
#include "skerry/base/unique_fd.h"

namespace skerry::platform::simulator {

class Fork {
 public:
  using Send = std::function<void(std::string_view line)>;

  /// How a copy ends at its alarm().
  static constexpr std::string_view kTimedOut =
      "took longer than run_timeout; look for an endless loop or a blocked thread";

  struct Ended {
    /// The lines that the function sent.
    std::string sent;
    /// The end of what it printed.
    std::string printed;
    /// "was ended by signal 11 (Segmentation fault)", "exited with code 0".
    std::string how;
  };

  /// The copy exits when `work` returns, and dies with this process. Unless `is_quiet`, it prints where this one does.
  static Result<std::unique_ptr<Fork>> start(bool is_quiet, const std::function<void(const Send&)>& work);
  /// Kills the copy unless it has been waited for.
  ~Fork();
  Fork(const Fork&) = delete;
  Fork& operator=(const Fork&) = delete;

  pid_t pid() const { return pid_; }
  /// Blocks until some child of this process has ended, and returns its ID. It must still be waited for.
  static pid_t next_to_end();
  Ended wait();

 private:
  Fork() = default;

  pid_t pid_ = -1;
  UniqueFd sent_;
  UniqueFd printed_;
};

}  // namespace skerry::platform::simulator
