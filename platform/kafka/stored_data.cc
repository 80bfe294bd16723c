// SPDX-License-Identifier: Apache-2.0
#include "platform/kafka/stored_data.h"

#include "platform/kafka/log/durable_log.h"
#include "skerry/base/clock.h"
#include "skerry/base/internal/rfc3339.h"
#include "skerry/disk/internal/replace_file.h"

namespace skerry::platform::kafka {
namespace {

constexpr const char* kRestoredAtFile = "/restored_at";
constexpr std::size_t kMaxRestoredAtBytes = 64;

}  // namespace

Result<> check_stored_data(disk::Disk& disk, const std::string& directory) {
  auto opened = log::DurableLog::open(disk, directory + "/log", {});
  if (!opened) return fail(std::move(opened));
  return {};
}

Result<> mark_restored(const std::string& directory) {
  return disk::internal::replace_file(directory + kRestoredAtFile, "");
}

Result<std::optional<std::chrono::sys_seconds>> time_of_restore(const std::string& directory) {
  using Found = std::optional<std::chrono::sys_seconds>;
  const std::string path = directory + kRestoredAtFile;
  Result<std::string> text = disk::PosixDisk().read(path, 0, kMaxRestoredAtBytes);
  if (!text && text.error().code() == Code::kNotFound) return Found();
  if (!text) return fail(std::move(text));
  if (const std::optional<Rfc3339Time> time = parse_rfc3339(*text)) return Found(time->whole);
  const auto now = std::chrono::floor<std::chrono::seconds>(system_now());
  Result<> stored = disk::internal::replace_file(path, format_rfc3339<std::chrono::seconds>(now));
  if (!stored) return fail(std::move(stored));
  return Found(now);
}

}  // namespace skerry::platform::kafka
