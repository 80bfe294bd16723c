// SPDX-License-Identifier: Apache-2.0
//
// Recurring jobs, for Service::schedule. Each run starts on one of the instances that share the service's database. If
// that instance dies, the run starts again on another, so a handler must be safe to repeat. Guide: docs/build/jobs.md.
//
//   app.schedule("digest", "0 7 * * MON", {.zone = "Asia/Shanghai"}, [&db](schedule::Run run) -> Task<> {
//     co_await db.execute("insert into digests (id) values (?) on conflict do nothing", run.id);
//   });
//
// A job keeps its pause and its history for as long as it keeps its name. One that you remove or rename keeps its rows
// in skerry_job and skerry_job_history, and nothing finishes its interrupted or waiting runs. If it returns, the runs
// in between count as missed. Each attempt starts a trace with the span "job NAME".
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "skerry/async/task.h"
#include "skerry/resilience/retry_state.h"
#include "skerry/schedule/internal/jobs_mark.h"

namespace skerry::schedule {

/// A cron expression, such as "0 7 * * MON", "@daily" or "@every 90s", or an interval of whole seconds, up to 366
/// days. A date that never comes, a step longer than its field, and a step from * in one day field while the other is
/// set too are refused, as are Quartz's W, its year field, and L in the day of the week.
///
/// While versions with different schedules run, that of the instance that started last is in force. Once no instance
/// has it, the other returns after lease_timeout. A new schedule starts no runs for times before the change. In the day
/// of the week, 0 and 7 are Sunday, on which "@weekly" runs. Quartz numbers the days differently, so use names. `?`
/// means `*` in the two day fields, and a sixth field at the front is the second. An interval counts from the start of
/// 1970 in the job's zone, so a restart does not shift it.
class When {
 public:
  When(const char* expression) : text_(expression) {}
  When(std::string_view expression) : text_(expression) {}
  When(std::string expression) : text_(std::move(expression)) {}
  template <class Rep, class Period>
  When(std::chrono::duration<Rep, Period> interval) : text_(every(interval)) {}

  const std::string& text() const { return text_; }

 private:
  static std::string every(std::chrono::milliseconds interval);

  std::string text_;
};

/// What happens to a run that is due while an earlier one, on any instance, is running or waiting for a retry.
enum class Overlap : std::uint8_t {
  kSkip,
  kWait,     ///< It starts when the earlier ones have ended.
  kAllow,    ///< It starts at once.
  kReplace,  ///< It cancels the earlier one, and starts when that has ended.
};

/// What happens to the runs that were due while the service or its database was down.
enum class Missed : std::uint8_t {
  kRunOnce,  ///< Only the latest starts.
  kSkip,     ///< The latest starts if it is late by at most Options::start_timeout.
  kRunAll,   ///< The latest Options::max_open_runs start, oldest first.
};

/// What happens to a time of day that a change of the clocks skips or repeats. A job that runs in every hour always
/// follows the clock.
enum class DaylightSaving : std::uint8_t {
  kRunOnce,      ///< A skipped time runs at the change, and a repeated time runs the first time.
  kFollowClock,  ///< A skipped time does not run, and a repeated time runs twice.
};

struct Options {
  /// "UTC", an offset such as "+08:00", or a name in the system's time zone database, such as "Europe/Oslo".
  /// A name is read at the start from tzdata.zi in /usr/share/zoneinfo, or in the directory that TZDIR names.
  std::string zone = "UTC";
  DaylightSaving daylight_saving = DaylightSaving::kRunOnce;
  Overlap overlap = Overlap::kSkip;
  Missed missed = Missed::kRunOnce;
  /// For Missed::kSkip.
  std::chrono::milliseconds start_timeout = std::chrono::minutes(1);
  /// An attempt that takes longer is cancelled, and fails.
  std::chrono::milliseconds attempt_timeout = std::chrono::hours(1);
  /// Applies to every error, timeout and panic. Set only `attempts` and `backoff`. A pending retry survives a restart,
  /// and a failed run does not affect the next one.
  RetryPolicy retry = {.attempts = 1};
  /// How long an instance may be silent before its run counts as lost. At least one second. After an outage of the
  /// database, the instances that lived through it take no run from each other for this long. An instance that cannot
  /// renew its lease cancels the run shortly before another may take it. The others may need 5 s more to notice a lost
  /// run.
  std::chrono::milliseconds lease_timeout = std::chrono::seconds(30);
  /// How often a lost run starts again. This uses up none of the attempts of `retry`.
  int max_recoveries = 1;
  /// How long a run may continue when its instance stops. It is then cancelled, and starts again elsewhere
  /// without using up an attempt. If you raise this, also give the process more time before it is killed.
  std::chrono::milliseconds drain_timeout = std::chrono::seconds(3);
  /// The limit for runs that are running or waiting; further ones are skipped. At most 1,000.
  int max_open_runs = 100;
  /// How many entries the history keeps. Runs that were skipped or missed have entries too, and a stretch of missed
  /// runs has one.
  int max_history = 100;
};

struct Run {
  std::string job;
  /// Unique within the job, and the same in every attempt. Use it as an idempotency key.
  std::string id;
  /// When the run was due, however late it starts.
  std::chrono::sys_seconds scheduled_at;
  /// Counts every start of this run, from 1.
  int attempt = 1;
  /// Whether an operator asked for the run.
  bool manual = false;
};

/// Runs on a worker of the service. Cancellation takes effect when it next waits. A call of blocking() cannot be
/// cancelled, so the instance keeps the run until that returns.
using Handler = std::function<Task<>(Run)>;

}  // namespace skerry::schedule

namespace skerry::internal {

struct JobDefinition {
  using When = schedule::When;
  using Options = schedule::Options;
  using Handler = schedule::Handler;

  std::string name;
  When when;
  Options options;
  Handler handler;
  const char* mark = kJobsMark;

  /// Checks all but the expression and the zone.
  Result<> validate() const;
};

}  // namespace skerry::internal
