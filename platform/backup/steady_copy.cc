// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/steady_copy.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <chrono>
#include <thread>

#include "skerry/base/clock.h"
#include "skerry/disk/posix_disk.h"

namespace skerry::platform::backup {
namespace {

constexpr int kMaxCopyAttempts = 5;
// A file that was written this recently may be between two writes of one change.
constexpr std::chrono::milliseconds kSettlingDelay{100};

// Times alone would miss the writes through a memory mapping, and could not tell appending from rewriting.
Result<SteadyCopy> attempt_copy(const Path& source, const Path& copy, std::uint64_t earlier_bytes) {
  const UniqueFd file(::open(source.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  if (!file) return fail(system_error(errno, "cannot open it"));
  const Path pinned = path_of_descriptor(file.get());
  Result<Content> first = read_content(pinned, copy);
  if (!first) return fail(std::move(first));
  struct stat status{};
  if (::fstat(file.get(), &status) != 0) return fail(system_error(errno, "cannot read its time"));
  const auto age = std::chrono::duration<double>(system_now().time_since_epoch()) -
                   std::chrono::seconds(status.st_mtim.tv_sec) - std::chrono::nanoseconds(status.st_mtim.tv_nsec);
  if (std::chrono::abs(age) < kSettlingDelay) std::this_thread::sleep_for(kSettlingDelay);
  auto reader = disk::PosixDisk().open_reader(pinned);
  if (!reader) return fail(std::move(reader));
  Result<Content> second = read_content(**reader, first->bytes);
  if (!second && second.error().code() != Code::kOutOfRange) return fail(std::move(second));
  std::error_code ignored;
  const bool is_being_refilled = (first->bytes == 0 || first->bytes < earlier_bytes) &&
                                 std::filesystem::file_size(pinned, ignored) != first->bytes;
  return SteadyCopy{*first, second && second->sha256 == first->sha256 && !is_being_refilled};
}

}  // namespace

Result<SteadyCopy> copy_steadily(const Path& source, const Path& copy, std::uint64_t earlier_bytes) {
  for (int attempt = 1;; ++attempt) {
    Result<SteadyCopy> copied = attempt_copy(source, copy, earlier_bytes);
    if (copied && (copied->is_whole || attempt == kMaxCopyAttempts)) return copied;
    if (!copied && copied.error().code() != Code::kOutOfRange)
      return fail(std::move(copied).error().annotate(source.string()));
    if (Result<> removed = remove_tree(copy); !removed) return fail(std::move(removed));
    if (attempt == kMaxCopyAttempts) return SteadyCopy();
    if (copied && copied->content) earlier_bytes = copied->content->bytes;
  }
}

}  // namespace skerry::platform::backup
