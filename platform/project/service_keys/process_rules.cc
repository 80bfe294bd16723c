// SPDX-License-Identifier: Apache-2.0
#include "platform/project/process_rules.h"

#include "platform/settings/fields.h"
#include "skerry/base/internal/number.h"

namespace skerry::platform {
namespace {

constexpr std::uint64_t kMinMemoryLimitBytes = std::uint64_t{4} << 20;
constexpr double kMinCpuLimit = 0.01;
constexpr double kMaxCpuLimit = 4096;
constexpr std::uint32_t kMinOpenFilesLimit = 16;

}  // namespace

Result<RestartRule> RestartRule::parse(std::string_view text) {
  constexpr std::string_view kCounted = "on-failure:";
  if (text == "always") return RestartRule();
  if (text == "no") return RestartRule{.after_success = false, .max_retries = 0};
  if (text == "on-failure") return RestartRule{.after_success = false};
  const auto count =
      text.starts_with(kCounted) ? parse_number<std::uint32_t>(text.substr(kCounted.size())) : std::nullopt;
  if (count > 0U) return RestartRule{.after_success = false, .max_retries = count};
  if (text == "unless-stopped") {
    return fail(
        Error::invalid_argument("write always; a service that you stop stays stopped until skerry starts again"));
  }
  return fail(Error::invalid_argument("expected always, no, on-failure, or on-failure:N for at most N restarts"));
}

void ResourceLimits::declare(Fields& fields) {
  fields.add("memory", memory,
             "The memory of an instance, which is killed if it needs more; 0 is no limit. Its child processes and its "
             "sidecar count too. Outside Kubernetes, it needs `--cgroups`.");
  if (memory.value != 0 && memory.value < kMinMemoryLimitBytes)
    fields.refuse("memory", "expected at least 4MiB, with a unit");
  fields.add("cpus", cpus,
             "The processor time of an instance, in cores, such as 0.5; 0 is no limit. Outside Kubernetes, it needs "
             "`--cgroups`.");
  if (cpus != 0 && (cpus < kMinCpuLimit || cpus > kMaxCpuLimit)) {
    fields.refuse("cpus", fmt::format("expected {} to {} cores", kMinCpuLimit, kMaxCpuLimit));
  }
  fields.add("open_files", open_files,
             "The open files and connections of each process; 0 keeps the limit of `skerry`. It cannot exceed the hard "
             "limit of `skerry`.");
  if (open_files != 0 && open_files < kMinOpenFilesLimit)
    fields.refuse("open_files", fmt::format("expected at least {}", kMinOpenFilesLimit));
}

}  // namespace skerry::platform
