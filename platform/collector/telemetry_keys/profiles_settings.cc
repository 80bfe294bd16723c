// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/profiles_settings.h"

#include "platform/settings/fields.h"
#include "skerry/profile/internal/own_profiles.h"
#include "skerry/profile/internal/profile_routes.h"

namespace skerry::platform::collector {

void ProfilesSettings::declare(Fields& fields) {
  constexpr std::uint64_t kMinQuota = 1024 * 1024;
  fields.add("enabled", enabled,
             "Keeps taking CPU and heap profiles of all registered instances. This costs a service about 3% of its "
             "processor time.");
  fields.add("interval", interval,
             "How much time one profile covers. From 1s to 10m. An instance that stops loses the profile in progress.");
  fields.add("cpu_rate", cpu_rate, "Samples per second of processor time. At most 250.");
  fields.add("retention", retention, "How long data is kept.");
  fields.add("quota", quota, "The disk space of one service. Beyond it, the service loses its oldest data.");
  fields.add("total_quota", total_quota,
             "The disk space of all services. Beyond it, the largest loses its oldest data.");
  fields.add("max_services", max_services, "The most services in the store.");
  fields.add("max_instances", max_instances, "The most instances that are profiled at once.");
  if (interval < std::chrono::seconds(1) || interval > profile::kMaxProfileDuration || interval.count() % 1000 != 0) {
    fields.refuse("interval", "expected whole seconds from 1s to 10m");
  }
  if (cpu_rate == 0 || cpu_rate > std::size_t{profile::kMaxCpuRate}) fields.refuse("cpu_rate", "expected 1 to 250");
  if (retention < std::chrono::minutes(1)) fields.refuse("retention", "expected at least 1m");
  if (quota.value < kMinQuota) fields.refuse("quota", "expected at least 1MiB; write the unit, as in 512MiB");
  if (total_quota.value < kMinQuota) fields.refuse("total_quota", "expected at least 1MiB; write the unit, as in 2GiB");
  if (max_services == 0) fields.refuse("max_services", "expected at least 1");
  if (max_instances == 0) fields.refuse("max_instances", "expected at least 1");
}

}  // namespace skerry::platform::collector
