// SPDX-License-Identifier: Apache-2.0
#include "platform/hosting/users_file.h"

#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/disk/posix_disk.h"
#include "skerry/kafka/internal/properties_file.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform {
namespace {

constexpr std::chrono::milliseconds kUsersFileInterval{500};

}  // namespace

Result<skerry::kafka::Properties> read_users_file(const std::string& path) {
  const auto invalid = [&](const std::string& problem) {
    return fail(Error::invalid_argument("--users {}: {}; the file needs one NAME=PASSWORD per line", path, problem));
  };
  const Result<std::string> text = disk::PosixDisk().read(path, 0, skerry::kafka::kMaxPropertiesFileBytes + 1);
  if (!text) return invalid(text.error().message());
  if (text->size() > skerry::kafka::kMaxPropertiesFileBytes)
    return invalid(fmt::format("larger than {} bytes", skerry::kafka::kMaxPropertiesFileBytes));
  Result<skerry::kafka::Properties> passwords = skerry::kafka::internal::parse_passwords(*text);
  if (!passwords) return invalid(passwords.error().message());
  return passwords;
}

// A change counts once two readings agree, so that a file that is being written locks nobody out.
Task<> follow_users_file(std::string path, skerry::kafka::Properties applied,
                         std::function<Task<>(skerry::kafka::Properties)> apply) {
  skerry::kafka::Properties previous = applied;
  const std::function<Task<>()> look([&]() -> Task<> {
    const skerry::kafka::Properties read = co_await blocking([&] { return read_users_file(path); });
    if (std::exchange(previous, read) != read || read == applied) co_return;
    co_await apply(read);
    applied = read;
    log::info("reloaded the users", {{"file", path}});
  });
  for (std::string reported;;) {
    co_await skerry::internal::pause_between_rounds(kUsersFileInterval);
    const Result<> looked = co_await look().result();
    const std::string problem = looked ? std::string() : looked.error().message();
    if (std::exchange(reported, problem) == problem || looked) continue;
    log::error("cannot reload the users; keeping the previous ones", {{"error", problem}});
  }
}

}  // namespace skerry::platform
