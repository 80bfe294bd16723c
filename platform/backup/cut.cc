// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/cut.h"

#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <ctime>
#include <map>
#include <thread>

#include "skerry/base/clock.h"
#include "skerry/base/defer.h"

namespace skerry::platform::backup {
namespace {

// The C library has these calls in a separate librt before glibc 2.34.
Result<int> start_kill_timer() {
  sigevent event{};
  event.sigev_notify = SIGEV_SIGNAL;
  event.sigev_signo = SIGKILL;
  itimerspec when{};
  when.it_value.tv_sec = kMaxPause.count();
  int timer = 0;
  if (::syscall(SYS_timer_create, CLOCK_MONOTONIC, &event, &timer) == 0 &&
      ::syscall(SYS_timer_settime, timer, 0, &when, nullptr) == 0)
    return timer;
  return fail(system_error(errno, "cannot start the timer that limits the pause"));
}

class Cutter {
 public:
  explicit Cutter(const Sources& sources) : sources_(sources) {}

  Result<Cut> attempt() {
    ++attempts_;
    Result<Inventory> before = take_inventory(sources_);
    if (!before) return fail(std::move(before));
    Cut cut;
    for (const Item& item : before->items) {
      if (item.entry.kind != Kind::kDatabase) continue;
      Result<SqliteSnapshot> database = SqliteSnapshot::open(item.source);
      if (database) {
        cut.databases.push_back(*std::move(database));
        continue;
      }
      const Code code = database.error().code();
      if (item.is_essential || (code != Code::kDataLoss && code != Code::kUnimplemented))
        return fail(std::move(database));
      cut.unreadable[item.source] = database.error().message();
    }
    // A transaction may be waiting for a call to a service that is paused already, so its database must come first.
    std::ranges::sort(cut.databases, {},
                      [this](const SqliteSnapshot& one) { return std::pair(-last_busy_[one.file()], one.file()); });
    const LedgerTexts ledgers = read_ledger_texts(sources_.data);
    if (Result<> pinned = pause_and_pin(cut); !pinned) return fail(std::move(pinned));
    Result<Inventory> after = take_inventory(sources_, before->databases);
    if (!after) return fail(std::move(after));
    if (after->databases != before->databases)
      return fail(Error::aborted("the services keep creating or deleting databases"));
    Result<std::vector<UniqueFd>> releases = pin_releases(sources_.data, ledgers, *after);
    if (!releases) return fail(std::move(releases));
    cut.releases = *std::move(releases);
    cut.inventory = *std::move(after);
    cut.pause = longest_pause_;
    return cut;
  }

 private:
  Result<> pause_and_pin(Cut& cut) {
    Result<int> timer = start_kill_timer();
    if (!timer) return fail(std::move(timer));
    const auto begun = steady_now();
    const Defer resume([&] {
      for (SqliteSnapshot& database : cut.databases) database.resume_writes();
      ::syscall(SYS_timer_delete, *timer);
      longest_pause_ = std::max(longest_pause_, steady_now() - begun);
    });
    for (SqliteSnapshot& database : cut.databases) {
      Result<> done = database.pause_writes(begun + kMaxLockWait);
      if (done) done = database.pin();
      if (done) continue;
      last_busy_[database.file()] = attempts_;
      return done;
    }
    cut.time = system_now();
    Result<std::vector<PinnedFile>> logs = pin_logs(sources_.data);
    if (!logs) return fail(std::move(logs));
    cut.logs = *std::move(logs);
    return {};
  }

  const Sources& sources_;
  int attempts_ = 0;
  /// The latest attempt that failed at each database.
  std::map<Path, int> last_busy_;
  std::chrono::steady_clock::duration longest_pause_{};
};

}  // namespace

Result<Cut> take_cut(const Sources& sources, std::chrono::milliseconds timeout) {
  const auto begun = steady_now();
  for (Cutter cutter(sources);; std::this_thread::sleep_for(kMaxLockWait)) {
    Result<Cut> cut = cutter.attempt();
    if (cut || cut.error().code() != Code::kAborted) return cut;
    if (std::chrono::ceil<std::chrono::milliseconds>(steady_now() - begun) >= timeout) {
      return fail(Error::aborted(
          "found no moment to pause all writes: {}; look for a long transaction, raise --lock-timeout, or "
          "exclude that database",
          cut.error().message()));
    }
  }
}

}  // namespace skerry::platform::backup
