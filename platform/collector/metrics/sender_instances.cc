// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/sender_instances.h"

#include <array>
#include <string_view>

#include "skerry/base/clock.h"
#include "skerry/telemetry/attribute.h"

namespace skerry::platform::collector {
namespace {

/// After this time without a sample, queries no longer see a series.
constexpr std::chrono::minutes kHolderIdleTimeout{5};
constexpr std::chrono::hours kSenderIdleTimeout{1};
/// The senders of further jobs all get an instance.
constexpr std::size_t kMaxWatchedJobs = 4096;
/// Further senders of a job are looked up in the store each time.
constexpr std::size_t kMaxLabelledSenders = 256;
constexpr std::size_t kMaxInstancePartBytes = 253;

// A sender keeps its instance when the collector restarts.
bool has_stored_label(const SeriesStorage& storage, const Labels& target, const std::string& instance, Timestamp now) {
  const std::array matchers{Matcher::equal(std::string(kMetricNameLabel), "target_info"),
                            Matcher::equal("job", std::string(target.get("job"))),
                            Matcher::equal("instance", instance)};
  bool found = false;
  storage.select_labels(matchers, {now - std::chrono::milliseconds(kSenderIdleTimeout).count(), now},
                        [&](const Labels&) { found = true; });
  return found;
}

}  // namespace

std::string derived_instance(const Labels& resource) {
  std::string instance;
  for (const std::string_view name : {"k8s_pod_name", "k8s_pod_uid", "container_id", "host_name", "host_id"}) {
    if (instance.empty()) instance = telemetry::bounded_text(resource.get(name), kMaxInstancePartBytes);
  }
  const std::string_view process = resource.get("process_pid");
  if (!instance.empty() && !process.empty()) instance += ':';
  return instance + telemetry::bounded_text(process, kMaxInstancePartBytes);
}

bool SenderInstances::needs_label(const SeriesStorage& storage, const Labels& target, const std::string& instance,
                                  TimeRange times) {
  const SteadyTime now = steady_now();
  std::unique_lock lock(mutex_);
  const auto known = jobs_.find(target);
  if (known == jobs_.end() && jobs_.size() >= kMaxWatchedJobs) return true;
  bool is_labelled = known != jobs_.end() && known->second.labelled.contains(instance);
  if (!is_labelled && (known == jobs_.end() || known->second.holder != instance)) {
    lock.unlock();
    is_labelled = has_stored_label(storage, target, instance, times.to);
    lock.lock();
  }
  Job& job = jobs_[target];
  // If the holder turns out to be alive after all, it gets an instance with its next export.
  const bool is_free = job.holder.empty() || times.from > job.newest || now - job.holder_seen >= kHolderIdleTimeout;
  if (!is_labelled && (job.holder == instance || is_free)) {
    job.holder = instance;
    job.newest = times.to;
    job.holder_seen = now;
    return false;
  }
  if (job.labelled.size() < kMaxLabelledSenders || job.labelled.contains(instance)) job.labelled[instance] = now;
  return true;
}

void SenderInstances::expire() {
  const SteadyTime oldest = steady_now() - kSenderIdleTimeout;
  const std::scoped_lock lock(mutex_);
  for (auto& [target, job] : jobs_) std::erase_if(job.labelled, [&](const auto& one) { return one.second < oldest; });
  std::erase_if(jobs_, [&](const auto& one) { return one.second.labelled.empty() && one.second.holder_seen < oldest; });
}

}  // namespace skerry::platform::collector
