// SPDX-License-Identifier: Apache-2.0
#include "platform/project/backup_entry.h"

#include "platform/settings/fields.h"
#include "skerry/schedule/internal/timetable.h"

namespace skerry::platform {

void BackupEntry::declare(Fields& fields) {
  fields.required("directory", directory, "Where the backups go, each into a folder of its own.");
  fields.add("schedule", schedule, "A cron expression or an interval, as for recurring jobs.");
  fields.add("zone", zone, "The time zone of the schedule.");
  fields.add("keep", keep, "How many of the newest backups to keep.");
  fields.add("keep_daily", keep_daily, "Also keep the last backup of this many days.");
  fields.add("include", include, "Further files and folders, outside the data directory.");
  fields.add("partial", partial, "Back up although a database or the broker is external.");
}

Result<> BackupEntry::validate() const {
  using skerry::schedule::internal::load_timetable;
  if (directory.value.empty()) return fail(invalid_field("directory", "expected a path"));
  if (keep == 0) return fail(invalid_field("keep", "expected at least 1"));
  if (auto times = load_timetable(schedule, "UTC"); !times)
    return fail(invalid_field("schedule", times.error().message()));
  if (auto times = load_timetable(schedule, zone); !times) return fail(invalid_field("zone", times.error().message()));
  return {};
}

}  // namespace skerry::platform
