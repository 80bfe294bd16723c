// SPDX-License-Identifier: Apache-2.0
#include "platform/project/backup_entry.h"

#include "platform/settings/fields.h"
#include "skerry/schedule/internal/timetable.h"

namespace skerry::platform {

void ResticEntry::declare(Fields& fields) {
  fields.required("repository", repository, "A repository that restic init has created, in restic's notation.");
  fields.add("password", password, "The repository's password. Without it, restic's own variables apply.");
  fields.add("env", env,
             "Further variables for restic alone, such as the keys of the storage. Under systemd, an `sftp:` "
             "repository needs its key and known hosts in the machine's `ssh_config`.");
  fields.add("keep", keep, "As backup.keep, which is the default. With 0, Skerry deletes nothing in the repository.");
  fields.add("keep_daily", keep_daily, "As backup.keep_daily, which is the default.");
  fields.add("stall_timeout", stall_timeout, "How long restic may make no progress before it is stopped.");
}

Result<> ResticEntry::validate() const {
  if (repository.value.empty()) return fail(invalid_field("repository", "expected a path or an address"));
  if (stall_timeout < std::chrono::seconds(1)) return fail(invalid_field("stall_timeout", "expected at least 1s"));
  if (keep == 0 && keep_daily > 0) return fail(invalid_field("keep_daily", "has no effect with keep: 0; remove one"));
  return {};
}

Result<> check_exclusion(std::string_view pattern) {
  if (pattern.starts_with("services/") || pattern.starts_with('/')) return {};
  return fail(Error::invalid_argument("expected a path that begins with services/ or /, not \"{}\"", pattern));
}

void BackupEntry::declare(Fields& fields) {
  fields.required("directory", directory,
                  "Where the backups go, each into a folder of its own. It must be outside the data directory.");
  fields.add("schedule", schedule,
             "A cron expression or an interval, as for recurring jobs. A backup that was due while the system was down "
             "is taken at its start, and a failed one again within five minutes. One may take six hours. It is "
             "overdue, which is a problem, when the next one is due or after an hour.");
  fields.add("zone", zone, "The time zone of the schedule.");
  fields.add("keep", keep, "How many of the newest backups to keep.");
  fields.add("keep_daily", keep_daily, "Also keep the last backup of this many days.");
  fields.add("include", include,
             "Further files and folders, outside the data directory. Those of `SKERRY_DATABASE`, `SKERRY_DATA` and the "
             "gateway's automatic certificates are always included.");
  fields.add("exclude", exclude, "Patterns for files to leave out, such as services/web/cache or /srv/files/*.tmp.");
  fields.add("partial", partial, "Back up although a database or the broker is external.");
  fields.add("restic", restic, "Also send each backup to a restic repository.");
}

Result<> BackupEntry::validate() const {
  using skerry::schedule::internal::load_timetable;
  if (directory.value.empty()) return fail(invalid_field("directory", "expected a path"));
  if (keep == 0) return fail(invalid_field("keep", "expected at least 1"));
  for (const std::string& pattern : exclude) {
    if (Result<> valid = check_exclusion(pattern); !valid)
      return fail(invalid_field("exclude", valid.error().message()));
  }
  if (auto times = load_timetable(schedule, "UTC"); !times)
    return fail(invalid_field("schedule", times.error().message()));
  if (auto times = load_timetable(schedule, zone); !times) return fail(invalid_field("zone", times.error().message()));
  return {};
}

}  // namespace skerry::platform
